package web

import (
	"slices"
	"time"

	"positivity-exchange/client/state"
)

// titleWait is how long after the login the first room list may wait for the joins. They provide the titles and show
// which rooms are archived, so an earlier list would be rearranged.
const titleWait = time.Second

// listSections holds the names of the listed rooms, by state.Section.
type listSections [state.SectionDirect + 1][]string

// roomListChange updates the page's room list.
type roomListChange struct {
	Rows     map[string]string `json:"rows,omitempty"`     // HTML of the new and changed rows, by room
	Counts   map[string]string `json:"counts,omitempty"`   // replaces Rows where only the text of a badge has changed
	Sections *listSections     `json:"sections,omitempty"` // nil unless a room was added, removed or moved
	Left     []string          `json:"left,omitempty"`     // the removed rooms, except those that are only hidden, as when archived
}

// listedRoom is a row of the room list as the page has it.
type listedRoom struct {
	roomItem
	section int
}

// renderRoomList adds the changes of the room list to the next frame. Usually that is at most one badge.
func (s *session) renderRoomList(rooms []*state.Room) {
	sent := s.sent.rooms
	mayWait := sent == nil && s.st.Now.Sub(s.st.Since) < titleWait
	if mayWait && slices.ContainsFunc(rooms, func(r *state.Room) bool { return r.Joining }) {
		return
	}
	var change roomListChange
	isArranged := len(rooms) == len(sent)
	for i, r := range rooms {
		isArranged = isArranged && sent[i].Name == r.Name && sent[i].section == s.st.Section(r)
	}
	if !isArranged {
		change.Sections = s.rearrangeRoomList(rooms)
		for _, row := range sent {
			if r := s.st.Room(row.Name); r == nil || r.Place == 0 {
				change.Left = append(change.Left, row.Name)
			}
		}
	}
	for i, r := range rooms {
		row := &s.sent.rooms[i]
		item, recounted := s.roomItem(r), row.roomItem
		recounted.Badge = item.Badge
		switch {
		case item == row.roomItem:
		case item == recounted && item.Badge != "" && row.Badge != "":
			change.Counts = withEntry(change.Counts, r.Name, item.Badge)
		default:
			change.Rows = withEntry(change.Rows, r.Name, s.roomHTML("room", item))
		}
		row.roomItem = item
	}
	if change.Rows != nil || change.Counts != nil || change.Sections != nil {
		s.next.Rooms = new(change)
	}
}

// withEntry adds an entry to a map that may be nil.
func withEntry(entries map[string]string, key, value string) map[string]string {
	if entries == nil {
		entries = map[string]string{}
	}
	entries[key] = value
	return entries
}

// rearrangeRoomList puts the sent rows into the order of rooms. The row of a new room is left empty.
func (s *session) rearrangeRoomList(rooms []*state.Room) *listSections {
	known := make(map[string]roomItem, len(s.sent.rooms))
	for _, row := range s.sent.rooms {
		known[row.Name] = row.roomItem
	}
	sections := listSections{{}, {}, {}} // JSON arrays, not null
	s.sent.rooms = make([]listedRoom, len(rooms))
	for i, r := range rooms {
		section := s.st.Section(r)
		s.sent.rooms[i] = listedRoom{known[r.Name], section}
		sections[section] = append(sections[section], r.Name)
	}
	return &sections
}

// activityCount returns the number of unread messages that address the user, or "" if there are none.
func activityCount(st state.State) string {
	if _, n, _ := st.Totals(); n > 0 {
		return state.Count(n)
	}
	return ""
}
