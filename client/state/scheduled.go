package state

import (
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client/state/pending"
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
	place := s.MarkedLabel(entry.Room)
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
		if entry.Room == room && (root == 0 || entry.ReplyTo == root) {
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
func (s State) WillBePosted(entry schedule.Entry) bool { return s.ReturnReason(entry) == "" }

// ScheduledAfterLeaving returns the notice for a user who leaves a room, or "" if nothing is scheduled there.
func (s State) ScheduledAfterLeaving(room string) string {
	if !slices.ContainsFunc(s.scheduledFor(room, 0), s.WillBePosted) {
		return ""
	}
	return "your scheduled messages to " + s.Label(room) + " will still be sent; " +
		s.Advice("/schedule lists them", "you can cancel them in Later")
}

// justScheduledFor is how long a scheduled message counts as the user's last message in its room.
const justScheduledFor = time.Hour

// Scheduling is the last /schedule that the user has entered in a room. It counts even if it was rejected or taken back,
// because a correction that follows is still not meant for a posted message.
type Scheduling struct {
	At       int64  `json:"at"` // Unix milliseconds
	Thread   uint64 `json:"thread,omitempty"`
	After    string `json:"after,omitempty"`     // the ID of the last message that the user had sent in that view
	NoteTime int64  `json:"note_time,omitempty"` // see schedule.Entry; 0 until its note is stored

	// These allow taking it back, and are not saved.
	id       string // of its note; empty once it was taken back
	previous *Scheduling
}

func (s State) isRecent(last Scheduling) bool {
	return last.At != 0 && s.Now.Sub(time.UnixMilli(last.At)) < justScheduledFor
}

// newestOwnInView returns the user's newest message in the view. Of those that the server has posted for a /schedule, it
// counts only the ones with at least the given NoteTime, and none for 0: they appear last, but were not written last.
func (s State) newestOwnInView(since int64) Line {
	return s.Forecast().NewestInView(func(l Line) bool {
		noteTime, wasScheduled := schedule.NoteTimeOf(l.ID)
		isNewEnough := since != 0 && noteTime >= since
		return l.Mine && (!wasScheduled || isNewEnough)
	})
}

// NewScheduling describes a /schedule that the user enters now, in the active room or its open thread. id is that of its note.
func (s State) NewScheduling(id string) Scheduling {
	r := s.Current()
	previous := r.Scheduling
	return Scheduling{At: s.Now.UnixMilli(), Thread: r.Thread.Root, After: s.newestOwnInView(0).ID, id: id, previous: &previous}
}

// ChangedScheduling is like NewScheduling, for a /schedule that changes, sends or cancels the message with a number. That
// message may be for another room.
func (s State) ChangedScheduling(seq uint64) Scheduling {
	r := s.Current()
	if s.unfinishedScheduling() != nil { // /delete can still take that back.
		return r.Scheduling
	}
	last := Scheduling{At: s.Now.UnixMilli(), Thread: r.Thread.Root}
	for _, entry := range s.scheduledFor(r.Name, r.Thread.Root) {
		if entry.Seq == seq {
			last.NoteTime = entry.NoteTime
		}
	}
	last.After = s.newestOwnInView(last.NoteTime).ID
	return last
}

// WithScheduledNote returns the state after the note of a /schedule for a room was stored.
func (s State) WithScheduledNote(room string, note comms.Record) State {
	if r := s.Room(room); r == nil || r.Scheduling.id != note.ID {
		return s
	}
	return s.Update(room, func(r *Room) { r.Scheduling.NoteTime = note.Time })
}

// WithoutScheduling returns the state after the user has taken back a room's last /schedule. If another came directly
// before it, that can be taken back next.
func (s State) WithoutScheduling(room string) State {
	return s.Update(room, func(r *Room) {
		last, previous := &r.Scheduling, r.Scheduling.previous
		last.id = ""
		if previous.Thread == last.Thread && previous.After == last.After {
			last.id, last.previous = previous.id, previous.previous
		}
	})
}

// endsInScheduling reports whether the user's last message in the view is that of Room.Scheduling.
func (s State) endsInScheduling() bool {
	r := s.Current()
	last := r.Scheduling
	return s.isRecent(last) && last.Thread == r.Thread.Root && last.After == s.newestOwnInView(last.NoteTime).ID
}

// unfinishedScheduling returns the action of the user's last message if that is a /schedule without an outcome, and
// otherwise nil.
func (s State) unfinishedScheduling() *pending.Action {
	id := s.Current().Scheduling.id
	for _, a := range s.Pending.ActionsIn(s.Active) {
		isLast := id != "" && a.Kind == pending.ActionScheduling && a.Input.ID == id
		if isLast && s.endsInScheduling() {
			return a
		}
	}
	return nil
}

// UntransmittedScheduling is like unfinishedScheduling, but returns only an action that can still be taken back.
func (s State) UntransmittedScheduling() *pending.Action {
	if a := s.unfinishedScheduling(); a != nil && a.Stage == pending.Untransmitted && !a.Input.Unsure {
		return a
	}
	return nil
}

// ScheduledRefusal returns why /edit or /delete must not choose a message itself, or "". If the user's last message is
// scheduled, the command would change an older, public one. The text names no number, because the newest entry may be that
// of an earlier message.
func (s State) ScheduledRefusal(command string) string {
	r := s.Current()
	entries := s.scheduledFor(r.Name, r.Thread.Root)
	isLast := func(entry schedule.Entry) bool { // The entries cover other devices, and a client that has restarted.
		now, writtenAt := s.Now.Add(s.ClockOffset).UnixMilli(), entry.NoteTime
		if isBeingSent := entry.Due <= now && s.WillBePosted(entry); isBeingSent { // Slow mode can delay it.
			writtenAt = entry.Due
		}
		return now-writtenAt < justScheduledFor.Milliseconds() && writtenAt > s.newestOwnInView(entry.NoteTime).Time
	}
	instead := "use /schedule cancel"
	if command == "edit" {
		instead = "use /schedule edit"
	}
	switch {
	case s.UntransmittedScheduling() != nil:
		return "your last message is still waiting to be scheduled; /delete takes it back"
	case s.unfinishedScheduling() != nil:
		return "your last message is being scheduled: once that is confirmed, " + instead
	case slices.ContainsFunc(entries, isLast):
		return "you last scheduled a message: " + instead + "; to " + command + " another, select it or give its #NUMBER"
	case s.endsInScheduling():
		return "your last line was a /schedule; to " + command + " a posted message, select it or give its #NUMBER"
	}
	return ""
}

// FollowsScheduling reports whether ScheduledRefusal applies in the active room, or in one of its threads unless root is 0.
func (s State) FollowsScheduling(root uint64) bool {
	r := s.Current()
	if !s.isRecent(r.Scheduling) && len(s.Personal.scheduled) == 0 {
		return false
	}
	if r.Thread.Root != root {
		s = s.Update(r.Name, func(r *Room) { r.Thread.Root = root })
	}
	return s.ScheduledRefusal("edit") != ""
}
