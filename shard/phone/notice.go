package phone

import (
	"fmt"
	"strings"

	"positivity-exchange/comms"
)

const (
	maxText  = 250 // bytes of a message that a phone hears
	maxLines = 10  // of a notice. ntfy takes 4096 bytes for a text, and more for a file
)

// Beginning returns as much of a text as a phone hears, on one line.
func Beginning(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + " …"
}

// Notice returns what a phone hears of some messages. Equal lines become one with their number.
func Notice(calls []comms.Call, withText bool) string {
	var lines []string
	times := map[string]int{}
	for _, call := range calls {
		line := words(call, withText && call.Text != "")
		if times[line]++; times[line] == 1 {
			lines = append(lines, line)
		}
	}
	more := len(lines) - maxLines
	lines = lines[:min(len(lines), maxLines)]
	for i, line := range lines {
		if n := times[line]; n > 1 {
			lines[i] = fmt.Sprintf("%s (%d times)", line, n)
		}
	}
	if more > 0 {
		lines = append(lines, "and more")
	}
	return strings.Join(lines, "\n")
}

// words tells of one message. The name of a private room is text, too.
func words(call comms.Call, withText bool) string {
	isConversation := comms.RoomPeople(call.Room) != nil
	room := "#" + comms.RoomTitle(call.Room, call.User)
	switch {
	case isConversation && withText:
		return call.By + ": " + call.Text
	case isConversation:
		return call.By + " wrote to you"
	case withText:
		return call.By + " in " + room + ": " + call.Text
	case comms.IsPrivate(call.Room):
		room = "a private room"
	}
	return call.By + " mentioned you in " + room
}
