package state

import (
	"maps"
	"reflect"
	"slices"

	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// All of a user's browsers and SSH sessions save their state in one record of limited size; see comms.FactVisit. This
// file leaves that space to typed text, and keeps one session from overwriting the text of another.

// ForCluster removes from saved what the next login can load from the account and the rooms. A browser
// keeps its active room and read positions itself, so it passes on savedActive, the room that was saved before.
func (s State) ForCluster(saved Saved, savedActive string) Saved {
	if s.Browser {
		saved.Active = ""
		if s.Room(savedActive) != nil {
			saved.Active = savedActive
		}
	}
	saved.Ignored, saved.TimeZone = nil, ""
	// The input history would keep the text of messages that are deleted or expire while the user is away.
	saved.Inputs, saved.InputRooms, saved.InputMessages = nil, nil, nil
	marks, rooms := s.Personal.Marks(), map[string]SavedRoom{}
	for name, r := range saved.Rooms {
		r.About, r.Title, r.Archived, r.Audience = "", "", false, comms.Audience{}
		if s.Browser {
			r = r.asJoined()
		}
		if r.hasDraft() || name == saved.Active || !s.Personal.implies(name, r, marks[name]) {
			rooms[name] = r
		}
	}
	saved.Rooms = rooms
	return saved
}

// asJoined returns the room with its read position reset to where the user joined.
func (r SavedRoom) asJoined() SavedRoom {
	r.Read, r.Epoch = 0, 0
	if len(r.Before) > 0 {
		r.Read = r.Before[len(r.Before)-1][1]
	}
	r.Unseen = r.Unseen.Within(comms.Span{1, r.Read})
	return r
}

// implies reports whether the account has a room's membership, notification level and read position. stored is the
// room's entry in Marks.
func (p Personal) implies(name string, r SavedRoom, stored comms.Mark) bool {
	entry := p.Entry(name)
	isListed := entry.IsListed || p.IsIn(name)
	if !p.Known || r.Level != p.Level(name) {
		return false
	}
	if !r.Joined {
		return !r.Parted || entry.IsLeft || comms.IsPrivate(name)
	}
	return isListed && stored.With(comms.Mark{Read: entry.After}).Covers(comms.Mark{Read: r.Read, Unseen: r.Unseen})
}

// IsBlank reports whether a result of ForCluster has nothing that the next login needs.
func (s Saved) IsBlank() bool {
	return len(s.Rooms) == 0 && s.Settings == "" && s.Fingerprint() == Saved{}.Fingerprint()
}

func (r SavedRoom) hasDraft() bool { return r.Draft != "" || r.Aside != "" || len(r.ThreadDrafts) > 0 }

func (r SavedRoom) withDraftsOf(other SavedRoom) SavedRoom {
	r.Draft, r.Aside, r.ThreadDrafts = other.Draft, other.Aside, other.ThreadDrafts
	return r
}

// drafts returns the rooms that have drafts, without their other fields.
func (s Saved) drafts() map[string]SavedRoom {
	rooms := map[string]SavedRoom{}
	for name, r := range s.Rooms {
		if r.hasDraft() {
			rooms[name] = SavedRoom{}.withDraftsOf(r)
		}
	}
	return rooms
}

// WithoutDrafts returns s without the drafts of its rooms and threads.
func (s Saved) WithoutDrafts() Saved {
	s.Rooms = maps.Clone(s.Rooms)
	for name, r := range s.Rooms {
		s.Rooms[name] = r.withDraftsOf(SavedRoom{})
	}
	return s
}

// WithoutDraftsOf returns s without the drafts that have not changed since earlier.
func (s Saved) WithoutDraftsOf(earlier Saved) Saved {
	now := s.drafts()
	s.Rooms = maps.Clone(s.Rooms)
	for name, before := range earlier.drafts() {
		if reflect.DeepEqual(now[name], before) {
			s.Rooms[name] = s.Rooms[name].withDraftsOf(SavedRoom{})
		}
	}
	return s
}

// WithoutTextOf returns s without the unsent messages that other has too, and without the rooms whose drafts differ
// between other and its earlier version.
func (s Saved) WithoutTextOf(other, earlier Saved) Saved {
	s.Rooms = s.drafts()
	now, before := other.drafts(), earlier.drafts()
	maps.DeleteFunc(s.Rooms, func(name string, _ SavedRoom) bool { return !reflect.DeepEqual(now[name], before[name]) })
	s.NotSent = slices.DeleteFunc(slices.Clone(s.NotSent), func(line pending.NotSent) bool { return slices.Contains(other.NotSent, line) })
	s.Outbox = slices.DeleteFunc(slices.Clone(s.Outbox), func(m SavedMessage) bool {
		return slices.ContainsFunc(other.Outbox, func(o SavedMessage) bool { return o.ID == m.ID })
	})
	return s
}

// WithTextOf adds the drafts and unsent messages of other to s. In a room with drafts in both, other wins.
func (s Saved) WithTextOf(other Saved) Saved {
	rooms := map[string]SavedRoom{}
	maps.Copy(rooms, s.Rooms)
	for name, r := range other.drafts() {
		rooms[name] = rooms[name].withDraftsOf(r)
	}
	s.Rooms, s.Outbox, s.NotSent = rooms, slices.Concat(other.Outbox, s.Outbox), slices.Concat(other.NotSent, s.NotSent)
	return s
}
