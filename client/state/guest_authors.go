package state

import (
	"positivity-exchange/client/people"
	"positivity-exchange/comms"
)

// recordAccounts remembers in the state that an author has an account if one of these messages was authenticated.
func (s State) recordAccounts(records ...comms.Record) State {
	var names []string
	for _, rec := range records {
		if (rec.Own || rec.Taken) && !s.Owned.Has(rec.User) {
			names = append(names, rec.User)
		}
	}
	return s.WithAccounts(names...)
}

// WithAccounts records that the names are registered accounts.
func (s State) WithAccounts(names ...string) State {
	s.Owned = s.Owned.With(names...)
	return s
}

// IsGuestIn reports whether a user who is present in a room is a guest. Private rooms admit no guests.
func (s State) IsGuestIn(room, user string) bool {
	return s.HasNames && !s.Owned.Has(user) && !comms.IsPrivate(room)
}

// authenticated reports whether the line's author was logged in to an account. For a line that is not stored yet, it
// reports whether the user has an account.
func (s State) authenticated(l Line) bool { return l.Own || l.Seq == 0 && s.Owned.Has(l.User) }

// Author returns the username of a line's author. A guest who used a name that is now registered gets a question
// mark: "ada?".
func (s State) Author(l Line) string {
	if !s.authenticated(l) && (l.Taken || s.Owned.Has(l.User)) {
		return l.User + "?"
	}
	return l.User
}

// MarkedAuthor is like AuthorName, followed by a mark if the author is a bot.
func (s State) MarkedAuthor(l Line) string {
	if l.Fields.Bot() {
		return s.AuthorName(l) + " " + people.BotMark
	}
	return s.AuthorName(l)
}

// MarkedUser returns a username, followed by a mark if the user is known to be a bot or external.
func (s State) MarkedUser(user string) string {
	if s.Profiles.Get(user).Bot {
		return user + " " + people.BotMark
	}
	return user + s.Profiles.Get(user).ExternalMark()
}

// Guest reports whether a line should be shown as a guest's. It is always false in a cluster without accounts.
func (s State) Guest(l Line) bool { return s.HasNames && !s.authenticated(l) }
