package push

import (
	"cmp"
	"fmt"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/later"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/textfile"
)

const (
	maxText  = 250 // bytes of each message that a notification includes
	maxLines = 10  // lines per notification; ntfy treats more than 4096 bytes as a file
)

// Preview returns a one-line preview of a message's text.
func Preview(text string) string {
	defer contain.Recover(nil)
	contain.Inject("push", text)
	return textfile.Shorten(strings.Join(strings.Fields(text), " "), maxText, " …")
}

// Notification returns the body of the notification for some messages. Identical lines are merged and shown with a count.
func Notification(calls []comms.Call, withText bool) (body string) {
	defer contain.Recover(func() { body = "You have a new message" })
	var lines []string
	times := map[string]int{}
	for _, call := range calls {
		line := notificationLine(call, withText && call.Text != "")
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

// LinkedRoom returns the room that the notification for some messages links to: that of the newest one. It returns ""
// if the notification hides that room's name.
func LinkedRoom(calls []comms.Call, withText bool) string {
	room := calls[len(calls)-1].Room
	if !withText && comms.IsPrivate(room) && comms.RoomPeople(room) == nil {
		return ""
	}
	return room
}

// notificationLine returns the line for one message. Without withText, it also hides the name of a private room.
func notificationLine(call comms.Call, withText bool) string {
	if call.Reason == later.Reason {
		if !withText {
			return "Reminder: a message from " + call.By
		}
		call.Reason = ""
		return "Reminder: " + notificationLine(call, true)
	}
	isConversation := comms.RoomPeople(call.Room) != nil
	isGroup := group.HasName(call.Room) && call.Title == ""
	room := "#" + cmp.Or(call.Title, comms.RoomTitle(call.Room, call.User))
	switch {
	case isConversation && withText:
		return call.By + ": " + call.Text
	case isConversation:
		return call.By + " sent you a direct message"
	case isGroup && !withText:
		return call.By + " sent you a group message"
	case isGroup:
		return call.By + " in a group: " + call.Text
	case withText:
		return call.By + " in " + room + ": " + call.Text
	case comms.IsPrivate(call.Room):
		room = "a private room"
	}
	if call.Reason == comms.ReasonReply || call.Reason == comms.ReasonThread {
		return call.By + " replied in " + room
	}
	return call.By + " mentioned you in " + room
}
