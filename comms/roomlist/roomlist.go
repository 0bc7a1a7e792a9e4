// Package roomlist reads and builds the entries of a user's room list, which are facts of the personal room.
package roomlist

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// MaxRooms is the number of rooms that a user can be in, besides the personal room.
const MaxRooms = 1000

// ErrFull rejects a room beyond MaxRooms.
var ErrFull = &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("you can be in at most %d rooms; leave one first", MaxRooms)}

// HasSpace reports whether a user's connection may join another room, given the rooms that it has joined.
func HasSpace[T any](joined map[string]*T, user, room string) bool {
	personal := comms.PersonalRoom(user)
	if room == personal || joined[personal] != nil {
		return len(joined) <= MaxRooms
	}
	return len(joined) < MaxRooms
}

// left is the value of comms.FactJoined for a room that the user has left.
const left = "left"

// Entry is what one fact of a personal room says about a room of the user's room list.
type Entry struct {
	Room     string
	IsListed bool // the user is in the room, or is invited to it
	IsLeft   bool // the user has left the room or dismissed its invitation; a public room without an entry is neither

	// The remaining fields are set only for a listed public room.

	Place int    // the room's position in the list
	After uint64 // later messages count as unread, unless a read position covers them
}

// Parse parses a fact with the key comms.FactJoined, FactRoom or FactInvited. For any other fact, or an invalid
// one, it returns the zero Entry.
func Parse(fact comms.Fact) (e Entry) {
	room, isPublic := strings.CutPrefix(fact.Key, comms.FactJoined)
	if !isPublic {
		room = fact.PrivateRoom()
	}
	switch {
	case room == "" || comms.CheckFact(fact) != nil:
		return e
	case !isPublic:
		return Entry{Room: room, IsListed: fact.Value != "", IsLeft: fact.Value == ""}
	}
	_, err := fmt.Sscanf(fact.Value, "%d:%d", &e.Place, &e.After)
	e.Room, e.IsListed, e.IsLeft = room, err == nil, fact.Value == left
	return e
}

// IsMembership reports whether a valid setting counts towards MaxRooms. An invitation does not, or other users could
// fill the list. Unlike Parse, it is fast enough for a shard to call on every setting.
func IsMembership(key, value string) bool {
	isEntry := strings.HasPrefix(key, comms.FactJoined) || strings.HasPrefix(key, comms.FactRoom)
	return isEntry && value != "" && value != left
}

// Public returns the entry of a public room, given the values of a personal room by key.
func Public(values map[string]string, room string) Entry {
	return Parse(comms.Fact{Key: comms.FactJoined + room, Value: values[comms.FactJoined+room]})
}

// Exists reports whether the room is listed or left.
func (e Entry) Exists() bool { return e.IsListed || e.IsLeft }

// Fact reverses Parse. For a private room it returns the membership, not the invitation.
func (e Entry) Fact() comms.Fact {
	fact := comms.Fact{Key: comms.FactJoined + e.Room}
	switch isPrivate := comms.IsPrivate(e.Room); {
	case isPrivate && e.IsListed:
		return comms.Fact{Key: comms.FactRoom + e.Room, Value: "yes"}
	case isPrivate:
		return comms.Fact{Key: comms.FactRoom + e.Room}
	case e.IsListed:
		fact.Value = fmt.Sprint(e.Place, ":", e.After)
	case e.IsLeft:
		fact.Value = left
	}
	return fact
}

// Rooms returns the rooms that the facts of a personal room list, each with its Entry.After.
func Rooms(list []comms.Fact) map[string]uint64 {
	rooms := map[string]uint64{}
	for _, fact := range list {
		if e := Parse(fact); e.IsListed {
			rooms[e.Room] = e.After
		}
	}
	return rooms
}

// Closed returns the private rooms that the user can read but has removed from the list, each with its value of
// comms.FactUnlisted.
func Closed(list []comms.Fact) map[string]string {
	closed := map[string]string{}
	for _, fact := range list {
		if room, is := strings.CutPrefix(fact.Key, comms.FactUnlisted); is && fact.Value != "" && comms.CheckFact(fact) == nil {
			closed[room] = fact.Value
		}
	}
	if len(closed) > 0 {
		for room := range Rooms(list) {
			delete(closed, room)
		}
	}
	return closed
}

// Memberships returns all of a user's rooms, listed or Closed, sorted by name.
func Memberships(list []comms.Fact) []string {
	rooms := slices.AppendSeq(slices.Collect(maps.Keys(Rooms(list))), maps.Keys(Closed(list)))
	slices.Sort(rooms)
	return rooms
}

// Named returns the room that a typed name spells. Case and a leading '#' do not matter. "@bob" is user's direct
// conversation with bob. It is bob's personal room if user is bob, or is empty, as with the cluster secret. Text that
// spells no valid name, such as a title, only loses its '#'.
func Named(typed, user string) string {
	typed = strings.TrimSpace(strings.TrimLeft(typed, " #＃"))
	name := strings.ToLower(typed)
	switch other, isUser := strings.CutPrefix(name, "@"); {
	case comms.CheckRoomName(name) != nil:
		return typed
	case isUser && user != "" && other != user:
		return comms.Conversation(user, other)
	}
	return name
}

// Usage is what a scan of storage has found about a public room.
type Usage struct {
	Members []string // the users whose room lists have the room, except those in Banned; sorted
	Banned  []string // sorted
	Active  int64    // the time of the newest record, in Unix milliseconds; 0 if there is none
}

// Bans reports whether a user is banned from the room.
func (u Usage) Bans(user string) bool {
	_, isBanned := slices.BinarySearch(u.Banned, user)
	return isBanned
}
