package state

import (
	"strings"

	"positivity-exchange/comms"
)

// DisplayName returns a room's name for display by itself: #general, bob for a direct conversation, or [board] for another
// private room. No public room can imitate the private forms. Use Label in sentences and input.
func (s State) DisplayName(room string) string {
	if comms.IsPrivate(room) {
		return s.ListTitle(room)
	}
	return "#" + s.RoomTitle(room)
}

// ListTitle is like DisplayName, but omits the '#', for lists that contain only rooms.
func (s State) ListTitle(room string) string {
	if !comms.IsPrivate(room) || s.isNamedAfterUsers(room) {
		return s.RoomTitle(room)
	}
	return "[" + s.RoomTitle(room) + "]"
}

// Label returns a room's name as users type it: its RoomTitle, with a '#' unless it is a direct conversation or a
// group.
func (s State) Label(room string) string { return s.labelWith(room, s.RoomTitle(room)) }

func (s State) labelWith(room, title string) string {
	if s.isNamedAfterUsers(room) {
		return title
	}
	return "#" + title
}

// TitleAndLabel returns the RoomTitle and the Label of a room without searching for it, as a long list requires.
func (s State) TitleAndLabel(r *Room) (title, label string) {
	title = s.titleOf(r.Name, r)
	return title, s.labelWith(r.Name, title)
}

// RoomTitle returns the title that a room's owners have set, or else its ShortName. A title that could be taken for
// another of the user's rooms is not used. Line mode uses no titles, because scripts read its output.
func (s State) RoomTitle(room string) string { return s.titleOf(room, s.Room(room)) }

// titleOf implements RoomTitle. r is nil for an unknown room.
func (s State) titleOf(room string, r *Room) string {
	if r == nil || r.Title == "" || s.LineMode {
		return s.ShortName(room)
	}
	for _, other := range s.Rooms {
		if other.Place == 0 { // The user's rooms come first.
			break
		}
		if other.Name != room && (other.titleKey == r.titleKey || s.hasTitle(other.Name, r.titleKey)) {
			return s.ShortName(room)
		}
	}
	return r.Title
}

// ShortName returns a room's short name: general, board for a private room, or the other users' display names for a
// direct conversation or a group. If another room has the same short name, a private room gets its full name, so that it
// cannot be impersonated.
func (s State) ShortName(room string) string {
	title := comms.RoomTitle(room, s.User)
	if IsConversation(room) {
		return s.Profiles.Name(title)
	}
	if title == room {
		return title
	}
	switch others := s.Recipients(room); {
	case s.isOnlyMember(room):
		return s.Profiles.Name(s.User) + " (only you)"
	case len(others) == 1: // The other members were deleted. The group must not look like a direct conversation.
		return s.Profiles.Name(others[0]) + " (group)"
	case len(others) > 1:
		return joinNames(others, s.Profiles.Name)
	}
	for _, r := range s.Rooms {
		if r.Name != room && s.hasTitle(r.Name, title) {
			return room
		}
	}
	return title
}

// hasTitle reports whether a room other than a direct conversation has the given title. It runs for thousands of
// rooms on every redraw, so it checks the prefix first.
func (s State) hasTitle(room, title string) bool {
	return strings.HasPrefix(room, title) && !IsConversation(room) && comms.RoomTitle(room, s.User) == title
}

// ReopenCommand returns the command that reopens a room.
func (s State) ReopenCommand(room string) string {
	if IsConversation(room) {
		return "/dm " + comms.RoomTitle(room, s.User)
	}
	return "/join " + room
}

// LeftNotice returns the notice shown after a room was removed from the user's list.
func (s State) LeftNotice(room string) string {
	switch {
	case s.Recipients(room) != nil:
		return "your conversation with " + s.RoomTitle(room) + " is hidden, but you are still in it"
	case comms.IsPrivate(room):
		return s.Label(room) + " is hidden, but you are still a member"
	}
	return "you have left " + s.Label(room)
}

// NotIn returns the error text for a command about a room that the user has not joined.
func (s State) NotIn(room string) string { return "you are not in " + s.Label(room) }
