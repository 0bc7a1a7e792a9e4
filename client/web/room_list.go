package web

import (
	"net/url"
	"slices"
	"time"

	"positivity-exchange/client/state"
)

// titleWait is how long after the login the first room list may wait for the joins. They provide the titles and show
// which rooms are archived, so an earlier list would be rearranged.
const titleWait = time.Second

// listSection is a section of the page's room list.
type listSection struct {
	Key   string   `json:"key"`            // has no spaces, because the page stores the keys of collapsed sections as words
	Name  string   `json:"name,omitempty"` // the user's name for the section; the page has the built-in headings
	Rooms []string `json:"rooms,omitempty"`
}

// roomListChange updates the page's room list.
type roomListChange struct {
	Rows     map[string]string `json:"rows,omitempty"`     // HTML of the new and changed rows, by room
	Counts   map[string]string `json:"counts,omitempty"`   // replaces Rows where only the text of a badge has changed
	Sections []listSection     `json:"sections,omitempty"` // nil unless a room was added, removed or moved
	Left     []string          `json:"left,omitempty"`     // the removed rooms, except those that are only hidden, as when archived
}

// listedRoom is a row of the room list as the page has it.
type listedRoom struct {
	roomItem
	section state.Section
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

// rearrangeRoomList puts the sent rows into the order of rooms. The row of a new room is left empty. The sections
// Rooms and Direct messages are returned even if they are empty, because their headings have buttons.
func (s *session) rearrangeRoomList(rooms []*state.Room) (sections []listSection) {
	known := make(map[string]roomItem, len(s.sent.rooms))
	for _, row := range s.sent.rooms {
		known[row.Name] = row.roomItem
	}
	var order []state.Section
	members := map[state.Section][]string{}
	s.sent.rooms = make([]listedRoom, len(rooms))
	for i, r := range rooms {
		section := s.st.Section(r)
		s.sent.rooms[i] = listedRoom{known[r.Name], section}
		if members[section] == nil && section.Kind < state.SectionRooms {
			order = append(order, section)
		}
		members[section] = append(members[section], r.Name)
	}
	for _, section := range append(order, state.Section{Kind: state.SectionRooms}, state.Section{Kind: state.SectionDirect}) {
		sections = append(sections, listSection{sectionKey(section), section.Name, members[section]})
	}
	return sections
}

// sectionKey returns a value for listSection.Key.
func sectionKey(section state.Section) string {
	return [...]string{
		state.SectionStarred: "starred", state.SectionRooms: "rooms", state.SectionDirect: "direct",
		state.SectionNamed: "named:" + url.PathEscape(section.Name),
	}[section.Kind]
}

// sectionPanel offers the sections to which the active room can move.
type sectionPanel struct {
	Current string // empty for a built-in section
	Others  []string
}

func (s *session) sectionPanel() sectionPanel {
	current := s.st.Personal.SectionName(s.st.Active)
	return sectionPanel{current, slices.DeleteFunc(s.st.Personal.SectionNames(), func(name string) bool { return name == current })}
}

// activityCount returns the number of unread messages that address the user, or "" if there are none.
func activityCount(st state.State) string {
	if _, n, _ := st.Totals(); n > 0 {
		return state.Count(n)
	}
	return ""
}
