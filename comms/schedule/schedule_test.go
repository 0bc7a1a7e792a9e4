package schedule

import (
	"errors"
	"testing"
	"time"
)

func TestChange(t *testing.T) {
	now := time.UnixMilli(10_000_000)
	wanted := Entry{Seq: 7, Notes: "notes", NoteTime: 5, Room: "tea", Due: now.UnixMilli() + 1000, Stage: Waiting}
	with := func(change func(*Entry)) Entry {
		e := wanted
		change(&e)
		return e
	}
	at := func(stage Stage) Entry { return with(func(e *Entry) { e.Stage = stage }) }
	accepted := with(func(e *Entry) { e.Device, e.Storage = "key", "store" })
	forged := with(func(e *Entry) { e.Stage, e.Device, e.Storage, e.After, e.Reason = Sending, "x", "y", 9, "z" })
	for _, tt := range []struct {
		name                 string
		stored, wanted, want Entry
		err                  error
	}{
		{"new", Entry{}, wanted, accepted, nil},
		{"fields of the shard", Entry{}, forged, accepted, nil},
		{"after a return", with(func(e *Entry) { e.Stage, e.Reason = Returned, "banned" }), wanted, accepted, nil},
		{"cancel", wanted, Entry{}, at(Absent), nil},
		{"cancel while sending", at(Sending), Entry{}, at(Sending), ErrSending},
		{"cancel after sending", at(Sent), Entry{}, at(Sent), ErrSent},
		{"late retry", at(Sent), wanted, at(Sent), ErrSent},
		{"past", Entry{}, with(func(e *Entry) { e.Due = now.Add(-2 * time.Minute).UnixMilli() }), Entry{}, errPast},
		{"another note", wanted, with(func(e *Entry) { e.NoteTime++ }), wanted, errOther},
	} {
		got, err := tt.stored.Change(tt.wanted, now, "key", "store")
		if got != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%s: got %+v, %v, want %+v, %v", tt.name, got, err, tt.want, tt.err)
		}
	}
}

// After a rollback, the user may send the returned note by hand. A later upgrade must not send it as well.
func TestReminderFollowsTheLastChanceToSend(t *testing.T) {
	entry := Entry{Due: 5000, Stage: Waiting}
	reminder, _ := entry.Reminder(time.Time{})
	if got := entry.Obstacle(time.UnixMilli(reminder.Due), ""); got != ReasonLate {
		t.Errorf("got the obstacle %q, want %q", got, ReasonLate)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("scheduled.7", Entry{Notes: "n", Room: "tea", Due: 5, Stage: Returned, Reason: "<why>"}.Value())
	f.Add("scheduled.07", "null")
	f.Fuzz(func(t *testing.T, key, value string) {
		entry, ok := Parse(key, value)
		if again, _ := Parse(entry.Key(), entry.Value()); ok && (again != entry || entry.Key() != key) {
			t.Errorf("got %+v, want %+v", again, entry)
		}
	})
}
