package roomlog_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestVersion4RequiresSupportOnAllLiveNodes(t *testing.T) {
	for name, c := range map[string]struct {
		stored, node int // versions of the log and of the node
		beating      bool
		want         int  // version of the log afterwards
		evicted      bool // the node's next heartbeat makes it exit
	}{
		"a new cluster":              {stored: 2, node: 4, beating: true, want: 4},
		"truncated rooms":            {stored: 3, node: 4, want: 4},
		"already upgraded":           {stored: 4, node: 4, want: 4},
		"a live older node":          {stored: 3, node: 3, beating: true, want: 3},
		"a frozen older node":        {stored: 3, node: 3, want: 4, evicted: true},
		"a log of the first release": {stored: 1, node: 4, want: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			log, ctx := memlog.NewStore().Open(), t.Context()
			if err := errors.Join(log.SetVersion(ctx, c.stored), log.Register(ctx, roomlog.Process{Name: "s1", Boot: "1", Version: c.node})); err != nil {
				t.Fatal(err)
			}
			if c.beating {
				defer time.AfterFunc(time.Second, func() {
					if _, err := log.Beat(ctx, "1", nil); err != nil {
						t.Error(err)
					}
				}).Stop()
			}
			err := roomlog.RequireVersion(ctx, log, roomlog.Version4)
			got, versionErr := log.Version(ctx)
			if errors.Is(err, roomlog.ErrRefused) != (c.want < 4) || versionErr != nil || got != c.want {
				t.Errorf("%s: %v; the log has version %d, %v; want %d", name, err, got, versionErr, c.want)
			}
			if _, err := log.Beat(ctx, "1", nil); errors.Is(err, roomlog.ErrNameTaken) != c.evicted {
				t.Errorf("%s: the node's next heartbeat returns %v", name, err)
			}
		})
	}
}

func TestAllowCutsDoesNotUndoVersion4(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, ctx := memlog.NewStore().Open(), t.Context()
		if err := log.Register(ctx, roomlog.Process{Name: "s1", Boot: "1", Version: roomlog.Version4}); err != nil {
			t.Fatal(err)
		}
		allowed := make(chan error)
		go func() { allowed <- roomlog.AllowCuts(ctx, log, "go") }()
		synctest.Wait() // AllowCuts now waits for the node's heartbeat
		err := errors.Join(roomlog.RequireVersion(ctx, log, roomlog.Version4), <-allowed)
		if got, versionErr := log.Version(ctx); err != nil || versionErr != nil || got != roomlog.Version4 {
			t.Errorf("%v; the log has version %d, %v; want 4", err, got, versionErr)
		}
	})
}

func TestVersion6WaitsForOlderShardsThatMayResume(t *testing.T) {
	for name, c := range map[string]struct {
		role       string
		node, want int // versions of the silent node, and of the log afterwards
	}{
		"an older shard":  {"shard", 5, 5},
		"an older router": {"router", 5, 6},
		"a current shard": {"shard", 6, 6},
	} {
		synctest.Test(t, func(t *testing.T) {
			log, ctx := memlog.NewStore().Open(), t.Context()
			node := roomlog.Process{Name: "n", Boot: "1", Role: c.role, Version: c.node}
			if err := errors.Join(log.SetVersion(ctx, roomlog.Version5), log.Register(ctx, node)); err != nil {
				t.Fatal(err)
			}
			err := roomlog.RequireVersion(ctx, log, roomlog.Version6)
			if got, _ := log.Version(ctx); got != c.want || errors.Is(err, roomlog.ErrRefused) != (c.want == 5) {
				t.Errorf("%s: got version %d, %v; want %d", name, got, err, c.want)
			}
		})
	}
}
