package state

import (
	"slices"
	"time"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
)

// Scheduled returns the user's scheduled messages that are not sent yet, in the order of their times.
func (p Personal) Scheduled() (entries []schedule.Entry) {
	for key, fact := range p.facts {
		if entry, _ := schedule.Parse(key, fact.Value); entry.IsUnsent() {
			entries = append(entries, entry)
		}
	}
	slices.SortFunc(entries, schedule.Compare)
	return entries
}

// ScheduledNote returns the entry of the unsent scheduled message whose text is a given message.
func (p Personal) ScheduledNote(room string, seq uint64) (entry schedule.Entry, isScheduled bool) {
	key := schedule.Entry{Seq: seq}.Key()
	entry, _ = schedule.Parse(key, p.Value(key))
	return entry, entry.IsUnsent() && entry.Notes == room
}

// ReturnReason returns why a scheduled message was not sent, or "" if it may still be sent. A rolled-back server
// leaves overdue entries Waiting, so the client detects those itself.
func (s State) ReturnReason(entry schedule.Entry) string {
	if entry.Stage == schedule.Waiting && entry.IsLate(s.Now.Add(s.ClockOffset)) {
		return schedule.ReasonLate
	}
	return textio.OneLine(entry.Reason)
}

// ReturnNotice returns the notice for a reminder with which a scheduled message has returned, or "" for any other.
func (s State) ReturnNotice(reminder later.Entry) string {
	entry, isScheduled := s.Personal.ScheduledNote(reminder.Room, reminder.Seq)
	reason := s.ReturnReason(entry)
	if !isScheduled || reason == "" {
		return ""
	}
	return "your scheduled message to " + s.Label(entry.Room) + " was not sent: " + reason
}

// DescribeScheduled returns the state of a scheduled message, as in "Scheduled for today 15:00 to #general".
func (s State) DescribeScheduled(entry schedule.Entry, formatDue func(time.Time) string) string {
	place := s.Label(entry.Room)
	if entry.InThread {
		place = "a thread of " + place
	}
	switch reason := s.ReturnReason(entry); {
	case reason != "":
		return "Not sent to " + place + ": " + reason
	case entry.Stage == schedule.Sending:
		return "Being sent to " + place
	}
	return "Scheduled for " + formatDue(time.UnixMilli(entry.Due)) + " to " + place
}
