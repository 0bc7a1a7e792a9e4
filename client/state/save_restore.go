package state

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/state/unread"
	"positivity-exchange/comms"
)

// Saved is the state that persists across restarts: drafts, unacknowledged records and read positions. client/profile
// stores it in a file that other versions also read, so the JSON keys must not change.
type Saved struct {
	User   string               `json:"user,omitempty"`
	Active string               `json:"active,omitempty"`
	Rooms  map[string]SavedRoom `json:"rooms,omitempty"`
	Outbox []SavedMessage       `json:"outbox,omitempty"` // unacknowledged records
	Inputs []string             `json:"inputs,omitempty"` // input history
	// InputRooms has the room of each entry in Inputs. Without it, the entries appear in all rooms.
	InputRooms []string `json:"input_rooms,omitempty"`
	// InputMessages identifies the message that each entry in Inputs created or edited.
	InputMessages []SentMessage `json:"input_messages,omitempty"`
	Asked         bool          `json:"asked,omitempty"` // the user has been asked whether to register the name
	HideRooms     bool          `json:"hide_rooms,omitempty"`
	HidePeople    bool          `json:"hide_people,omitempty"`
	Ignored       []string      `json:"ignored,omitempty"`  // ignore list, until it is loaded from the cluster
	TimeZone      string        `json:"timezone,omitempty"` // the account's time zone, until it is loaded from the cluster
	// NotesShown means that each room's Unseen and Before ranges cover every message that was never displayed.
	NotesShown bool `json:"notes_shown,omitempty"`
	// Settings is the configuration text of a user who has no configuration file, such as an SSH user.
	Settings string `json:"settings,omitempty"`
	// NotSent has the lines whose destination did not open.
	NotSent []pending.NotSent `json:"not_sent,omitempty"`
	// ByName is RoomList.ByName.
	ByName bool `json:"by_name,omitempty"`
	// External keeps public rooms from opening before the login.
	External bool `json:"external,omitempty"`
}

// SavedRoom is the persistent state of a room. Most fields match those of Room.
type SavedRoom struct {
	Joined bool        `json:"joined,omitempty"` // rejoin at the next start
	Parted bool        `json:"parted,omitempty"`
	Draft  string      `json:"draft,omitempty"`
	Aside  string      `json:"aside,omitempty"` // draft text that a command has temporarily replaced
	Read   uint64      `json:"read,omitempty"`
	Unseen comms.Spans `json:"unseen,omitempty"` // messages at or before the read position that were never displayed
	Before comms.Spans `json:"before,omitempty"` // like Unseen, for messages from before the user joined
	Level  string      `json:"level,omitempty"`
	Place  int         `json:"place,omitempty"`
	About  string      `json:"about,omitempty"` // the topic
	// Visited distinguishes an empty room that was read up to 0 from one that was never joined. Files from older
	// versions lack it.
	Visited bool   `json:"visited,omitempty"`
	Epoch   uint64 `json:"epoch,omitempty"` // see unread.Tracker.Kept
	// ThreadDrafts holds the unsent text of each thread, by its root.
	ThreadDrafts map[uint64]string `json:"thread_drafts,omitempty"`
	// Title and Archived arrange the room list until the room is joined.
	Title    string `json:"title,omitempty"`
	Archived bool   `json:"archived,omitempty"`
	// Audience marks the room while the client is offline.
	Audience comms.Audience `json:"audience,omitzero"`
}

// SavedMessage is an unacknowledged record.
type SavedMessage struct {
	Room string `json:"room"`
	ID   string `json:"id"`
	Text string `json:"text"`
	Seen uint64 `json:"seen"`
	Kind string `json:"kind,omitempty"`
	// Topic is how the first releases saved comms.KindTopic. It is only read.
	Topic bool `json:"topic,omitempty"`
	// Answers is the sequence number of the message replied to; see client.Pending.
	Answers     uint64 `json:"answers,omitempty"`
	AnswersTime int64  `json:"answers_time,omitempty"`
	Failed      string `json:"failed,omitempty"` // the error, if it failed
	Unsure      bool   `json:"unsure,omitempty"` // the message failed, but may have been stored anyway

	// IsCommitted means that the client which has saved the message cannot take it back.
	IsCommitted bool `json:"committed,omitempty"`

	InThread bool `json:"in_thread,omitempty"` // see client.Pending

	File      comms.File `json:"file,omitzero"` // the attached file, which is already uploaded
	AfterFile string     `json:"after_file,omitempty"`
}

// Marks returns the saved read positions.
func (s Saved) Marks() comms.Marks {
	marks := comms.Marks{}
	for name, room := range s.Rooms {
		marks[name] = comms.Mark{Read: room.Read, Unseen: room.Unseen.Union()}
	}
	return marks
}

// DescribeUnsaved describes the drafts and unsent messages that s has and before lacks, which the user would lose if s were
// not saved. It returns "" if there are none.
func (s Saved) DescribeUnsaved(before Saved) string {
	var parts []string
	unsent := max(0, len(s.NotSent)-len(before.NotSent))
	for i, m := range s.Outbox {
		isCounted := i > 0 && sameMessage(s.Outbox[i-1].ID, m.ID)
		if !isCounted && !slices.ContainsFunc(before.Outbox, func(old SavedMessage) bool { return old.Room == m.Room && old.ID == m.ID }) {
			unsent++
		}
	}
	switch unsent {
	case 0:
	case 1:
		parts = append(parts, "1 unsent message")
	default:
		parts = append(parts, fmt.Sprintf("%d unsent messages", unsent))
	}
	drafts := 0
	for name, r := range s.Rooms {
		old := before.Rooms[name]
		if (r.Draft != "" || r.Aside != "") && (r.Draft != old.Draft || r.Aside != old.Aside) {
			drafts++
		}
		for root, text := range r.ThreadDrafts {
			if text != old.ThreadDrafts[root] {
				drafts++
			}
		}
	}
	if drafts > 0 {
		parts = append(parts, Plural(drafts, "draft"))
	}
	return strings.Join(parts, " and ")
}

// Inherit adds the drafts and unsent messages that the user wrote under another name, which was rejected. The
// messages are marked as failed, so that they are only sent under the new name on request. Private rooms are
// excluded, because they belong to the old name.
func (s Saved) Inherit(old Saved) Saved {
	old.Rooms = maps.Clone(old.Rooms)
	maps.DeleteFunc(old.Rooms, func(name string, _ SavedRoom) bool { return comms.IsPrivate(name) })
	old.Outbox = slices.DeleteFunc(slices.Clone(old.Outbox), func(m SavedMessage) bool { return comms.IsPrivate(m.Room) })
	if comms.IsPrivate(old.Active) {
		old.Active = General
	}
	known, outbox := s.Rooms, slices.Clone(s.Outbox)
	if s.Active == "" { // The new name has never been used.
		s, known = old, old.Rooms
	}
	s.Rooms = map[string]SavedRoom{}
	maps.Copy(s.Rooms, known)
	for name, before := range old.Rooms {
		if r := s.Rooms[name]; r.Draft == "" && r.Aside == "" && before.Draft != "" {
			r.Draft, r.Aside = before.Draft, before.Aside
			s.Rooms[name] = r
		}
		if r := s.Rooms[name]; r.ThreadDrafts == nil && before.ThreadDrafts != nil {
			r.ThreadDrafts = before.ThreadDrafts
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

// Save returns the state to persist.
func (s State) Save() Saved {
	s = s.withActionsInterrupted()
	saved := Saved{User: s.User, Active: s.Active, Rooms: map[string]SavedRoom{}, Asked: s.Asked, HideRooms: s.HideRooms, HidePeople: s.HidePeople, Ignored: s.Personal.Ignored(), TimeZone: s.Personal.TimeZone(), NotesShown: true}
	saved.NotSent, saved.ByName, saved.External = s.Pending.AtExit(s.Label), s.ByName, s.Server.External
	for _, line := range s.Sent {
		saved.Inputs, saved.InputRooms, saved.InputMessages = append(saved.Inputs, line.Text), append(saved.InputRooms, line.Room), append(saved.InputMessages, line.Message)
	}
	for _, r := range s.Rooms {
		if one := r.save(); !reflect.ValueOf(one).IsZero() {
			saved.Rooms[r.Name] = one
		}
		for _, l := range r.Waiting {
			to, _, _ := l.Answer()
			file, _ := l.Fields.File()
			saved.Outbox = append(saved.Outbox, SavedMessage{
				Room: r.Name, ID: l.ID, Text: l.Content, Seen: l.Seen, Kind: l.Kind, Failed: l.Reason, Unsure: l.Unsure,
				Answers: to.Seq, AnswersTime: l.AnswersTime, File: file, AfterFile: l.AfterFile,
				InThread: l.Fields.InThread(), IsCommitted: l.Mark == Queued && !l.IsLocal,
			})
		}
	}
	return saved
}

// save returns the room's persistent state, which is zero if there is nothing to save.
func (r *Room) save() SavedRoom {
	seen := r.Saved()
	saved := SavedRoom{
		Joined: r.In() || r.Joining || r.Place > 0, Parted: r.Parted, Visited: r.Visited, Draft: r.DraftOf(0).Own(), Aside: r.DraftOf(0).Aside(),
		Read: seen.Read, Before: seen.Before, Unseen: seen.Unseen, Epoch: seen.Epoch, Level: r.Level, Place: r.Place,
	}
	saved.ThreadDrafts = r.threadDrafts()
	if r.Place > 0 {
		saved.About, saved.Title, saved.Archived = r.Description, r.Title, r.Archived
		saved.Audience = r.Audience
	}
	return saved
}

// Restore loads saved state into a State that has not joined any rooms. The caller must then join the rooms and post
// the queued records.
func (s State) Restore(saved Saved) State {
	isExternal := saved.External
	if s.LoggedIn {
		isExternal = s.Server.External
	}
	s.Server.External = false // The text of the rooms that were lost in a demotion must be restored first.
	s.Sent, s.User = saved.inputHistory(), cmp.Or(s.User, saved.User)
	s.Pending.Restore(saved.NotSent)
	s.ByName = saved.ByName || len(saved.Rooms) == 0
	s.Asked, s.HideRooms, s.HidePeople, s.Personal = saved.Asked, saved.HideRooms, saved.HidePeople, cachedPersonal(saved.Ignored, saved.TimeZone)
	for _, name := range slices.Sorted(maps.Keys(saved.Rooms)) {
		if comms.CheckRoomName(name) != nil {
			continue // The file may have been edited.
		}
		one := saved.Rooms[name]
		if !saved.NotesShown {
			one.Before = comms.Spans{{1, one.Read}}
		}
		s = s.Update(name, func(r *Room) { r.restore(one) })
		if one.Joined {
			s = s.Take(name) // Files from early versions have no room list positions.
		}
	}
	for _, m := range saved.Outbox {
		if comms.CheckRoomName(m.Room) != nil {
			continue
		}
		if m.Kind == "" && m.Topic {
			m.Kind = comms.KindTopic
		}
		l := waitingLine(client.Pending{
			ID: m.ID, Content: m.Text, Seen: m.Seen, Kind: m.Kind,
			Answers: m.Answers, AnswersTime: m.AnswersTime, InThread: m.InThread, File: m.File, AfterFile: m.AfterFile,
		}, s.User, s.Now)
		l.Unsure = m.Unsure
		if m.Failed != "" {
			l.Mark, l.Reason = Failed, m.Failed
		}
		s = s.Update(m.Room, func(r *Room) { r.Waiting = append(slices.Clone(r.Waiting), l) })
	}
	s.Rooms, s.Server.External = sorted(s.Rooms), isExternal
	return s.WithoutLostRooms()
}

// inputHistory returns the input history. An older version of px may have saved Inputs without InputRooms and
// InputMessages, in which case each entry's room and message are unknown.
func (s Saved) inputHistory() (lines []SentLine) {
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

// restore loads a room's saved state.
func (r *Room) restore(saved SavedRoom) {
	r.Draft = lineedit.NewInput(saved.Draft)
	if saved.Aside != "" {
		r.Draft = lineedit.NewInput(saved.Aside).Command(saved.Draft)
	}
	for root, text := range saved.ThreadDrafts {
		if root != 0 {
			r.setOtherDraft(root, lineedit.NewInput(text))
		}
	}
	r.Level, r.Place, r.Description = saved.Level, saved.Place, saved.About
	r.SetTitle(saved.Title)
	r.Archived, r.Audience = saved.Archived, saved.Audience
	r.Visited, r.Parted = saved.Visited, saved.Parted
	mark := comms.Mark{Read: saved.Read, Unseen: saved.Unseen}
	r.Tracker = unread.Restore(unread.Saved{Mark: mark, Before: saved.Before, Epoch: saved.Epoch})
}

// ConfirmKept ends the check of Room.Kept, which has shown that the records up to valid are those that were read.
func (s State) ConfirmKept(room string, valid uint64) State {
	return s.Update(room, func(r *Room) {
		if !r.ConfirmKept(valid) {
			return
		}
		r.countMissed(r.Last, s)
		if r.Name == s.Active { // Its "new" divider is at the lost position.
			r.onShown(s)
		}
	})
}
