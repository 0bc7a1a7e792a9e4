package comms

import (
	"cmp"
	"strings"
)

// Keys that require SetFact.Live, and have no value.
const (
	// FactAdd is a key prefix, followed by a username. It adds a public room to that user's room list.
	FactAdd = "add."
	// FactTyping reports that the sender is typing in a direct conversation or a group. The room's clients receive a
	// FactTold whose value is the sender's name.
	FactTyping = "typing"
)

// isRoomSignal reports whether key is FactAdd or FactTyping.
func isRoomSignal(key string) bool { return key == FactTyping || strings.HasPrefix(key, FactAdd) }

// checkRoomSignal validates a SetFact whose key is FactAdd or FactTyping, except for its room name and tag.
func checkRoomSignal(c SetFact) error {
	user, adds := strings.CutPrefix(c.Key, FactAdd)
	switch {
	case !c.Live || c.Value != "":
		return errorf(CodeBadField, `%q cannot be stored; set "live" to true, and omit "val"`, truncateForError(c.Key))
	case adds:
		return cmp.Or(checkPublicRoom(c.Room), CheckOwnName(user))
	}
	return nil
}
