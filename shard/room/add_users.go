package room

import (
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// Addition returns the entry that adds the room of a comms.Call to the room list in this personal room. adds is false
// if the list has the room already with the call's message unread, or if the user does not want it.
func (f *Facts) Addition(c comms.Call, accounts Inviters) (fact comms.Fact, adds bool) {
	if f.Closed() || f.Set[comms.FactNotify+c.Room] == "none" {
		return fact, false
	}
	if comms.IsPrivate(c.Room) {
		accepts, displaced := f.AcceptsInvitation(c.By, c.Room, accounts)
		return comms.Fact{Key: comms.FactInvited + c.Room, Value: c.By}, accepts && displaced == ""
	}
	if f.Set[comms.FactIgnored+c.By] != "" {
		return fact, false
	}
	entry, read := roomlist.Public(f.Set, c.Room), max(c.Seq, 1)-1
	if entry.IsLeft && c.Reason == comms.ReasonReply { // Only a mention brings back a user who has left.
		return fact, false
	}
	isNews := !entry.IsListed || read < entry.After // The calls for several mentions arrive in any order.
	if !entry.IsListed {
		entry.Place = f.countKind(comms.FactJoined) + 1
	}
	entry.IsListed, entry.After = true, read
	return entry.Fact(), isNews && f.checkSpace(entry.Fact()) == nil
}
