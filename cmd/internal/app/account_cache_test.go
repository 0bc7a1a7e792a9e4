package app

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// countedLog counts the records that are read from a log.
type countedLog struct {
	roomlog.Log
	records int
}

func (l *countedLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	page, err := l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	l.records += len(page)
	return page, err
}

// TestAccountRecordsAreReadOnce checks that account records are not reread on every start, or by every node of a process. Each
// account change is a permanent record, so a full read keeps getting slower.
func TestAccountRecordsAreReadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, partition := &countedLog{Log: memlog.NewStore().Open()}, membership.Partition(accounts.Room)
		own, err := log.Acquire(t.Context(), partition, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
		if err != nil {
			t.Fatal(err)
		}
		records := []roomlog.Record{{Room: accounts.Room, Kind: roomlog.KindCreated}}
		change := func(count int) {
			for range count {
				n := len(records)
				records = append(records, roomlog.Record{Room: accounts.Room, Seq: uint64(n), Kind: roomlog.KindName, Content: roomlog.SetContent("claims", comms.Fact{Key: "ada", Value: fmt.Sprint("K", n)})})
			}
			if err := log.Append(t.Context(), partition, own.Epoch, records[len(records)-count:]); err != nil {
				t.Fatal(err)
			}
		}
		if err := log.Append(t.Context(), partition, own.Epoch, records); err != nil {
			t.Fatal(err)
		}
		change(5 * snapshotAfter / 2)
		cfg := Config{Data: t.TempDir()}
		var n *accountCache
		start := func() { n = newAccountCache(cfg, log) }
		for i, step := range []struct {
			about  string
			before func()
			most   int // maximum number of records read
		}{
			{"the first start", start, 3 * snapshotAfter},
			{"another member of the process", func() {}, 0},
			{"a second later", func() { time.Sleep(accountsInterval) }, 1},
			{"the next start", func() { change(7); start() }, 10},
			{"another data directory", func() { cfg.Data = t.TempDir(); start() }, 3 * snapshotAfter},
			{"none", func() { cfg.Data = ""; start() }, 3 * snapshotAfter},
		} {
			step.before()
			log.records = 0
			if err := n.refresh(t.Context()); err != nil {
				t.Fatal(err)
			}
			if log.records > step.most {
				t.Errorf("step %d, %s: %d records were read, want %d at most", i+1, step.about, log.records, step.most)
			}
			if own, err := n.Check("ada", fmt.Sprint("K", len(records)-1)); !own || err != nil {
				t.Errorf("step %d, %s: the newest key is ada's: %t, %v", i+1, step.about, own, err)
			}
		}
		cfg.Data = t.TempDir()
		start()
		for _, change := range []comms.Fact{{}, {Key: "ada", Value: "claimed blocked gone"}} { // the second change deletes the account
			if change.Key != "" {
				gone := roomlog.Record{Room: accounts.Room, Seq: uint64(len(records)), Kind: roomlog.KindName, Content: roomlog.SetContent("delete ada", change)}
				if err := log.Append(t.Context(), partition, own.Epoch, []roomlog.Record{gone}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(accountsInterval)
			}
			if err := n.refresh(t.Context()); err != nil {
				t.Fatal(err)
			}
			saved, err := os.ReadFile(filepath.Join(cfg.Data, "names"))
			if hasKey := strings.Contains(string(saved), " K"); err != nil || hasKey != (change.Key == "") {
				t.Errorf("after %+v, the file has %q, %v", change, saved, err)
			}
		}
	})
}
