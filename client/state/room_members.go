package state

import (
	"maps"
	"time"
)

// A private server lists the members of public rooms on request. This file keeps the recent responses.

// MembersQuery selects the members of a public room whose names match Text, or all if that is empty.
type MembersQuery struct{ Room, Text string }

// Members is the first page of a room's members.
type Members struct {
	Users     Names
	Size      int  // of the whole room
	IsPartial bool // more members match than Users has
	Err       error
	AskedAt   time.Time
	IsLoaded  bool // the other fields are from a response, though perhaps not from that to the newest request
	IsPending bool // a request is in progress
}

// ListsMembers reports whether the server lists the members of a room with comms.ListPeople.
func (s State) ListsMembers(room string) bool {
	return s.Server.Private && !s.Server.External && isPublicName(room)
}

// MembersOf returns what is known of all members of a public room.
func (s State) MembersOf(room string) Members { return s.Members[MembersQuery{Room: room}] }

// WithMemberList stores a list. It drops those that were requested before oldest, except the active room's.
func (s State) WithMemberList(q MembersQuery, list Members, oldest time.Time) State {
	lists := map[MembersQuery]Members{}
	maps.Copy(lists, s.Members)
	maps.DeleteFunc(lists, func(other MembersQuery, m Members) bool {
		return m.AskedAt.Before(oldest) && !m.IsPending && other != MembersQuery{Room: s.Active}
	})
	lists[q], s.Members = list, lists
	return s
}

// IsListedMember reports whether any stored list has a user.
func (s State) IsListedMember(user string) bool {
	for _, list := range s.Members {
		if list.Users.Has(user) {
			return true
		}
	}
	return false
}

// Absent returns the known members of a room who are not present, and how many members are neither present nor known.
func (s State) Absent(r *Room) (users Names, unlisted int) {
	list := s.MembersOf(r.Name)
	if list.IsPartial {
		unlisted = max(0, list.Size-len(list.Users.With(r.Users...)))
	}
	return r.Readers.With(list.Users...).Without(r.Users...), unlisted
}

// MemberCount returns the number of a room's members on a private server, or 0 if it is unknown.
func (s State) MemberCount(r *Room) int {
	list := s.MembersOf(r.Name)
	switch {
	case !s.Server.Private:
		return 0
	case !isPublicName(r.Name):
		return len(r.Readers)
	case !list.IsLoaded || list.Err != nil:
		return 0
	}
	count := list.Size
	for _, user := range r.Users {
		if !list.IsPartial && !list.Users.Has(user) { // The user has joined since the list was made.
			count++
		}
	}
	return max(count, r.Count)
}
