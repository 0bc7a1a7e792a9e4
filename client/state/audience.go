package state

import (
	"slices"
	"strings"

	"positivity-exchange/client/people"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// A member must know that outsiders read a room before writing there. This file turns a room's comms.Audience into the
// mark after its name, and the notice at its input, for all clients.

// OwnerlessNotice is for the members of a room whose comms.Audience is Ownerless.
const OwnerlessNotice = "No active owner: ask whoever runs the server to name one"

// HasOutsiders reports whether to mark a room as external. An external user gets no marks, because all rooms would
// have one. r may be nil.
func (s State) HasOutsiders(r *Room) bool {
	return r != nil && r.Audience.HasOutsiders() && !s.Server.External
}

// RoomMark returns the text that follows the name of a room with outsiders, with a leading space, and otherwise "". A
// conversation or a group needs none, because the names in its title are marked.
func (s State) RoomMark(r *Room) string {
	if !s.HasOutsiders(r) || r.IsDirect() {
		return ""
	}
	return " " + displayname.ExternalMark
}

// MarkedLabel returns a room's Label and RoomMark.
func (s State) MarkedLabel(room string) string { return s.Label(room) + s.RoomMark(s.Room(room)) }

// ExternalNotice returns the notice for the input of a room that other external users read or are invited to, or "".
func (s State) ExternalNotice(r *Room) string {
	if !comms.IsPrivate(r.Name) {
		return ""
	}
	users := strings.Fields(r.Audience.External)
	if len(users) == 0 { // A new conversation has no audience yet.
		for _, user := range r.Readers.With(r.Users...).With(s.Recipients(r.Name)...) {
			if s.Profiles.Get(user).External {
				users = append(users, user)
			}
		}
	}
	var names []string
	for _, user := range Names(users).Without(s.User) {
		name, _ := people.CutMark(s.Profiles.Name(user))
		names = append(names, textio.OneLine(name))
	}
	switch {
	case names == nil && r.Audience.Invited:
		return "An external user is invited, and will read this room's whole history"
	case names == nil:
		return ""
	case r.IsDirect():
		return "External users read this conversation: " + strings.Join(names, ", ")
	case r.Audience.Invited:
		names = append(names, "and another is invited")
	}
	return "External users read this room: " + strings.Join(names, ", ")
}

// UsersToMention returns the KnownUsers whom completion offers in a message. Where outsiders read, it omits the external
// users of other rooms, so that a slip does not reveal one client to another.
func (s State) UsersToMention() []string {
	here := s.Current().Audience
	if !here.HasOutsiders() {
		return s.KnownUsers()
	}
	var external Names
	for _, r := range s.Rooms {
		external = external.With(strings.Fields(r.Audience.External)...)
	}
	readers := Names(strings.Fields(here.External))
	return slices.DeleteFunc(s.KnownUsers(), func(user string) bool {
		isExternal := external.Has(user) || (s.Found.Has(user) && s.Profiles.Get(user).External)
		return isExternal && !readers.Has(user)
	})
}
