package state

import (
	"cmp"
	"slices"

	"positivity-exchange/comms/later"
)

// findLater returns the value for p.later.
func (p Personal) findLater() (entries []later.Entry) {
	for key, fact := range p.facts {
		if entry, is := later.Parse(key, fact.Value); is {
			entries = append(entries, entry)
		}
	}
	slices.SortFunc(entries, func(a, b later.Entry) int {
		return cmp.Or(cmp.Compare(a.Due, b.Due), cmp.Compare(a.Room, b.Room), cmp.Compare(a.Seq, b.Seq))
	})
	return entries
}

// Later returns the entry of a message, if the user keeps it for later.
func (p Personal) Later(room string, seq uint64) (entry later.Entry, isKept bool) {
	key := later.Entry{Room: room, Seq: seq}.Key()
	return later.Parse(key, p.Value(key))
}

// Reminders returns the reminders that are unread items of Activity, oldest first.
func (s State) Reminders() (back []later.Entry) {
	for _, entry := range s.Personal.later {
		if entry.IsBack(s.Now) {
			back = append(back, entry)
		}
	}
	return back
}
