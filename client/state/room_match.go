package state

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// Users type the name that they see, which may be a room's name, its title or a private room's short name. This file has
// the one rule for that, which commands, search filters, completion and the finder share.

// RoomMatch is how well a typed name fits a room. A greater value is a better match.
type RoomMatch int

// The matches.
const (
	NoMatch RoomMatch = iota
	MatchesPrefix
	MatchesUnspacedTitle // the title, apart from spaces and hyphens
	MatchesTitle         // the title, apart from case and accents, and with hyphens for its spaces
	MatchesShortName     // of a private room
	MatchesName
)

// IsExact reports whether the whole name was typed.
func (m RoomMatch) IsExact() bool { return m > MatchesPrefix }

// RoomQuery is a typed room name.
type RoomQuery struct{ name, titleKey string }

// NewRoomQuery ignores the case of typed, and a leading '#'.
func NewRoomQuery(typed string) RoomQuery {
	name := strings.ToLower(roomlist.Named(typed, ""))
	return RoomQuery{name, nameLike(name)}
}

// Match compares the query with a room. A conversation or a group matches only by its full name.
func (q RoomQuery) Match(r *Room) RoomMatch {
	short, _, _ := strings.Cut(r.Name, "~")
	hasTitle := r.Title != ""
	switch {
	case r.Name == q.name:
		return MatchesName
	case short == q.name && !r.IsDirect():
		return MatchesShortName
	case hasTitle && r.titleKey == q.titleKey:
		return MatchesTitle
	case hasTitle && withoutHyphens(r.titleKey) == withoutHyphens(q.titleKey):
		return MatchesUnspacedTitle
	case strings.HasPrefix(r.Name, q.name), hasTitle && strings.HasPrefix(withoutHyphens(r.titleKey), withoutHyphens(q.titleKey)):
		return MatchesPrefix
	}
	return NoMatch
}

// resembles reports whether the user may mean a room that the query does not match: by the title that the room had until
// its last change while the client was running, or by a private room's short name with other hyphens.
func (q RoomQuery) resembles(r *Room) bool {
	typed := withoutHyphens(q.titleKey)
	short, _, isPrivate := strings.Cut(r.Name, "~")
	hadTitle := r.formerTitleKey != "" && withoutHyphens(r.formerTitleKey) == typed
	return hadTitle || (isPrivate && !r.IsDirect() && withoutHyphens(nameLike(short)) == typed)
}

func withoutHyphens(key string) string { return strings.ReplaceAll(key, "-", "") }

// RoomsNamed returns all known rooms that a typed name can mean.
func (s State) RoomsNamed(typed string) (rooms []*Room) {
	query := NewRoomQuery(roomlist.Named(typed, s.User))
	for _, r := range s.Rooms {
		if query.Match(r).IsExact() || query.resembles(r) {
			rooms = append(rooms, r)
		}
	}
	return rooms
}

// MatchRooms returns the best of RoomsNamed, for a caller that cannot ask; several are a tie. Anyone can create a
// namesake, so the user's own rooms win, except that no title displaces another room's name.
func (s State) MatchRooms(typed string) []*Room {
	type kind struct {
		isOwn bool
		match RoomMatch
	}
	query, found := NewRoomQuery(roomlist.Named(typed, s.User)), map[kind][]*Room{}
	for _, r := range s.RoomsNamed(typed) {
		k := kind{s.IsOwn(r), query.Match(r)}
		found[k] = append(found[k], r)
	}
	for _, k := range []kind{
		{true, MatchesName}, {true, MatchesShortName}, {false, MatchesName}, {true, MatchesTitle}, {false, MatchesShortName},
		{false, MatchesTitle}, {true, MatchesUnspacedTitle}, {false, MatchesUnspacedTitle},
	} {
		if found[k] != nil {
			return found[k]
		}
	}
	return nil
}

// IsOwn reports whether a room is one of the user's: this client has joined it, or the account has it. A private room
// counts while it is being joined, or the faster of two namesakes would win.
func (s State) IsOwn(r *Room) bool {
	if comms.IsPrivate(r.Name) {
		return r.Place > 0 || r.Joining || s.Personal.lists(r.Name) || s.Personal.HasClosed(r.Name)
	}
	return r.Place > 0 || (!r.Parted && s.Personal.Entry(r.Name).IsListed)
}

// LacksOwnRooms reports whether the account lists a public room that the state does not have.
func (s State) LacksOwnRooms() bool {
	for name := range roomlist.Rooms(s.Personal.Facts()) {
		if !comms.IsPrivate(name) && s.Room(name) == nil {
			return true
		}
	}
	return false
}

// FindRoom returns the room that a typed name means. It returns an unknown name as spelled, because the state lacks
// some public rooms and conversations. The error lists the rooms of a tie.
func (s State) FindRoom(typed string) (string, error) {
	switch rooms := s.MatchRooms(typed); len(rooms) {
	case 0:
		return roomlist.Named(typed, s.User), nil
	case 1:
		return rooms[0].Name, nil
	default:
		var names []string
		for _, r := range rooms[:min(len(rooms), maxCandidates)] {
			names = append(names, "#"+r.Name)
		}
		return "", fmt.Errorf("several rooms are called #%s; use %s", typed, strings.Join(names, " or "))
	}
}

// FindRooms is FindRoom for a list. Commas separate its entries. So do spaces, except within a title.
func (s State) FindRooms(list string) (rooms []string, err error) {
	for entry := range strings.SplitSeq(list, ",") {
		names := strings.Fields(strings.ReplaceAll(entry, "#", " "))
		hasOtherWords := slices.ContainsFunc(names, func(name string) bool { return s.Room(name) == nil })
		if hasOtherWords && s.MatchRooms(entry) != nil {
			names = []string{strings.TrimSpace(entry)}
		}
		for _, name := range names {
			room, err := s.FindRoom(name)
			if err != nil {
				return nil, err
			}
			rooms = append(rooms, room)
		}
	}
	return rooms, nil
}

// ResolveRoom is FindRoom for a caller that cannot report a tie. It then returns the typed name.
func (s State) ResolveRoom(typed string) string {
	if room, err := s.FindRoom(typed); err == nil {
		return room
	}
	return typed
}
