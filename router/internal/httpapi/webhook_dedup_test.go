package httpapi

import (
	"context"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// fakeRoom is a room's log. It counts the records that are read.
type fakeRoom struct {
	records []comms.Record
	epoch   uint64
	read    int
}

// add appends n records of the given age and returns the last sequence number. If n > 1, their IDs are numbered.
func (f *fakeRoom) add(n int, user, id string, age time.Duration) uint64 {
	for i := range n {
		r := comms.Record{Seq: uint64(len(f.records) + 1), Epoch: f.epoch, User: user, ID: id, Time: time.Now().Add(-age).UnixMilli()}
		if n > 1 {
			r.ID += fmt.Sprint(i)
		}
		f.records = append(f.records, r)
	}
	return uint64(len(f.records))
}

func (f *fakeRoom) history(_ context.Context, q comms.History) (comms.HistoryPage, error) {
	head := uint64(len(f.records))
	from := min(q.From-1, head)
	to := min(from+uint64(q.Limit), head)
	more := to < head
	if q.Before != 0 {
		to = min(q.Before-1, head)
		from = to - min(to, uint64(q.Limit))
		more = from > 0
	}
	f.read += int(to - from)
	return comms.HistoryPage{Records: f.records[from:to], Head: head, More: more}, nil
}

func TestDeliveryIndex(t *testing.T) {
	room, index := &fakeRoom{epoch: 1}, newDeliveryIndex("ci", 10)
	expect := func(when, id string, want uint64) {
		t.Helper()
		if got, err := index.duplicateSearchStart(t.Context(), room.history, id); got != want || err != nil {
			t.Errorf("%s: %s is searched for after %d (%v), want after %d", when, id, got, err, want)
		}
	}
	expect("empty room", "in.a", 0)
	room.add(20_000, "ada", "old", 25*time.Hour)
	a := room.add(1, "ci", "in.a", 23*time.Hour)
	room.add(1000, "ada", "misdated", 50*365*24*time.Hour)
	head := room.add(20_000, "eve", "in.", time.Hour)
	expect("first use", "in.a", a-1)
	if room.read > 21_001+oldRecordsToStop+comms.MaxPage {
		t.Errorf("%d records were read, far more than a day's", room.read)
	}
	expect("another user's id", "in.7", head)

	room.read = 0
	b := room.add(1, "ci", "in.b", 0)
	room.add(3000, "ci", "without-key", 0)
	expect("stored through another router", "in.b", b-1)
	if room.read > 3100 {
		t.Errorf("%d records were read, want only the new ones", room.read)
	}

	room.records, room.epoch = room.records[:b-1], 2
	c := room.add(1, "ci", "in.c", 0)
	head = room.add(4000, "ada", "new", 0)
	expect("the store lost its end", "in.b", head)
	expect("the store lost its end", "in.c", c-1)

	head = room.add(95, "ci", "in.many", 0)
	expect("at the limit", "in.many85", head-10)
	if n := len(index.newer) + len(index.older); n > 20 {
		t.Errorf("the index has %d ids, want at most 20", n)
	}
}
