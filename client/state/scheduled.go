package state

import (
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
)

// Scheduled returns the user's scheduled messages that are not sent yet, in the order of their times. Every change
// replaces the slice, and the caller must not modify it.
func (p Personal) Scheduled() []schedule.Entry { return p.scheduled }

// findScheduled returns the value for p.scheduled.
func (p Personal) findScheduled() (entries []schedule.Entry) {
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
	entry = schedule.Lookup(p.Value, seq)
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
	if entry.IsReminder() {
		return "your repeating reminder is paused: " + reason
	}
	if entry.IsSeries() {
		return "your repeating message to " + s.Label(entry.Room) + " was not sent, and is paused: " + reason
	}
	return "your scheduled message to " + s.Label(entry.Room) + " was not sent: " + reason
}

// DescribeScheduled returns the state of a scheduled message, as in "Scheduled for today 15:00 to #general".
func (s State) DescribeScheduled(entry schedule.Entry, formatDue func(time.Time) string) string {
	place := s.MarkedLabel(entry.Room)
	if entry.InThread {
		place = "a thread of " + place
	}
	switch reason := s.ReturnReason(entry); {
	case entry.IsSeries():
		return describeSeries(entry, place, reason, formatDue)
	case reason != "":
		return "Not sent to " + place + ": " + reason
	case entry.Stage == schedule.Sending:
		return "Being sent to " + place
	}
	return "Scheduled for " + formatDue(time.UnixMilli(entry.Due)) + " to " + place
}

// describeSeries returns the state of a series. What changes comes first, because a narrow screen cuts off the end.
func describeSeries(entry schedule.Entry, place, reason string, formatDue func(time.Time) string) string {
	kind, rule := "Scheduled for ", " to "+place+", repeats "+entry.Repeat.String()
	if entry.IsReminder() {
		kind, rule = "Reminder for ", ", repeats "+entry.Repeat.String()
	}
	text := kind + formatDue(time.UnixMilli(entry.Due)) + rule
	if reason != "" {
		text = "Paused: " + reason + "; was due " + formatDue(time.UnixMilli(entry.Due)) + rule
	}
	if last := formatDue(time.UnixMilli(entry.LastSkipped)); entry.Skipped == 1 {
		text += "; skipped " + last + " as too late"
	} else if entry.Skipped > 1 {
		text += fmt.Sprint("; skipped ", entry.Skipped, " as too late, the last for ", last)
	}
	return text
}

// ScheduledMark returns the description of the scheduled message whose text is a record of a room, or "". Every view of
// that record must show it, because the record looks like a private note.
func (s State) ScheduledMark(room string, rec comms.Record, formatDue func(time.Time) string) string {
	for _, entry := range s.Personal.scheduled {
		if entry.Seq == rec.Seq && entry.Notes == room && entry.NoteTime == rec.Time {
			return s.DescribeScheduled(entry, formatDue)
		}
	}
	return ""
}

// scheduledFor returns the scheduled messages of a room, or only those of a thread unless root is 0.
func (s State) scheduledFor(room string, root uint64) (entries []schedule.Entry) {
	for _, entry := range s.Personal.scheduled {
		if entry.Room == room && !entry.IsReminder() && (root == 0 || entry.ReplyTo == root) {
			entries = append(entries, entry)
		}
	}
	return entries
}

// ScheduledLine returns the line above the input of the active room, or of a thread unless root is 0. It is empty if
// nothing is scheduled there.
func (s State) ScheduledLine(root uint64, formatDue func(time.Time) string) string {
	var waiting []schedule.Entry
	var next, failed string
	entries := s.scheduledFor(s.Active, root)
	for _, entry := range entries {
		if s.WillBePosted(entry) {
			waiting = append(waiting, entry)
		}
	}
	if len(waiting) == 1 {
		next = "1 message scheduled for " + formatDue(time.UnixMilli(waiting[0].Due))
	} else if len(waiting) > 1 {
		next = fmt.Sprint(len(waiting), " scheduled, the next for ", formatDue(time.UnixMilli(waiting[0].Due)))
	}
	if returned := len(entries) - len(waiting); returned > 0 {
		failed = Plural(returned, "scheduled message") + " not sent"
	}
	return textio.JoinParts(failed, next)
}

// WillBePosted reports whether the server is yet to post an entry's message.
func (s State) WillBePosted(entry schedule.Entry) bool {
	return entry.WillPost() && s.ReturnReason(entry) == ""
}

// ScheduledAfterLeaving returns the notice for a user who leaves a room, or "" if nothing is scheduled there.
func (s State) ScheduledAfterLeaving(room string) string {
	if !slices.ContainsFunc(s.scheduledFor(room, 0), s.WillBePosted) {
		return ""
	}
	return "your scheduled messages to " + s.Label(room) + " will still be sent; " +
		s.Advice("/schedule lists them", "you can cancel them in Later")
}
