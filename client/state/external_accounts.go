package state

import (
	"slices"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// The state of an external user has no public rooms, and so may have no active room; see RoomList.Current.

// Texts for external users.
const (
	NoRoomsText        = "You are not in any room. A member of the team must add you to one, which then opens here."
	NoPublicRooms      = "external accounts can open only the private rooms to which they were added"
	NoNewConversations = "external accounts can answer direct messages, but cannot start a conversation"
)

// HistoryWarning returns what a member is told who adds an external user to a room.
func HistoryWarning(who string) string { return who + " can read this room's whole history." }

// MayOpen reports whether the user's kind of account can have a room.
func (s State) MayOpen(room string) bool { return !s.Server.External || comms.IsPrivate(room) }

// Offers reports whether the user's kind of account can use a command.
func (s State) Offers(c syntax.Command) bool { return !s.Server.External || c.External }

// Lists reports whether help and completion include a command. /email works without a mail server too, so that a user can
// remove her address.
func (s State) Lists(c syntax.Command) bool { return s.Offers(c) && (!c.Email || s.Server.SendsEmail) }

// OffersCommand is Offers for the name of a command.
func (s State) OffersCommand(name string) bool {
	c, _ := syntax.Lookup(name)
	return s.Offers(c)
}

// Commands returns the commands that the user can use, in help order.
func (s State) Commands() []syntax.Command {
	return slices.DeleteFunc(syntax.Commands(), func(c syntax.Command) bool { return !s.Lists(c) })
}

// IsWithoutRoom reports whether an external user has no active room, if only while the rooms are loading.
func (s State) IsWithoutRoom() bool { return s.Server.External && s.Active == "" }

// HasNoRooms reports whether to show NoRoomsText.
func (s State) HasNoRooms() bool {
	isOpening := func(r *Room) bool { return r.Joining || r.In() }
	return s.IsWithoutRoom() && s.Personal.Known && !slices.ContainsFunc(s.Rooms, isOpening)
}

// WithoutLostRooms removes an external user's public rooms, and lists the text that was written there as not sent.
func (s State) WithoutLostRooms() State {
	for _, r := range s.Rooms {
		if s.MayOpen(r.Name) {
			continue
		}
		label := s.Label(r.Name)
		if !s.Browser { // The page keeps its own messages.
			s = s.WithUnsentOf(label, r)
		}
		s = s.WithNotSent(label, append(r.OtherDrafts(), r.Draft.Aside(), r.Draft.Own())...)
		s = s.forgetRoomInputs(r.Name).remove(r.Name)
	}
	return s
}
