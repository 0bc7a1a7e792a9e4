package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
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

// Mine returns the rooms to display in the list, in order: the user's rooms except idle conversations, and the active
// room.
func (s State) Mine() []*Room {
	sections := s.bySection(s.ByName || s.Personal.SortsByName())
	if s.NewFirst && !s.Personal.SortsByName() {
		for _, rooms := range sections {
			sortBy(rooms, s.unreadRank)
		}
	}
	return slices.Concat(sections...)
}

// InListOrder returns all known rooms, starting with the user's rooms as the list has them while none is unread.
func (s State) InListOrder() []*Room {
	listed := s.listed(s.ByName || s.Personal.SortsByName())
	others := slices.DeleteFunc(slices.Clone(s.Rooms), s.isListed)
	return append(listed, others...)
}

func (s State) isListed(r *Room) bool { return r.Name == s.Active || (r.Place > 0 && !s.hides(r)) }

// listed returns the displayed rooms by section, and then by name or in the order in which the user has arranged them.
// An active room that is not joined yet appears where it will be after joining.
func (s State) listed(byName bool) []*Room { return slices.Concat(s.bySection(byName)...) }

// bySection is like listed, but returns a slice for each section that has rooms.
func (s State) bySection(byName bool) (sections [][]*Room) {
	indexes := map[Section]int{}
	for _, r := range s.Rooms {
		if !s.isListed(r) {
			continue
		}
		section := s.Section(r)
		i, exists := indexes[section]
		if !exists {
			i = len(sections)
			indexes[section], sections = i, append(sections, nil)
		}
		sections[i] = append(sections[i], r)
	}
	sortBy(sections, func(rooms []*Room) string { return s.Section(rooms[0]).sortKey() })
	if byName {
		for _, rooms := range sections {
			sortBy(rooms, s.sortName)
		}
	}
	return sections
}

// sortBy is a stable sort in natural order. It calls key only once for each item, because the list is sorted for every
// frame.
func sortBy[T any](items []T, key func(T) string) {
	type entry struct {
		key   string
		index int
		item  T
	}
	entries := make([]entry, len(items))
	for i, item := range items {
		entries[i] = entry{key(item), i, item}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(compareNaturally(a.key, b.key), a.index-b.index) })
	for i, e := range entries {
		items[i] = e.item
	}
}

// compareNaturally compares numbers within texts by their values, so that "team-2" precedes "team-10".
func compareNaturally(a, b string) int {
	for a != "" && b != "" {
		if isDigit(a[0]) && isDigit(b[0]) {
			var x, y string
			x, a = cutNumber(a)
			y, b = cutNumber(b)
			if x != y {
				return cmp.Or(len(x)-len(y), strings.Compare(x, y))
			}
		} else if a[0] != b[0] {
			return int(a[0]) - int(b[0])
		} else {
			a, b = a[1:], b[1:]
		}
	}
	return len(a) - len(b)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// cutNumber splits a text after its leading digits. The number has no leading zeros.
func cutNumber(text string) (number, rest string) {
	end := 0
	for end < len(text) && isDigit(text[end]) {
		end++
	}
	return strings.TrimLeft(text[:end], "0"), text[end:]
}

// sortName returns the text by which a room is sorted by name.
func (s State) sortName(r *Room) string {
	if !r.IsDirect() {
		return cmp.Or(r.titleKey, comms.RoomTitle(r.Name, s.User))
	}
	if s.Browser && IsConversation(r.Name) { // A browser shows the display name first, even if it is ambiguous.
		user := comms.RoomTitle(r.Name, s.User)
		return displayname.Fold(cmp.Or(s.Profiles.Get(user).Name, user))
	}
	return displayname.Fold(s.RoomTitle(r.Name))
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
	return !isUnread && !isUnsent && s.Personal.Value(comms.FactStar+r.Name) == ""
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
	for _, r := range s.listed(s.ByName) {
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
	if s.Current().Place == 0 {
		return s
	}
	s = s.startArranging()
	s.Moves++
	rooms, above := s.Neighbours()
	at := slices.Index(rooms, s.Current())
	moved := slices.Delete(slices.Clone(rooms), at, at+1)
	moved = slices.Insert(moved, max(0, min(to-1-above, len(moved))), rooms[at])
	for i, r := range moved {
		s = s.Update(r.Name, func(r *Room) { r.Place = rooms[i].Place })
	}
	return s
}

// startArranging turns the order by name into the user's own, so that moving one room leaves the others where they are.
func (s State) startArranging() State {
	if !s.ByName {
		return s
	}
	s.ByName = false
	rooms := s.UserRooms()
	sortBy(rooms, s.sortName)
	for i, r := range rooms {
		s = s.Update(r.Name, func(r *Room) { r.Place = i + 1 })
	}
	return s
}

// FactRoomOrder is the account setting that holds the result of Order.
const FactRoomOrder = comms.FactPreference + "rooms"

// Order returns the user's rooms in their arranged order, as many as fit into a setting.
func (s State) Order() string {
	var names []string
	size := 0
	for _, r := range s.UserRooms() {
		if size += len(r.Name) + 1; size <= comms.MaxContent {
			names = append(names, r.Name)
		}
	}
	return strings.Join(names, " ")
}

// WithOrder arranges the room list like the one whose Order is given. Other rooms follow.
func (s State) WithOrder(order string) State {
	s.ByName, s.order = false, strings.Fields(order)
	rooms := slices.Clone(s.Rooms)
	for i, r := range rooms {
		if r.Place > 0 {
			rooms[i] = new(*r)
			rooms[i].Place = cmp.Or(slices.Index(s.order, r.Name)+1, len(s.order)+i+1)
		}
	}
	s.Rooms = sorted(rooms)
	return s
}

// IsRearranged reports whether the list is neither sorted by name, nor has the public rooms as they were joined.
func (s State) IsRearranged() bool {
	var places []int
	for _, r := range s.UserRooms() {
		if entry := s.Personal.Entry(r.Name); entry.IsListed {
			places = append(places, entry.Place)
		}
	}
	return !s.ByName && !slices.IsSorted(places)
}

// ActivePosition returns the active room's 1-based position in the manually ordered room list.
func (s State) ActivePosition() int { return slices.Index(s.listed(s.ByName), s.Current()) + 1 }
