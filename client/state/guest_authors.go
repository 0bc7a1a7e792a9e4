package state

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
)

// recordAccounts remembers in the state that an author has an account if one of these messages was authenticated.
func (s State) recordAccounts(records ...comms.Record) State {
	for _, rec := range records {
		if (rec.Own || rec.Taken) && !s.Owned[rec.User] {
			s = s.WithAccounts(rec.User)
		}
	}
	return s
}

// WithAccounts records that the names are registered accounts.
func (s State) WithAccounts(names ...string) State {
	if slices.ContainsFunc(names, func(name string) bool { return !s.Owned[name] }) {
		// Cloning does not rehash, so it is much faster than copying to a new map. This runs for every user who joins.
		if s.Owned = maps.Clone(s.Owned); s.Owned == nil {
			s.Owned = map[string]bool{}
		}
		for _, name := range names {
			s.Owned[name] = true
		}
	}
	return s
}

// IsGuestIn reports whether a user who is present in a room is a guest. Private rooms admit no guests.
func (s State) IsGuestIn(room, user string) bool {
	return s.HasNames && !s.Owned[user] && !comms.IsPrivate(room)
}

// authenticated reports whether the line's author was logged in to an account. For a line that is not stored yet, it
// reports whether the user has an account.
func (s State) authenticated(l Line) bool { return l.Own || l.Seq == 0 && s.Owned[l.User] }

// Author returns the display name of a line's author. A guest who used a name that is now registered gets a question
// mark: "ada?".
func (s State) Author(l Line) string {
	if (l.Taken || s.Owned[l.User]) && !s.authenticated(l) {
		return l.User + "?"
	}
	return l.User
}

// Guest reports whether a line should be shown as a guest's. It is always false in a cluster without accounts.
func (s State) Guest(l Line) bool { return s.HasNames && !s.authenticated(l) }
