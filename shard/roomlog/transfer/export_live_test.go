package transfer

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// liveLog is a log with one room whose topic changes while it is read.
type liveLog struct {
	roomlog.Log
	t          *testing.T
	partition  int
	epoch      uint64
	seq        uint64
	rooms      bool // set a topic after each call of Rooms
	head       bool // set a topic in Head, between reading its two results
	textFirst  bool // Head reads the topic first, not the position
	topicsLeft int  // number of topics still to set
}

func newLiveLog(t *testing.T) *liveLog {
	l := &liveLog{Log: memlog.NewStore().Open(), t: t, partition: partitionOf("go")}
	own, err := l.Acquire(t.Context(), l.partition, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	l.epoch = own.Epoch
	l.append(roomlog.Record{Room: "go", Kind: roomlog.KindCreated, Content: "gophers"})
	l.post()
	return l
}

func (l *liveLog) append(r roomlog.Record) {
	if err := l.Append(l.t.Context(), l.partition, l.epoch, []roomlog.Record{r}); err != nil {
		l.t.Fatal(err)
	}
}

func (l *liveLog) post() {
	l.seq++
	l.append(roomlog.Record{Room: "go", Seq: l.seq, Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint("i", l.seq), Content: "hi"})
}

// setTopic sets a topic between two messages, unless none are left.
func (l *liveLog) setTopic() {
	if l.topicsLeft == 0 {
		return
	}
	l.topicsLeft--
	l.post()
	l.seq++
	l.append(roomlog.Record{Room: "go", Seq: l.seq, Kind: roomlog.KindTopic, User: "ada", ID: fmt.Sprint("i", l.seq), Content: fmt.Sprint("topic ", l.seq)})
	l.post()
}

func (l *liveLog) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	rooms, err := l.Log.Rooms(ctx, partition, after, limit)
	if l.rooms && len(rooms) > 0 {
		l.setTopic()
	}
	return rooms, err
}

func (l *liveLog) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	at, info, err := l.Log.Head(ctx, partition, room)
	if !l.head || err != nil {
		return at, info, err
	}
	l.setTopic()
	later, now, err := l.Log.Head(ctx, partition, room)
	if l.textFirst {
		return later, info, err
	}
	return at, now, err
}

// An export in which a room's topic does not match its records could never be imported.
func TestExportWithConcurrentTopicChanges(t *testing.T) {
	for name, set := range map[string]func(*liveLog){
		"between the list and the head":            func(l *liveLog) { l.rooms = true },
		"within Head, which reads the text first":  func(l *liveLog) { l.head, l.textFirst = true, true },
		"within Head, which reads the place first": func(l *liveLog) { l.head = true },
		"all the time": func(l *liveLog) { l.rooms, l.head = true, true },
	} {
		for topics := range 10 { // finite, so that the export can finish
			t.Run(fmt.Sprintf("%s, %d times", name, topics), func(t *testing.T) {
				from := newLiveLog(t)
				set(from)
				from.topicsLeft = topics
				var file bytes.Buffer
				out, err := Export(t.Context(), from, &file, options)
				if err != nil {
					t.Fatal(err)
				}
				to := memlog.NewStore().Open()
				in, err := Import(t.Context(), to, &file, options)
				if err != nil || in != out {
					t.Errorf("imported %s of %s: %v\n%s", in, out, err, file.String())
				}
			})
		}
	}
}

// truncatingLog is a log whose room is truncated after certain reads.
type truncatingLog struct {
	*liveLog
	reads map[int]uint64 // by read number: the sequence to truncate at after that read
	n     int
}

func (l *truncatingLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	page, err := l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	if before := l.reads[l.n]; before > 0 {
		if err := l.Cut(ctx, partition, l.epoch, room, before); err != nil {
			l.t.Error(err)
		}
	}
	l.n++
	return page, err
}

// The export must contain the room as it is after the last truncation.
func TestExportWithConcurrentTruncation(t *testing.T) {
	from := &truncatingLog{liveLog: newLiveLog(t), reads: map[int]uint64{1: 600, 2: 601, 4: 900}}
	for range 999 {
		from.post()
	}
	if err := from.Cut(t.Context(), from.partition, from.epoch, "go", 2); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "rooms.jsonl")
	out, err := ExportFile(t.Context(), from, path, options)
	if err != nil || out.Records != 101 {
		t.Fatalf("exported %s, %v", out, err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	to := memlog.NewStore().Open()
	if in, err := Import(t.Context(), to, file, options); err != nil || in != out {
		t.Errorf("imported %s of %s: %v", in, out, err)
	}
	if _, info, err := to.Head(t.Context(), from.partition, "go"); err != nil || info.First != 900 {
		t.Errorf("%+v, %v", info, err)
	}
}
