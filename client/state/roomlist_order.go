package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Sections of the displayed room list, from the top.
const (
	SectionStarred = iota
	SectionRooms
	SectionDirect
)

const (
	// fewConversations is the number of direct and group conversations up to which none is hidden.
	fewConversations = 10
	// idleSearchInterval limits how often a user's clients search for old conversations, at one request for each.
	idleSearchInterval = 24 * time.Hour
	// maxIdleBytes keeps comms.FactIdle within the size of a setting.
	maxIdleBytes = comms.MaxContent - 100
)

// Empty returns an empty list with the same sort order.
func (l RoomList) Empty() RoomList { return RoomList{NewFirst: l.NewFirst} }

// Section returns the section of the displayed list to which a room belongs.
func (s State) Section(r *Room) int {
	switch {
	case s.Personal.Stars(r.Name):
		return SectionStarred
	case r.IsDirect():
		return SectionDirect
	}
	return SectionRooms
}

// Mine returns the rooms to display in the list, in order: the user's rooms except idle conversations, and the active
// room.
func (s State) Mine() []*Room {
	switch {
	case s.Personal.SortsByName():
		return s.listedBy(s.sortName)
	case s.NewFirst:
		return s.listedBy(s.unreadRank)
	}
	return s.listedBy(nil)
}

// listedBy returns the displayed rooms by section, then by key unless that is nil, and then in the user's own order.
// An active room that is not joined yet appears where it will be after joining.
func (s State) listedBy(key func(*Room) string) []*Room {
	var sections [SectionDirect + 1][]*Room
	for _, r := range s.Rooms {
		if r.Name == s.Active || r.Place > 0 && !s.hides(r) {
			section := s.Section(r)
			sections[section] = append(sections[section], r)
		}
	}
	if key != nil {
		for _, rooms := range sections {
			sortBy(rooms, key)
		}
	}
	return slices.Concat(sections[:]...)
}

// sortBy is a stable sort that calls key only once for each room, because the list is sorted for every frame.
func sortBy(rooms []*Room, key func(*Room) string) {
	type entry struct {
		key   string
		index int
		room  *Room
	}
	entries := make([]entry, len(rooms))
	for i, r := range rooms {
		entries[i] = entry{key(r), i, r}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(strings.Compare(a.key, b.key), a.index-b.index) })
	for i, e := range entries {
		rooms[i] = e.room
	}
}

// sortName returns the text by which a room is sorted alphabetically.
func (s State) sortName(r *Room) string {
	if !r.IsDirect() {
		return cmp.Or(r.titleKey, comms.RoomTitle(r.Name, s.User))
	}
	if s.Browser && IsConversation(r.Name) { // A browser shows the display name first, even if it is ambiguous.
		user := comms.RoomTitle(r.Name, s.User)
		return strings.ToLower(cmp.Or(s.Profiles.Get(user).Name, user))
	}
	return strings.ToLower(s.RoomTitle(r.Name))
}

// unreadRank sorts rooms that address the user first, then those with other unread messages. The active room counts as
// unread while its "new" divider is shown.
func (s State) unreadRank(r *Room) string {
	switch {
	case r.ForUser() > 0:
		return "0"
	case r.Unread() > 0 && r.Level != NotifyNone, r.Name == s.Active && r.New > 0:
		return "1"
	}
	return "2"
}

// isIdle reports whether a conversation has had no record since it was found to be old; see comms.FactIdle.
func (s State) isIdle(r *Room) bool {
	mark, isListed := s.Personal.idle[r.Name]
	return isListed && r.Last <= mark.Read && r.IsDirect()
}

// hides reports whether the room list omits a room: an idle conversation or an archived room in which nothing needs the
// user's attention.
func (s State) hides(r *Room) bool {
	if !r.Archived && !s.isIdle(r) {
		return false
	}
	isUnread := r.Unread() > 0 || r.ForUser() > 0 || r.LeftUnread()
	isUnsent := len(r.Waiting) > 0 || r.HasDraft()
	return !isUnread && !isUnsent && !s.Personal.Stars(r.Name)
}

// IdleCandidates returns the conversations that may have become old. There are none in a short list, or soon after
// the last search.
func (s State) IdleCandidates() (rooms []string) {
	if s.Now.Sub(time.UnixMilli(s.Personal.idleAsOf)) < idleSearchInterval {
		return nil
	}
	conversations := 0
	for _, r := range s.UserRooms() {
		if !r.IsDirect() {
			continue
		}
		conversations++
		if !s.isIdle(r) {
			rooms = append(rooms, r.Name)
		}
	}
	if conversations <= fewConversations {
		return nil
	}
	return rooms
}

// IdleFact returns the comms.FactIdle that has the conversations in found, and the earlier ones that are still idle.
// Those that do not fit stay in the room list.
func (s State) IdleFact(found comms.Marks) comms.Fact {
	idle := comms.Marks{}
	for _, r := range s.Rooms {
		if !r.Parted && s.isIdle(r) {
			idle[r.Name] = s.Personal.idle[r.Name]
		}
	}
	maps.Copy(idle, found)
	value := strings.TrimSpace(fmt.Sprint(s.Now.UnixMilli(), " ", idle.String()))
	if len(value) > maxIdleBytes {
		value = value[:strings.LastIndexByte(value[:maxIdleBytes], ' ')]
	}
	return comms.Fact{Key: comms.FactIdle, Value: value}
}

// Neighbours returns the rooms among which the active room can be moved, in the user's own order, and the number of
// rooms that are listed above them. It returns no rooms if the active room is not one of the user's.
func (s State) Neighbours() (rooms []*Room, above int) {
	open := s.Current()
	if open.Place == 0 {
		return nil, 0
	}
	for _, r := range s.listedBy(nil) {
		if s.Section(r) == s.Section(open) && r.IsDirect() == open.IsDirect() {
			rooms = append(rooms, r)
		} else if len(rooms) == 0 {
			above++
		}
	}
	return rooms, above
}

// Move moves the active room to a 1-based position in the room list, or as near to it as its Neighbours allow.
func (s State) Move(to int) State {
	rooms, above := s.Neighbours()
	at := slices.Index(rooms, s.Current())
	if at < 0 {
		return s
	}
	moved := slices.Delete(slices.Clone(rooms), at, at+1)
	moved = slices.Insert(moved, max(0, min(to-1-above, len(moved))), rooms[at])
	for i, r := range moved {
		s = s.Update(r.Name, func(r *Room) { r.Place = rooms[i].Place })
	}
	return s
}

// ActivePosition returns the active room's 1-based position in the manually ordered room list.
func (s State) ActivePosition() int { return slices.Index(s.listedBy(nil), s.Current()) + 1 }
