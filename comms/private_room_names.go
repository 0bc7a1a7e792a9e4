package comms

import (
	"regexp"
	"slices"
	"strings"
)

// A private room is visible only to the users who may join it, and never to guests. Its name shows its kind:
//
//   - board~k3f9q2x7 is for its owners and the members they add, and is displayed as "board".
//   - ada+bob holds direct messages between ada and bob, and is created when either first joins it.
//   - @ada holds the state that ada's clients share, and is created when she first joins it.
const (
	privateSeparator      = "~" // precedes the random suffix of a private room's name
	conversationSeparator = "+" // separates two usernames, in sorted order
	personalPrefix        = "@" // precedes a username
)

const (
	suffixLetters = "abcdefghijklmnopqrstuvwxyz0123456789"
	suffixLength  = 8 // length of the random suffix
)

// IsPrivate reports whether a room is private.
func IsPrivate(room string) bool {
	return strings.ContainsAny(room, privateSeparator+conversationSeparator+personalPrefix)
}

// NewPrivateRoom generates a name for a private room that is displayed as title.
func NewPrivateRoom(title string) string {
	return title + privateSeparator + randomString(suffixLetters, suffixLength)
}

// PrivateRoom is like NewPrivateRoom, but derives the suffix from a list of users and the cluster secret.
func (k Keys) PrivateRoom(title string, users []string) string {
	suffix := strings.ToLower(k.mac("room " + strings.Join(users, " "))[:suffixLength])
	return title + privateSeparator + strings.NewReplacer("-", "0", "_", "1").Replace(suffix)
}

// Conversation returns the name of the room for direct messages between two users.
func Conversation(one, other string) string {
	return min(one, other) + conversationSeparator + max(one, other)
}

// PersonalRoom returns the name of the room that holds a user's own state. Only that user can join it.
func PersonalRoom(user string) string { return personalPrefix + user }

// IsPersonal reports whether room is a PersonalRoom.
func IsPersonal(room string) bool { return strings.HasPrefix(room, personalPrefix) }

// RoomPeople returns the users named by a Conversation or PersonalRoom, who are the only ones that can ever join it.
// For other rooms it returns nil.
func RoomPeople(room string) []string {
	if user, is := strings.CutPrefix(room, personalPrefix); is {
		return []string{user}
	}
	if one, other, is := strings.Cut(room, conversationSeparator); is {
		return []string{one, other}
	}
	return nil
}

// RoomTitle returns the name of a room as displayed to user. For a Conversation, this is the other user.
func RoomTitle(room, user string) string {
	if people := RoomPeople(room); len(people) == 2 {
		if i := slices.Index(people, user); i >= 0 {
			return people[1-i]
		}
	}
	title, _, _ := strings.Cut(room, privateSeparator)
	return title
}

// isValidPrivateRoomName reports whether room is a valid name for a private room.
func isValidPrivateRoomName(room string) bool {
	if title, end, is := strings.Cut(room, privateSeparator); is {
		return len(room) <= MaxRoomName && isValidName(title, MaxRoomName) && len(end) == suffixLength && isValidName(end, suffixLength) && !strings.Contains(end, "-")
	}
	people := RoomPeople(room)
	for _, user := range people {
		if CheckOwnName(user) != nil {
			return false
		}
	}
	return len(people) == 1 || len(people) == 2 && people[0] < people[1]
}

// HidePrivateRooms redacts the names of private rooms in text. Use it for logs and similar output, whose readers
// should not learn who talks to whom.
func HidePrivateRooms(text string) string {
	return regexp.MustCompile(`[a-z0-9@+~-]+`).ReplaceAllStringFunc(text, func(word string) string {
		if isValidPrivateRoomName(word) {
			return "(private room)"
		}
		return word
	})
}

// NoRoom returns the error for a room that does not exist, or whose existence the user must not learn of.
func NoRoom(room string) *Error {
	message := "there is no room #" + room
	if IsPrivate(room) {
		message += ", or you have no access to it"
	} else {
		message += "; create it first with px create " + room + " if it is to be public, or give a private room's full name with its ~ suffix"
	}
	return &Error{Code: CodeNoRoom, Message: message}
}
