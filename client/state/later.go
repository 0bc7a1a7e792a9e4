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
	slices.SortFunc(entries, compareEntries)
	return entries
}

func compareEntries(a, b later.Entry) int {
	return cmp.Or(cmp.Compare(a.Due, b.Due), cmp.Compare(a.Room, b.Room), cmp.Compare(a.Seq, b.Seq))
}

// Kept returns the entries of Later. Every change replaces the slice, and the caller must not modify it.
func (p Personal) Kept() []later.Entry { return p.later }

// Keeps reports whether a message is in Later.
func (p Personal) Keeps(room string, l Line) bool {
	return slices.ContainsFunc(p.later, func(e later.Entry) bool { return e.Seq == l.Seq && e.Sent == l.Time && e.Room == room })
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
