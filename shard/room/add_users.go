package room

import (
	"fmt"
	"strings"

	"positivity-exchange/comms"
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
	place := 1
	for key := range f.Set {
		if strings.HasPrefix(key, comms.FactJoined) {
			place++
		}
	}
	fact.Key = comms.FactJoined + c.Room
	entry, read := f.Set[fact.Key], max(c.Seq, 1)-1
	isListable := entry == "left" || (entry == "" && !f.atSettingLimit(fact.Key))
	var listedAfter uint64
	if _, err := fmt.Sscanf(entry, "%d:%d", &place, &listedAfter); err == nil {
		isListable = read < listedAfter // The calls for several mentions arrive in any order.
	}
	fact.Value = fmt.Sprintf("%d:%d", place, read)
	return fact, isListable && f.Set[comms.FactIgnored+c.By] == ""
}
