// Package schedule holds the rules for scheduled messages, which the cluster posts for their author at a later time.
//
// The text of a scheduled message is an ordinary message in the author's notes, so it can be edited, exported and erased
// like any other. An Entry, which is a fact in the author's personal room, refers to that note.
//
// A series is an Entry with a Rule. It keeps its note, and Due is always its next occurrence, so nothing can pile up. A
// series without a room posts nothing, and only reminds its author of the note.
package schedule

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms/later"
	"positivity-exchange/resources/zones"
)

const (
	// Prefix begins the key "scheduled.SEQ", where SEQ is the note's sequence number.
	Prefix = "scheduled."
	// SeriesPrefix replaces Prefix for a series, which releases before 0.14.0 would post once and then delete.
	SeriesPrefix = "repeating."
	// StepPrefix begins the key "scheduler.USER", with which one shard asks another for a Step. It is never stored.
	StepPrefix = "scheduler."
	// CancelledKey names the fact in which the shard keeps the newest NoteTime among the user's cancelled messages. A
	// cancellation leaves no entry, so only this fact keeps a late repeat from scheduling the message again.
	CancelledKey = Prefix + "cancelled"
	// IDPrefix begins the ID of each record that a shard stores for a scheduled message in its author's name.
	IDPrefix = "scheduled-"

	// Grace is how late a message may be posted. After that, it returns to its author.
	Grace = time.Hour
	// Max limits a user's scheduled messages, including the returned ones.
	Max = 100
	// skipsListedFor is how long a series that posts again still says what it has skipped.
	skipsListedFor = 7 * 24 * time.Hour
	// clockSlack allows for the duration of a request, and for small differences between the hosts' clocks.
	clockSlack = time.Minute
)

// Step is a part of sending that requires the shard of another room. The request's value is "STEP SEQ".
type Step string

// The steps, in their order. Both are idempotent.
const (
	Post       Step = "post"        // posts the note's text in Entry.Room
	DeleteNote Step = "delete-note" // deletes the note, unless its text differs from the posted message
)

// Stage is the progress of a scheduled message. Its values are stored.
type Stage string

// The stages. The author can change a message only while it is Waiting or Returned.
const (
	Absent   Stage = ""
	Waiting  Stage = "waiting"
	Sending  Stage = "sending"  // the message may be stored already
	Sent     Stage = "sent"     // stays until Grace has passed, so that a late change gets an accurate error
	Returned Stage = "returned" // only the author can send the message now
)

// Condition makes a request safe to repeat, even if another device has changed the message meanwhile.
type Condition string

// The conditions. A request without one always replaces the entry.
const (
	IfNew    Condition = "new"    // the request changes no entry, and revives no cancelled message
	IfStored Condition = "stored" // the request creates no entry
)

// Reasons for which a message returns, other than a rejection by its room.
const (
	ReasonLate     = "the server could not send it within an hour of its time"
	ReasonRestored = "the server was restored from a backup or moved, so check whether the message was sent before"
	ReasonDevice   = "the device on which you scheduled it was removed, or can no longer log in"
	ReasonNoText   = "its text is no longer in your notes"
	ReasonZone     = "the server does not know its time zone"
)

// Errors of Entry.Change.
var (
	ErrSending = errors.New("too late: the message is already being sent")
	ErrSent    = errors.New("too late: the message was already sent")
	errBusy    = errors.New("the message is being sent; try again in a moment")
	errZone    = errors.New("the server does not know this time zone")
	errPast    = errors.New("that time has passed on the server")
	errGone    = errors.New("the message may have been cancelled meanwhile")
	errOther   = errors.New("another scheduled message has this number; schedule the text again")
)

// Entry is a scheduled message. Its times are in Unix milliseconds.
type Entry struct {
	Seq      uint64 `json:"-"`     // of the note
	Notes    string `json:"notes"` // the note's room
	NoteTime int64  `json:"t"`     // tells the note from a message that reuses Seq after data loss

	Room      string `json:"r"` // is empty for a series of reminders
	ReplyTo   uint64 `json:"answers,omitempty"`
	ReplyUser string `json:"answers_user,omitempty"` // the author of message ReplyTo
	InThread  bool   `json:"in_thread,omitempty"`
	Due       int64  `json:"due"` // in a request, 0 means now, or the next occurrence of a series
	Repeat    Rule   `json:"repeat,omitzero"`
	Stage     Stage  `json:"stage"`

	If Condition `json:"if,omitempty"` // only in a request

	// The shard sets the remaining fields.
	Device  string `json:"device,omitempty"`  // the public key with which the author has last changed the entry
	Storage string `json:"storage,omitempty"` // Storage.ID at that time
	File    string `json:"file,omitempty"`    // Storage.File at that time; releases before 0.12.0 omit it
	After   uint64 `json:"after,omitempty"`   // Room's newest sequence before the first attempt
	Reason  string `json:"reason,omitempty"`  // why the message has returned

	Skipped     int   `json:"skipped,omitempty"`      // the number of occurrences that were too late to be posted
	LastSkipped int64 `json:"last_skipped,omitempty"` // the time of the newest of them
	Occurred    int64 `json:"-"`                      // is set by Remind: the occurrence of which the author must be reminded
}

// Storage identifies where an entry is stored now. If the entry was written elsewhere, it comes from a backup, and may have
// been sent or cancelled since.
type Storage struct {
	ID          string // the log's identity, which changes with an import, and for a copy in a new directory
	File        string // identifies the partition's file, if it has one; it changes when a copy replaces the file
	Predecessor string // the identity of the log from which this one has taken over without a loss, or ""
}

// isRestored reports whether the entry was written to another storage than the one that has it now.
func (e Entry) isRestored(now Storage) bool {
	if e.Storage != now.ID {
		return now.Predecessor == "" || e.Storage != now.Predecessor
	}
	areFilesKnown := e.File != "" && now.File != ""
	return areFilesKnown && e.File != now.File
}

// IsSeries reports whether the entry repeats.
func (e Entry) IsSeries() bool { return e.Repeat != Rule{} }

// IsReminder reports whether the entry is a series that posts nothing.
func (e Entry) IsReminder() bool { return e.IsSeries() && e.Room == "" }

// Key returns the key of the entry's fact.
func (e Entry) Key() string {
	if e.IsSeries() {
		return fmt.Sprint(SeriesPrefix, e.Seq)
	}
	return fmt.Sprint(Prefix, e.Seq)
}

// IsKey reports whether a fact belongs to this package.
func IsKey(key string) bool {
	return strings.HasPrefix(key, Prefix) || strings.HasPrefix(key, SeriesPrefix)
}

// Value returns the value of the entry's fact, which is empty if the entry is Absent.
func (e Entry) Value() string {
	if e.Stage == Absent {
		return ""
	}
	value, _ := json.Marshal(e) // No field of an Entry can fail.
	return string(value)
}

// Parse reverses Key and Value. It does not check the names of rooms and users.
func Parse(key, value string) (e Entry, ok bool) {
	if !IsKey(key) {
		return Entry{}, false
	}
	_, number, _ := strings.Cut(key, ".")
	e.Seq, _ = strconv.ParseUint(number, 10, 53)
	if e.Seq == 0 || strconv.FormatUint(e.Seq, 10) != number {
		return Entry{}, false
	}
	if value != "" && (json.Unmarshal([]byte(value), &e) != nil || e.Stage == Absent || e.Key() != key) {
		return Entry{}, false
	}
	return e, true
}

// Find returns the entry for a note among the facts of a personal room. It is Absent if there is none.
func Find(facts map[string]string, seq uint64) Entry {
	return Lookup(func(key string) string { return facts[key] }, seq)
}

// Lookup is like Find, for a function that returns the value of a fact.
func Lookup(valueOf func(key string) string, seq uint64) Entry {
	for _, prefix := range []string{Prefix, SeriesPrefix} {
		key := fmt.Sprint(prefix, seq)
		if e, _ := Parse(key, valueOf(key)); e.Stage != Absent {
			return e
		}
	}
	return Entry{Seq: seq}
}

// NewestCancelled parses the value of CancelledKey. It returns 0 if there is none.
func NewestCancelled(value string) int64 {
	noteTime, _ := strconv.ParseInt(value, 10, 64)
	return noteTime
}

// Compare orders entries as they are to be sent.
func Compare(a, b Entry) int { return cmp.Or(cmp.Compare(a.Due, b.Due), cmp.Compare(a.Seq, b.Seq)) }

// MessageID returns the ID under which every attempt posts the message. Each occurrence of a series has its own.
func (e Entry) MessageID() string {
	if e.IsSeries() {
		return fmt.Sprint(IDPrefix, e.Seq, "-", e.NoteTime, "-", e.Due)
	}
	return fmt.Sprint(IDPrefix, e.Seq, "-", e.NoteTime)
}

// IsUnsent reports whether the entry belongs in its author's list of scheduled messages.
func (e Entry) IsUnsent() bool { return e.Stage != Absent && e.Stage != Sent }

// WillPost reports whether the server will post the message without its author.
func (e Entry) WillPost() bool { return !e.IsReminder() && (e.Stage == Waiting || e.Stage == Sending) }

// IsLate reports whether it is too late to post the message.
func (e Entry) IsLate(now time.Time) bool { return now.UnixMilli() > e.Due+Grace.Milliseconds() }

// Obstacle returns why the message must not be posted automatically, or "".
func (e Entry) Obstacle(now time.Time, storage Storage) string {
	switch {
	case e.isRestored(storage):
		return ReasonRestored
	case e.IsLate(now):
		return ReasonLate
	}
	return ""
}

// NextStep returns when a shard must next act on the entry. ok is false if only the author can.
func (e Entry) NextStep(storage Storage) (at int64, ok bool) {
	switch {
	case e.Stage == Sending, e.Stage == Waiting && e.isRestored(storage) && !e.IsReminder():
		return 0, true
	case e.Stage == Waiting:
		return e.Due, true
	case e.Stage == Sent:
		return e.Due + Grace.Milliseconds(), true
	}
	return 0, false
}

// CheckChangeable returns an error if the author can no longer change the message.
func (e Entry) CheckChangeable() error {
	if e.IsSeries() && e.Stage == Sending {
		return errBusy
	}
	return map[Stage]error{Sending: ErrSending, Sent: ErrSent}[e.Stage]
}

// Request is an author's request to schedule, change or cancel a message.
type Request struct {
	Wanted  Entry // is Absent to cancel the message
	Now     time.Time
	Device  string
	Storage Storage
}

// Change returns what replaces a stored entry at its author's request. newestCancelled is the value of CancelledKey.
func (e Entry) Change(req Request, newestCancelled int64) (Entry, error) {
	wanted, now := req.Wanted, req.Now
	mayBeCancelled := wanted.If == IfStored || (wanted.If == IfNew && wanted.NoteTime <= newestCancelled)
	switch err := e.CheckChangeable(); {
	case err != nil:
		return e, err
	case wanted.Stage == Absent:
		e.Stage = Absent
		return e, nil
	case e.Stage == Absent && mayBeCancelled:
		return e, errGone
	case e.Stage != Absent && (e.Notes != wanted.Notes || e.NoteTime != wanted.NoteTime):
		return e, errOther
	case e.Stage != Absent && wanted.If == IfNew:
		return e, nil
	case wanted.IsSeries() && zones.Load(wanted.Repeat.Zone) == nil:
		return e, errZone
	case wanted.IsSeries(): // A repeated request must not bring back an occurrence that was posted meanwhile.
		if wanted.Due <= now.UnixMilli() {
			wanted = wanted.movedPast(now.UnixMilli())
		}
	case wanted.Due == 0:
		wanted.Due = now.UnixMilli()
	case wanted.Due < now.Add(-clockSlack).UnixMilli():
		return e, errPast
	}
	wanted.Stage, wanted.If = Waiting, ""
	wanted.Device = req.Device
	wanted.Storage, wanted.File = req.Storage.ID, req.Storage.File
	wanted.After, wanted.Reason = 0, ""
	wanted.Skipped, wanted.LastSkipped = 0, 0
	return wanted, nil
}

// Finish returns the entry after an attempt to post it. reason is "" if the message is stored. A series skips the
// occurrences that are too late, and pauses for any other reason.
func (e Entry) Finish(reason string, now time.Time) Entry {
	switch {
	case e.IsSeries() && reason == "":
		if e.Due-e.LastSkipped > skipsListedFor.Milliseconds() {
			e.Skipped, e.LastSkipped = 0, 0
		}
		return e.movedPast(e.Due)
	case e.IsSeries() && reason == ReasonLate:
		for {
			e.Skipped, e.LastSkipped = e.Skipped+1, e.Due
			if e = e.movedPast(e.Due); e.Stage != Waiting || !e.IsLate(now) {
				return e
			}
		}
	case reason == "":
		e.Stage = Sent
	default:
		e.Stage, e.Reason = Returned, reason
	}
	return e
}

// Remind returns a due series of reminders after its occurrence. Of several that were missed, only the newest counts.
func (e Entry) Remind(now time.Time) Entry {
	for e.Stage == Waiting && e.Due <= now.UnixMilli() {
		e.Occurred = e.Due
		e = e.movedPast(e.Due)
	}
	return e
}

// movedPast returns a series that waits for its first occurrence after a time.
func (e Entry) movedPast(after int64) Entry {
	zone := zones.Load(e.Repeat.Zone)
	if zone == nil { // Another shard had newer zone files.
		e.Stage, e.Reason = Returned, ReasonZone
		return e
	}
	e.Stage, e.After = Waiting, 0
	e.Due = e.Repeat.Next(time.UnixMilli(after).In(zone)).UnixMilli()
	return e
}

// Reminder returns the reminder with which the note comes back to its author.
//
// An unsent message has a reminder for just after Grace. That returns the note even if no shard sends it.
func (e Entry) Reminder(now time.Time) later.Entry {
	reminder := later.Entry{Room: e.Notes, Seq: e.Seq, Sent: e.NoteTime, Due: e.Due + (Grace + clockSlack).Milliseconds()}
	if e.Stage == Returned {
		reminder.Due = now.UnixMilli()
	} else if e.IsReminder() { // Before the first occurrence, the note is only listed in Later.
		reminder.Due = e.Occurred
	}
	return reminder
}
