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
		{"first attempt", Entry{}, with(func(e *Entry) { e.If = IfNew }), accepted, nil},
		{"repeat after a move", wanted, with(func(e *Entry) { e.If, e.Due = IfNew, e.Due+1 }), wanted, nil},
		{"repeat after a cancellation", Entry{}, with(func(e *Entry) { e.If, e.NoteTime = IfNew, 4 }), Entry{}, errGone},
		{"move", wanted, with(func(e *Entry) { e.If = IfStored }), accepted, nil},
		{"move after a cancellation", Entry{}, with(func(e *Entry) { e.If = IfStored }), Entry{}, errGone},
		{"another note", wanted, with(func(e *Entry) { e.NoteTime++ }), wanted, errOther},
	} {
		got, err := tt.stored.Change(Request{Wanted: tt.wanted, Now: now, Device: "key", Storage: Storage{ID: "store"}}, 4)
		if got != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%s: got %+v, %v, want %+v, %v", tt.name, got, err, tt.want, tt.err)
		}
	}
}

// After a rollback, the user may send the returned note by hand. A later upgrade must not send it as well.
func TestReminderFollowsTheLastChanceToSend(t *testing.T) {
	entry := Entry{Due: 5000, Stage: Waiting}
	reminder := entry.Reminder(time.Time{})
	if got := entry.Obstacle(time.UnixMilli(reminder.Due), Storage{}); got != ReasonLate {
		t.Errorf("got the obstacle %q, want %q", got, ReasonLate)
	}
}

func TestOnlyARestoreReturnsAMessage(t *testing.T) {
	for _, tt := range []struct {
		name     string
		written  Entry
		now      Storage
		isReturn bool
	}{
		{"restart", Entry{Storage: "a", File: "1"}, Storage{ID: "a", File: "1"}, false},
		{"upgrade from 0.11.0", Entry{Storage: "a"}, Storage{ID: "a", File: "1"}, false},
		{"unknown file", Entry{Storage: "a", File: "1"}, Storage{ID: "a"}, false},
		{"migration", Entry{Storage: "a", File: "1"}, Storage{ID: "b", Predecessor: "a"}, false},
		{"file replaced", Entry{Storage: "a", File: "1"}, Storage{ID: "a", File: "2"}, true},
		{"import", Entry{Storage: "a"}, Storage{ID: "b"}, true},
		{"import, then migration", Entry{Storage: "a"}, Storage{ID: "c", Predecessor: "b"}, true},
		{"forged", Entry{}, Storage{ID: "b"}, true},
	} {
		if got := tt.written.Obstacle(time.UnixMilli(0), tt.now) == ReasonRestored; got != tt.isReturn {
			t.Errorf("%s: returning is %t, want %t", tt.name, got, tt.isReturn)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("scheduled.7", Entry{Notes: "n", Room: "tea", Due: 5, Stage: Returned, Reason: "<why>"}.Value())
	f.Add("scheduled.07", "null")
	f.Add("repeating.7", `{"stage":"waiting","repeat":"mon,thu 09:30 Europe/Berlin"}`)
	f.Add("scheduled.7", `{"stage":"waiting","repeat":"31 09:30 UTC"}`)
	f.Fuzz(func(t *testing.T, key, value string) {
		entry, ok := Parse(key, value)
		if again, _ := Parse(entry.Key(), entry.Value()); ok && (again != entry || (value != "" && entry.Key() != key)) {
			t.Errorf("got %+v, want %+v", again, entry)
		}
	})
}
