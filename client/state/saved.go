package state

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Saved is what outlives the program: drafts, own records that may not be stored, how far
// rooms were read. client/profile keeps it in a file, which other versions read too: a
// field that is renamed is lost to them.
type Saved struct {
	User   string               `json:"user,omitempty"`
	Active string               `json:"active,omitempty"`
	Rooms  map[string]SavedRoom `json:"rooms,omitempty"`
	Outbox []SavedMessage       `json:"outbox,omitempty"` // own records without an acknowledgement
	Inputs []string             `json:"inputs,omitempty"` // sent lines to be recalled
	// InputRooms has the rooms of Inputs. Earlier versions drop it, and then all rooms have them.
	InputRooms []string `json:"input_rooms,omitempty"`
	// InputMessages has what Inputs have become. Earlier versions drop it.
	InputMessages []SentMessage `json:"input_messages,omitempty"`
	Asked         bool          `json:"asked,omitempty"` // see State
	HideRooms     bool          `json:"hide_rooms,omitempty"`
	HidePeople    bool          `json:"hide_people,omitempty"`
	Ignored       []string      `json:"ignored,omitempty"`  // whom the user ignores, for the time until the cluster tells it
	TimeZone      string        `json:"timezone,omitempty"` // of the account, until the cluster is reached
	// NotesShown says that Unseen and Before have all that was never on the screen. Earlier versions drop it,
	// and do not note that.
	NotesShown bool `json:"notes_shown,omitempty"`
	// Settings is the configuration of who has no file for it, as that would have it.
	Settings string `json:"settings,omitempty"`
}

// SavedRoom is what is saved of a room, in fields of the same names as Room has.
type SavedRoom struct {
	Joined bool        `json:"joined,omitempty"` // the next visit joins it
	Parted bool        `json:"parted,omitempty"`
	Draft  string      `json:"draft,omitempty"`
	Aside  string      `json:"aside,omitempty"` // Input.Aside of the draft
	Read   uint64      `json:"read,omitempty"`
	Unseen comms.Spans `json:"unseen,omitempty"` // up to Read
	Calls  comms.Spans `json:"calls,omitempty"`  // the same
	Before comms.Spans `json:"before,omitempty"` // the same
	Level  string      `json:"level,omitempty"`
	Place  int         `json:"place,omitempty"`
	About  string      `json:"about,omitempty"` // the description
	// Visited tells a room that was empty, and is read up to 0, from one that was never
	// entered. Files of earlier versions do not have it.
	Visited bool `json:"visited,omitempty"`
}

// SavedMessage is an own record without an acknowledgement.
type SavedMessage struct {
	Room string `json:"room"`
	ID   string `json:"id"`
	Text string `json:"text"`
	Seen uint64 `json:"seen"`
	Kind string `json:"kind,omitempty"`
	// Topic is Kind == comms.KindTopic. Earlier versions write and read it in place of Kind.
	Topic bool `json:"topic,omitempty"`
	// Answers is as in client.Pending. Earlier versions drop it, and send the same text.
	Answers uint64 `json:"answers,omitempty"`
	Failed  string `json:"failed,omitempty"` // why it has failed, if it has
	Unsure  bool   `json:"unsure,omitempty"` // it has failed, and may be stored all the same
}

// Written counts, in words, the drafts and the unsent messages that before does not have:
// what the user would lose if s were not saved. "" is nothing.
func (s Saved) Written(before Saved) string {
	var parts []string
	unsent := 0
	for i, m := range s.Outbox {
		isCounted := i > 0 && sameMessage(s.Outbox[i-1].ID, m.ID)
		if !isCounted && !slices.ContainsFunc(before.Outbox, func(old SavedMessage) bool { return old.Room == m.Room && old.ID == m.ID }) {
			unsent++
		}
	}
	switch unsent {
	case 0:
	case 1:
		parts = append(parts, "1 message that was not sent")
	default:
		parts = append(parts, fmt.Sprintf("%d messages that were not sent", unsent))
	}
	drafts := 0
	for name, r := range s.Rooms {
		old := before.Rooms[name]
		if (r.Draft != "" || r.Aside != "") && (r.Draft != old.Draft || r.Aside != old.Aside) {
			drafts++
		}
	}
	if drafts > 0 {
		parts = append(parts, count(drafts, "draft"))
	}
	return strings.Join(parts, " and ")
}

// Inherit adds what the same person has written under another name, which is refused: drafts, and
// messages that were not stored. Those have failed, so that nothing is sent under the new name
// unless the person wants that. Private rooms know the old name alone, and stay with it.
func (s Saved) Inherit(old Saved) Saved {
	old.Rooms = maps.Clone(old.Rooms)
	maps.DeleteFunc(old.Rooms, func(name string, _ SavedRoom) bool { return comms.IsPrivate(name) })
	old.Outbox = slices.DeleteFunc(slices.Clone(old.Outbox), func(m SavedMessage) bool { return comms.IsPrivate(m.Room) })
	if comms.IsPrivate(old.Active) {
		old.Active = General
	}
	known, outbox := s.Rooms, slices.Clone(s.Outbox)
	if s.Active == "" { // the new name was never used
		s, known = old, old.Rooms
	}
	s.Rooms = map[string]SavedRoom{}
	maps.Copy(s.Rooms, known)
	for name, before := range old.Rooms {
		if r := s.Rooms[name]; r.Draft == "" && r.Aside == "" && before.Draft != "" {
			r.Draft, r.Aside = before.Draft, before.Aside
			s.Rooms[name] = r
		}
	}
	for _, m := range old.Outbox {
		m.Failed, m.Unsure = cmp.Or(m.Failed, "written as "+old.User), false
		outbox = append(outbox, m)
	}
	s.Outbox = outbox
	return s
}

// Save returns what is to outlive the program.
func (s State) Save() Saved {
	saved := Saved{User: s.User, Active: s.Active, Rooms: map[string]SavedRoom{}, Asked: s.Asked, HideRooms: s.HideRooms, HidePeople: s.HidePeople, Ignored: s.Personal.Ignored(), TimeZone: s.Personal.TimeZone(), NotesShown: true}
	for _, line := range s.Sent {
		saved.Inputs, saved.InputRooms, saved.InputMessages = append(saved.Inputs, line.Text), append(saved.InputRooms, line.Room), append(saved.InputMessages, line.Message)
	}
	for _, r := range s.Rooms {
		if one := r.save(); !reflect.ValueOf(one).IsZero() {
			saved.Rooms[r.Name] = one
		}
		for _, l := range r.Waiting {
			to, _, _ := l.Answer()
			saved.Outbox = append(saved.Outbox, SavedMessage{
				Room: r.Name, ID: l.ID, Text: l.Content, Seen: l.Seen, Kind: l.Kind, Topic: l.Kind == comms.KindTopic, Failed: l.Reason, Unsure: l.Unsure, Answers: to.Seq,
			})
		}
	}
	return saved
}

// save returns what is saved of one room; zero if there is nothing to keep.
func (r *Room) save() SavedRoom {
	saved := SavedRoom{
		Joined: r.In() || r.Joining || r.Place > 0, Parted: r.Parted, Visited: r.Visited, Draft: r.Draft.Own(), Aside: r.Draft.Aside(),
		Read: r.Read, Before: r.Before, Unseen: r.Unseen.Remove(r.Read+1, comms.MaxSeq), Calls: r.Calls.Remove(r.Read+1, comms.MaxSeq), Level: r.Level, Place: r.Place,
	}
	if r.Place > 0 {
		saved.About = r.Description
	}
	return saved
}

// Restore puts what was saved into a state that has joined no room yet. The program has
// still to join the rooms and to post what waits.
func (s State) Restore(saved Saved) State {
	s.Sent, s.User = saved.sent(), cmp.Or(s.User, saved.User)
	s.Asked, s.HideRooms, s.HidePeople, s.Personal = saved.Asked, saved.HideRooms, saved.HidePeople, remembered(saved.Ignored, saved.TimeZone)
	for _, name := range slices.Sorted(maps.Keys(saved.Rooms)) {
		if comms.CheckRoomName(name) != nil {
			continue // the file may have been edited
		}
		one := saved.Rooms[name]
		if !saved.NotesShown {
			one.Before = comms.Spans{{1, one.Read}}
		}
		s = s.Update(name, func(r *Room) { r.restore(one) })
		if one.Joined {
			s = s.Take(name) // files of early versions have no places
		}
	}
	for _, m := range saved.Outbox {
		if comms.CheckRoomName(m.Room) != nil {
			continue
		}
		if m.Kind == "" && m.Topic {
			m.Kind = comms.KindTopic
		}
		l := waitingLine(client.Pending{ID: m.ID, Content: m.Text, Seen: m.Seen, Kind: m.Kind, Answers: m.Answers}, s.User, s.Now)
		l.Unsure = m.Unsure
		if m.Failed != "" {
			l.Mark, l.Reason = Failed, m.Failed
		}
		s = s.Update(m.Room, func(r *Room) { r.Waiting = append(slices.Clone(r.Waiting), l) })
	}
	s.Rooms = sorted(s.Rooms)
	return s
}

// sent returns the lines that can be recalled. An earlier version may have changed them alone: then nothing
// else is known of them.
func (s Saved) sent() (lines []SentLine) {
	for i, text := range s.Inputs {
		line := SentLine{Text: text}
		if len(s.InputRooms) == len(s.Inputs) {
			line.Room = s.InputRooms[i]
		}
		if len(s.InputMessages) == len(s.Inputs) {
			line.Message = s.InputMessages[i]
		}
		lines = append(lines, line)
	}
	return lines
}

// restore puts what was saved of a room into it.
func (r *Room) restore(saved SavedRoom) {
	r.Draft = NewInput(saved.Draft)
	if saved.Aside != "" {
		r.Draft = NewInput(saved.Aside).Command(saved.Draft)
	}
	r.Read, r.Level, r.Place, r.Description = saved.Read, saved.Level, saved.Place, saved.About
	r.Visited, r.Parted, r.Counted = saved.Visited, saved.Parted, saved.Read
	r.Unseen, r.Calls, r.Before = checkedSpans(saved.Unseen, r.Read), checkedSpans(saved.Calls, r.Read), checkedSpans(saved.Before, r.Read)
}

// checkedSpans returns a saved set up to a sequence. The file may have been edited.
func checkedSpans(saved comms.Spans, last uint64) (set comms.Spans) {
	for _, one := range saved {
		set = set.Add(one[0], min(one[1], last))
	}
	return set
}
