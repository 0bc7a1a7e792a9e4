package comms

import (
	"fmt"
	"strconv"
	"strings"
)

// FactFollow is a key prefix in a PersonalRoom, followed by "ROOM.ROOT"; see ThreadChoice. The value is "yes:AFTER" or
// "no:AFTER".
const FactFollow = "follow."

// ThreadChoice is a user's explicit choice to follow a thread, or to stop following it.
type ThreadChoice struct {
	Root    uint64 `json:"root"`
	After   uint64 `json:"after"` // the room's newest sequence number when the user chose
	Follows bool   `json:"follows,omitempty"`
}

// Fact returns the account setting that stores a choice for a thread in a room.
func (c ThreadChoice) Fact(room string) Fact {
	word := "no"
	if c.Follows {
		word = "yes"
	}
	return Fact{Key: fmt.Sprint(FactFollow, room, ".", c.Root), Value: fmt.Sprint(word, ":", c.After)}
}

// ThreadChoice reverses ThreadChoice.Fact. For any other setting, ok is false.
func (f Fact) ThreadChoice() (room string, c ThreadChoice, ok bool) {
	rest, isChoice := strings.CutPrefix(f.Key, FactFollow)
	if !isChoice {
		return "", c, false
	}
	room, root, _ := strings.Cut(rest, ".")
	word, after, _ := strings.Cut(f.Value, ":")
	c.Root, _ = strconv.ParseUint(root, 10, 53)
	c.After, _ = strconv.ParseUint(after, 10, 53)
	c.Follows = word == "yes"
	return room, c, c.Root != 0 && CheckRoomName(room) == nil && c.Fact(room) == f
}
