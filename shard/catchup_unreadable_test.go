package shard

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// TestUnreadableRecordRemovesSessionFromOneRoom checks that a session whose catch-up hits a corrupt record is removed
// from that room with a reason, and stays in its other rooms.
func TestUnreadableRecordRemovesSessionFromOneRoom(t *testing.T) {
	t.Parallel()
	dir, ctx, partition := t.TempDir(), t.Context(), membership.Partition("go")
	store, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := store.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "0"}); err != nil {
		t.Fatal(err)
	}
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for seq := range uint64(2000) {
		text := fmt.Sprintf("record %d %s", seq+1, strings.Repeat("x", 100))
		records = append(records, roomlog.Record{Room: "go", Seq: seq + 1, Kind: roomlog.KindMessage, User: "eve", ID: fmt.Sprint(seq), Content: text})
	}
	if err := store.Append(ctx, partition, 1, records); err != nil {
		t.Fatal(err)
	}
	if err := store.Release(ctx, partition, 1, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", partition))
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const pageSize = 4096
	at := bytes.Index(file, []byte("record 1500 ")) / pageSize * pageSize
	copy(file[at:at+pageSize], bytes.Repeat([]byte("garbage "), pageSize/8))
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}

	if store, err = sqlitelog.Open(dir, sqlitelog.Options{}); err != nil {
		t.Fatal(err)
	}
	logs := &logBuffer{}
	opts := optionsOn(t, strictLog{store})
	opts.Logger = logs.logger()
	addr := run(t, opts).opts.Listener.Addr().String()
	ada, bob := login(t, addr, "ada"), login(t, addr, "bob")
	ada.join("tea", nil)
	ada.join("go", &comms.Position{})
	last := uint64(0)
	for out := false; !out; {
		switch e := ada.next().(type) {
		case comms.UserMessage:
			if last++; e.Seq != last {
				t.Fatalf("got #%d after #%d", e.Seq, last-1)
			}
		case comms.Error:
			if out = true; e.Code != comms.CodeUnreadable || e.Room != "go" || e.Retry == 0 {
				t.Errorf("got %+v", e)
			}
		default:
			t.Fatalf("got %+v", e)
		}
	}
	if last < 500 || last >= 1500 {
		t.Errorf("removed from the room after #%d, want 500 to 1499", last)
	}
	if logs.countLines("WARN", "removed slow sessions", "room=go", "user=ada", "malformed") != 1 {
		t.Errorf("logged:\n%s", logs)
	}
	bob.join("tea", nil)
	bob.send(comms.SendMessage{Room: "tea", ID: "i1", Content: "hello"})
	if m := ada.message(); m.Room != "tea" || m.Content != "hello" {
		t.Errorf("in the other room: %+v", m)
	}
	ada.send(comms.SendMessage{Room: "go", ID: "i2", Content: "x"})
	ada.expectError(comms.CodeNotJoined)
	ada.join("go", nil) // new messages are still readable
	ada.send(comms.SendMessage{Room: "go", ID: "i3", Content: "x"})
	if m := ada.message(); m.Seq != 2001 {
		t.Errorf("stored as %+v", m)
	}
}

// strictLog has no stand-ins for damaged records, like a log on NATS.
type strictLog struct{ *sqlitelog.Log }

func (l strictLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	return l.Log.Read(roomlog.Strictly(ctx), partition, room, from, limit, maxBytes)
}
