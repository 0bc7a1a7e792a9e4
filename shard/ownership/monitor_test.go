package ownership

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// counted is a log that counts how often the roll is read.
type counted struct {
	roomlog.Log
	reads int
}

func (l *counted) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	l.reads++
	return l.Log.Entries(ctx)
}

// TestGoneDoesNotReadTheRollForALivingBoot: a router asks several times a second whether a
// shard is gone that it has sent a client to and that the table does not name any more.
func TestGoneDoesNotReadTheRollForALivingBoot(t *testing.T) {
	log := &counted{Log: memlog.NewStore().Open()}
	c := NewMonitor(log, roomlog.Process{Name: "r1", Boot: "1"}, MonitorOptions{Alive: func(boot string) bool { return boot == "2" }})
	if c.Gone("2") || log.reads != 0 {
		t.Errorf("one that gossip has alive: the roll was read %d times", log.reads)
	}
	if !c.Gone("3") || log.reads != 1 {
		t.Errorf("one that is nowhere: the roll was read %d times", log.reads)
	}
}

// TestShardThatHasLeftIsNotMissed, although its process ends before the roll is read again.
func TestShardThatHasLeftIsNotMissed(t *testing.T) {
	ended := roomlog.ThisProcess()
	ended.PID = 1<<22 + 1 // above the highest that Linux gives
	if known, gone := roomlog.ProcessGone(ended); !known || !gone {
		t.Skip("this system does not tell which processes have ended")
	}
	synctest.Test(t, func(t *testing.T) {
		store := memlog.NewStore()
		for _, name := range []string{"drained", "killed"} {
			shard := NewMonitor(store.Open(), roomlog.Process{Name: name, Boot: name, Role: roleShard, OS: ended}, MonitorOptions{})
			if err := shard.Register(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		router := NewMonitor(store.Open(), roomlog.Process{Name: "r1", Boot: "1"}, MonitorOptions{})
		router.readRegistry(t.Context()) //nolint:errcheck // it is in memory
		if err := store.Open().Deregister(t.Context(), "drained"); err != nil {
			t.Fatal(err)
		}
		if missed := router.SilentShards(); slices.Contains(missed, "drained") {
			t.Errorf("at once %v are missed", missed)
		}
		time.Sleep(silenceTimeout)
		router.readRegistry(t.Context()) //nolint:errcheck // the same
		if missed := router.SilentShards(); !slices.Equal(missed, []string{"killed"}) {
			t.Errorf("later %v are missed", missed)
		}
	})
}
