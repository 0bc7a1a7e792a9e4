package state

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
)

// noteOwners notes the names that belong to somebody, as some records show.
func (s State) noteOwners(records ...comms.Record) State {
	for _, rec := range records {
		if (rec.Own || rec.Taken) && !s.Owned[rec.User] {
			s = s.WithOwner(rec.User)
		}
	}
	return s
}

// WithOwner notes that names are registered.
func (s State) WithOwner(names ...string) State {
	if slices.ContainsFunc(names, func(name string) bool { return !s.Owned[name] }) {
		owned := setOf(names)
		maps.Copy(owned, s.Owned)
		s.Owned = owned
	}
	return s
}

// IsGuestIn reports whether a user who is present in a room is a guest. Private rooms admit no guests.
func (s State) IsGuestIn(room, user string) bool {
	return s.HasNames && !s.Owned[user] && !comms.IsPrivate(room)
}

// proven reports whether the author of a line has shown that the name is the author's own. For a
// line that is not stored yet, that is the user.
func (s State) proven(l Line) bool { return l.Own || l.Seq == 0 && s.Owned[l.User] }

// Author is the name that a line is shown with. What a guest has said under somebody's name has a
// question mark: ada?
func (s State) Author(l Line) string {
	if s.Owned[l.User] && !s.proven(l) {
		return l.User + "?"
	}
	return l.User
}

// Guest reports whether a guest has written a line. Where names cannot belong to anybody, all are
// guests, and nobody is shown as one.
func (s State) Guest(l Line) bool { return s.HasNames && !s.proven(l) }
