package push

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/later"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/notify"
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
func Notification(notices []notify.Notice, withText bool) (body string) {
	defer contain.Recover(func() { body = "You have a new message" })
	var lines []string
	times := map[string]int{}
	isOrdinary := func(n notify.Notice) bool { return n.Reason == comms.ReasonAlways }
	addressed := slices.DeleteFunc(slices.Clone(notices), isOrdinary)
	ordinary := slices.DeleteFunc(slices.Clone(notices), func(n notify.Notice) bool { return !isOrdinary(n) })
	for _, notice := range slices.Concat(addressed, ordinary) { // A busy room must not push a mention out of the lines.
		notice.Text = Preview(notice.Text)
		line := notificationLine(notice, withText && notice.Text != "")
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
func LinkedRoom(notices []notify.Notice, withText bool) string {
	room := notices[len(notices)-1].Room
	if !withText && comms.IsPrivate(room) && comms.RoomPeople(room) == nil {
		return ""
	}
	return room
}

// notificationLine returns the line for one message. Without withText, it also hides the name of a private room.
func notificationLine(notice notify.Notice, withText bool) string {
	if notice.Reason == later.Reason {
		if !withText {
			return "Reminder: a message from " + notice.By
		}
		notice.Reason = ""
		return "Reminder: " + notificationLine(notice, true)
	}
	isConversation := comms.RoomPeople(notice.Room) != nil
	isGroup := group.HasName(notice.Room) && notice.Title == ""
	room := "#" + cmp.Or(notice.Title, comms.RoomTitle(notice.Room, notice.User))
	switch {
	case isConversation && withText:
		return notice.By + ": " + notice.Text
	case isConversation:
		return notice.By + " sent you a direct message"
	case isGroup && !withText:
		return notice.By + " sent you a group message"
	case isGroup:
		return notice.By + " in a group: " + notice.Text
	case withText:
		return notice.By + " in " + room + ": " + notice.Text
	case comms.IsPrivate(notice.Room):
		room = "a private room"
	}
	if notice.Reason == comms.ReasonAlways {
		return notice.By + " posted in " + room
	}
	if notice.Reason == comms.ReasonReply || notice.Reason == comms.ReasonThread {
		return notice.By + " replied in " + room
	}
	return notice.By + " mentioned you in " + room
}
