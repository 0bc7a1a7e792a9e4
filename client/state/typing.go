package state

import (
	"slices"
	"strings"
	"time"
)

// Typist is a user who is typing in a direct conversation or a group.
type Typist struct {
	Room, User string
	Until      time.Time // when the indicator ends, unless the user reports again
}

// WithTypist shows a user as typing until t.Until, or no longer if that has passed. It also forgets expired reports.
func (s State) WithTypist(t Typist) State {
	s.Typists = slices.DeleteFunc(slices.Clone(s.Typists), func(old Typist) bool {
		return old.Room == t.Room && old.User == t.User || !old.Until.After(s.Now)
	})
	if t.Until.After(s.Now) && t.User != s.User && !s.Personal.Ignores(t.User) {
		s.Typists = append(s.Typists, t)
	}
	return s
}

// typingText is like Typing, for the place beside a room's name.
func (s State) typingText(room string) string {
	text := s.Typing(room)
	if text != "" && IsConversation(room) {
		return "typing…"
	}
	return text
}

// Typing returns the typing indicator of a room, or "".
func (s State) Typing(room string) string {
	var users []string
	for _, t := range s.Typists {
		if t.Room == room && t.Until.After(s.Now) {
			users = append(users, s.Profiles.Name(t.User))
		}
	}
	slices.Sort(users)
	switch {
	case len(users) == 0:
		return ""
	case len(users) == 1:
		return users[0] + " is typing…"
	}
	return strings.Join(users, ", ") + " are typing…"
}
