package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// EncodeWithin encodes s as JSON of at most maxBytes, which must be at least 1,000, and also returns what was kept.
// To fit, it drops everything about rooms except their drafts first, then the settings, then the oldest of NotSent, and
// finally the longest drafts and unsent messages.
func (s Saved) EncodeWithin(maxBytes int) (text string, kept Saved) {
	for {
		b, err := json.Marshal(s)
		if err != nil {
			panic(err) // Only possible for types that JSON cannot encode.
		}
		if len(b) <= maxBytes {
			return string(b), s
		}
		s = s.shrink()
	}
}

// shrink takes the next step of EncodeWithin.
func (s Saved) shrink() Saved {
	drafts := s.drafts()
	if r, isSaved := s.Rooms[s.Active]; isSaved { // The next login must not reopen the room if the user has left it.
		drafts[s.Active] = SavedRoom{Joined: r.Joined, Parted: r.Parted}.withDraftsOf(r)
	}
	if !reflect.DeepEqual(drafts, s.Rooms) {
		s.Rooms = drafts
		return s
	}
	if s.Settings != "" {
		s.Settings = ""
		return s
	}
	if len(s.NotSent) > 0 {
		s.NotSent = s.NotSent[1:]
		return s
	}
	longest, room, thread, id := 0, "", uint64(0), ""
	for name, r := range s.Rooms {
		if n := len(r.Draft) + len(r.Aside); n > longest {
			longest, room, thread = n, name, 0
		}
		for root, text := range r.ThreadDrafts {
			if len(text) > longest {
				longest, room, thread = len(text), name, root
			}
		}
	}
	for _, m := range s.Outbox {
		if len(m.Text) > longest {
			longest, id = len(m.Text), m.ID
		}
	}
	if id != "" { // Drop all parts of the message.
		s.Outbox = slices.DeleteFunc(slices.Clone(s.Outbox), func(m SavedMessage) bool { return m.ID == id || sameMessage(m.ID, id) })
		return s
	}
	if longest == 0 {
		return Saved{User: s.User, Active: s.Active}
	}
	r := s.Rooms[room]
	if thread == 0 {
		r.Draft, r.Aside = "", ""
	} else {
		r.ThreadDrafts = maps.Clone(r.ThreadDrafts)
		delete(r.ThreadDrafts, thread)
	}
	s.Rooms = maps.Clone(s.Rooms)
	s.Rooms[room] = r
	return s
}

// Fingerprint returns a string that changes whenever the user's actions on this client change s. It omits the fields
// that also change when messages arrive or when the user uses another client.
func (s Saved) Fingerprint() string {
	done := Saved{Active: s.Active, HideRooms: s.HideRooms, HidePeople: s.HidePeople}
	done.Rooms, done.Outbox, done.NotSent = s.drafts(), s.Outbox, s.NotSent
	return fmt.Sprintf("%+v", done)
}
