package shard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// unreadableLog fails all forward reads.
type unreadableLog struct{ roomlog.Log }

func (unreadableLog) Read(context.Context, int, string, uint64, int, int) ([]roomlog.Record, error) {
	return nil, errors.New("no leader")
}

// crashedOwner writes the first records of #go as an owner that then crashes. It returns the unreleased owner record.
func crashedOwner(t *testing.T, store *memlog.Store, records uint64) roomlog.Owner {
	t.Helper()
	log, p := store.Open(), membership.Partition("go")
	old, err := log.Acquire(t.Context(), p, roomlog.Owner{}, roomlog.Owner{Name: "old", Boot: "old"})
	if err != nil {
		t.Fatal(err)
	}
	batch := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for seq := uint64(1); seq <= records; seq++ {
		batch = append(batch, roomlog.Record{Room: "go", Kind: roomlog.KindMessage, Seq: seq, User: "bob", ID: fmt.Sprint(seq), Content: "old"})
	}
	if err := log.Append(t.Context(), p, old.Epoch, batch); err != nil {
		t.Fatal(err)
	}
	return old
}

// TestCatchUpFailureIsLogged expects one warning and then only debug lines, because many sessions may be affected at
// once.
func TestCatchUpFailureIsLogged(t *testing.T) {
	t.Parallel()
	store := memlog.NewStore()
	old := crashedOwner(t, store, 3)
	if err := store.Open().Release(t.Context(), membership.Partition("go"), old.Epoch, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
	logs := &logBuffer{}
	opts := optionsOn(t, unreadableLog{store.Open()})
	opts.Logger = logs.logger()
	addr := run(t, opts).opts.Listener.Addr().String()
	for i, user := range []string{"ada", "bea"} {
		c := login(t, addr, user)
		c.join("go", &comms.Position{Seq: 1, Epoch: old.Epoch})
		c.expectError(comms.CodeUnreadable)
		level := []string{"WARN", "DEBUG"}[i] // a second warning would add nothing
		want := []string{"level=" + level, "user=" + user, "room=go", "records after 1", "no leader"}
		await(t, "word of why "+user+" is out of the room", func() bool {
			for line := range strings.Lines(logs.String()) {
				found := 0
				for _, w := range want {
					if strings.Contains(line, w) {
						found++
					}
				}
				if found == len(want) {
					return true
				}
			}
			return false
		})
	}
}

// TestCatchUpAfterACrashSendsNoListOfUsers checks that no user list is sent, because it would contain only the users
// who have already reconnected.
func TestCatchUpAfterACrashSendsNoListOfUsers(t *testing.T) {
	store := memlog.NewStore()
	old := crashedOwner(t, store, 3)
	addr := serveOn(t, store.Open())
	ada, bea := login(t, addr, "ada"), login(t, addr, "bea")
	ada.join("go", &comms.Position{Seq: 3, Epoch: old.Epoch})
	if joined := bea.join("go", &comms.Position{Seq: 2, Epoch: old.Epoch}); !joined.Silent {
		t.Fatalf("got %+v, want a join without a user list", joined)
	}
	if m := bea.message(); m.Seq != 3 {
		t.Fatalf("got %+v, want the missed record 3", m)
	}
	ada.send(comms.SendMessage{Room: "go", ID: "a", Content: "new"})
	for {
		e, err := bea.conn.ReadEvent()
		if err != nil {
			t.Fatal(err)
		}
		if m, is := e.(comms.UserMessage); is && m.Seq == 4 {
			return
		}
		t.Errorf("got %+v", e)
	}
}
