package room

import (
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// A personal room has what its owner's last client has left behind: see comms.FactVisit. There are private texts in it. So
// the record of the former one becomes a deleted message as the next is stored, and the log erases it like one. Each
// belongs to one ownership of the name: who claims the name after that person enters the room once it is taken away.

// VisitAt returns the sequence of the record that has comms.FactVisit; 0: the room has none.
func VisitAt(info roomlog.RoomInfo) uint64 { return comms.ParseVisit(info.Facts[comms.FactVisit]).Seq }

// noteVisit notes a stored record if it sets the fact.
func (f *Facts) noteVisit(fact comms.Fact, r *roomlog.Record) {
	if fact.Key != comms.FactVisit {
		return
	}
	if f.visit = (roomlog.Record{}); fact.Value != "" {
		f.visit = r.WithText("")
	}
}

// newVisit returns the fact for the text of a client, as the next record has it.
func (r *Room) newVisit(who *Person, text string) comms.Fact {
	fact := comms.Fact{Key: comms.FactVisit}
	if text != "" {
		fact.Value = comms.Visit{Since: who.Standing.Since(comms.RoomPeople(r.Name())[0]), Seq: r.order.upcoming(), Text: text}.String()
	}
	return fact
}

// formerVisit returns what becomes of the former record if another one sets the fact; nil: nothing.
func (r *Room) formerVisit(next *roomlog.Record) []roomlog.Record {
	if !comms.IsPersonal(r.Name()) || r.facts.visit.Seq == 0 {
		return nil
	}
	if fact, _ := next.Fact(); fact.Key != comms.FactVisit {
		return nil
	}
	return []roomlog.Record{r.facts.visit}
}

// errOthersVisit refuses the next owner of a name for now.
var errOthersVisit = &comms.Error{Code: comms.CodeNotReady, Message: "what the former owner of the name has left behind is being deleted; try again", Retry: 200}

// hasOthersVisit reports whether the room has what an earlier owner of its name has left behind.
func (f *Facts) hasOthersVisit(names Standing) bool {
	if !comms.IsPersonal(f.Room) {
		return false
	}
	visit := comms.ParseVisit(f.Set[comms.FactVisit])
	return visit.Seq != 0 && visit.Since != names.Since(comms.RoomPeople(f.Room)[0])
}

// EndVisit takes away what an earlier owner of the name has left behind.
func (r *Room) EndVisit(names Standing) {
	if !r.endsVisit && r.facts.hasOthersVisit(names) {
		r.endsVisit = true
		r.queue = append(r.queue, r.ownRecord(&r.endsVisit, func() string {
			if !r.facts.hasOthersVisit(names) {
				return ""
			}
			over := comms.Fact{Key: comms.FactVisit}
			return roomlog.SetContent(factWords(comms.NoticeUser, over), over)
		}))
	}
}
