package room

import (
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// A personal room stores the state that its user's last client saved, such as drafts; see comms.FactVisit. That state
// is private, so storing a new version turns the previous record into a deleted message, which the log then erases.
// The state belongs to one account: if the name is registered again, the new account can enter the room only after
// the old state is deleted.

// ClientStateSeq returns the sequence of the record that holds the saved client state (comms.FactVisit), or 0 if there is
// none.
func ClientStateSeq(info roomlog.RoomInfo) uint64 {
	return comms.ParseVisit(info.Facts[comms.FactVisit]).Seq
}

// trackClientState remembers a stored record if it saves a client's state, such as drafts.
func (f *Facts) trackClientState(fact comms.Fact, r *roomlog.Record) {
	if fact.Key != comms.FactVisit {
		return
	}
	if f.clientState = (roomlog.Record{}); fact.Value != "" {
		f.clientState = r.WithText("")
	}
}

// newClientState returns the setting that saves a client's state in the room's next record.
func (r *Room) newClientState(person *Person, text string) comms.Fact {
	fact := comms.Fact{Key: comms.FactVisit}
	if text != "" {
		fact.Value = comms.Visit{Since: person.Standing.Since(comms.RoomPeople(r.Name())[0]), Seq: r.sequencer.upcoming(), Text: text}.String()
	}
	return fact
}

// RenewClientState is like SetForOwner, but saves the client state again if its record precedes first. Once that
// record was removed, no later save could schedule the erasure of its text.
func (r *Room) RenewClientState(first uint64, outcome chan<- Outcome) {
	owner := comms.RoomPeople(r.Name())[0]
	r.queueForOwner(r.recordBy(owner, nil, func() string {
		visit := comms.ParseVisit(r.facts.Set[comms.FactVisit])
		if visit.Seq == 0 || visit.Seq >= first {
			return ""
		}
		return r.clientStateContent(owner, visit)
	}), outcome)
}

// RewriteClientState is like SetForOwner, but saves the client state again if rewrite changes its text.
func (r *Room) RewriteClientState(rewrite func(text string) string, outcome chan<- Outcome) {
	r.queueForOwner(r.systemRecord(nil, func() string {
		visit := comms.ParseVisit(r.facts.Set[comms.FactVisit])
		before := visit.Text
		visit.Text = rewrite(before)
		if visit.Text == before {
			return ""
		}
		return r.clientStateContent(comms.NoticeUser, visit)
	}), outcome)
}

// clientStateContent returns the content with which the room's next record saves a client state again.
func (r *Room) clientStateContent(author string, visit comms.Visit) string {
	visit.Seq = r.sequencer.upcoming()
	fact := comms.Fact{Key: comms.FactVisit, Value: visit.String()}
	return roomlog.SetContent(describeFact(author, fact), fact)
}

// replacedClientState checks whether next replaces the saved client state. If so, it returns the record of the previous
// state, converted to a deleted message. Otherwise it returns nil.
func (r *Room) replacedClientState(next *roomlog.Record) []roomlog.Record {
	if !comms.IsPersonal(r.Name()) || r.facts.clientState.Seq == 0 {
		return nil
	}
	if fact, _ := next.Fact(); fact.Key != comms.FactVisit {
		return nil
	}
	return []roomlog.Record{r.facts.clientState}
}

// errStaleClientState keeps a new account out of its personal room until the client state of an earlier account with
// the same name is deleted.
var errStaleClientState = &comms.Error{Code: comms.CodeNotReady, Message: "px is still deleting the data of the previous account with this name; try again", Retry: 200}

// hasStaleClientState reports whether the room holds client state from an earlier account with the same name.
func (f *Facts) hasStaleClientState(names Standing) bool {
	if !comms.IsPersonal(f.Room) {
		return false
	}
	visit := comms.ParseVisit(f.Set[comms.FactVisit])
	return visit.Seq != 0 && visit.Since != names.Since(comms.RoomPeople(f.Room)[0])
}

// DeleteStaleClientState queues the deletion of any client state from an earlier account with the same name.
func (r *Room) DeleteStaleClientState(names Standing) {
	if !r.stateDeletionQueued && r.facts.hasStaleClientState(names) {
		r.stateDeletionQueued = true
		r.queue = append(r.queue, r.systemRecord(&r.stateDeletionQueued, func() string {
			if !r.facts.hasStaleClientState(names) {
				return ""
			}
			over := comms.Fact{Key: comms.FactVisit}
			return roomlog.SetContent(describeFact(comms.NoticeUser, over), over)
		}))
	}
}
