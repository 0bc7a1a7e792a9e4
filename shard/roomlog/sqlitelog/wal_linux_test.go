package sqlitelog

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// The write-ahead log shrinks with the first append after a checkpoint, even though the owner keeps the file open.
func TestWALOfBusyPartitionIsTruncated(t *testing.T) {
	t.Parallel()
	l := open(t, t.TempDir())
	own := acquireWithRoom(t, l, 3)
	p := l.fileOf(3)
	text, next := strings.Repeat("x", 4000), uint64(1)
	post := func(messages int) {
		t.Helper()
		records := make([]roomlog.Record, messages)
		for i := range records {
			records[i] = roomlog.Record{Room: "r3", Seq: next, Kind: roomlog.KindMessage, Content: text}
			next++
		}
		if err := l.Append(t.Context(), 3, own.Epoch, records); err != nil {
			t.Fatal(err)
		}
	}
	post(3000) // in one append, since the WAL may shrink between two
	if p.walSize() <= 2*maxWAL {
		t.Fatalf("after %d messages it has %d bytes", next, p.walSize())
	}
	// A checkpoint must fit between two messages, and a busy disk may take long for it.
	for pause := 10 * time.Millisecond; p.walSize() > maxWAL; pause *= 2 {
		if pause > 20*time.Second {
			t.Fatalf("after a pause of %s it has %d bytes", pause/2, p.walSize())
		}
		time.Sleep(pause)
		post(1)
	}
	if !p.isOpen() {
		t.Error("the file was closed, which empties the log anyway")
	}
}
