package systemtest

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testlevel"
)

// keepBusy sends 40 messages a second to each room until stop is called.
func keepBusy(t *testing.T, router string, rooms []string) (stop func()) {
	t.Helper()
	s, err := client.Connect(t.Context(), client.Options{Routers: []string{router}, EventBuffer: -1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for _, room := range rooms {
		wg.Go(func() {
			err := s.Join(ctx, room, nil)
			for err == nil && ctxtime.Sleep(ctx, 25*time.Millisecond) == nil {
				_, err = s.Post(room, "busy")
			}
			if ctx.Err() == nil {
				t.Errorf("#%s: %v", room, err)
			}
		})
	}
	return sync.OnceFunc(func() {
		cancel()
		wg.Wait()
		s.Close()
	})
}

func TestLongRebalanceMovesBusyRooms(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	startShard(t, dir, "s2")
	router := startRouter(t, dir)
	see := func(code int, want, line string) string {
		t.Helper()
		return awaitOutput(t, home, code, want, append(strings.Fields(line), "--router", router.addr("client"), "--data", dir)...)
	}
	roomsOfS1 := func(router *process) []string { return awaitPlacement(t, router, "s1", "s2")[0].Rooms }
	ring := roomsOfS1(router)
	see(0, "too few messages", "rebalance --window 1s")
	see(0, "pinned to s1", "room "+ring[0]+" move s1")
	stop := keepBusy(t, router.addr("client"), ring[:4])
	defer stop()
	see(0, "100%", "top --once --window 1s")
	see(0, "Dry run", "rebalance --window 1s --dry-run")
	if got := roomsOfS1(router); !slices.Equal(got, ring) {
		t.Errorf("after a dry run, s1 has %v, want %v", got, ring)
	}
	await(t, "an exception", func() bool { // On a busy machine, a run may stop after any move.
		see(0, `"shards"`, "rebalance --window 1s --json")
		return strings.Contains(see(0, "", "status"), "is rebalanced to s2")
	})
	stop()
	balanced := roomsOfS1(router)
	if len(balanced) >= len(ring) || balanced[0] != ring[0] {
		t.Errorf("s1 has %v, want fewer than %v, including the first", balanced, ring)
	}
	see(0, "to shard s2 to balance the load", "audit")
	see(0, "; moving #", "audit")
	see(0, "is on", "rebalance auto on --window 5s")
	see(0, "waiting: there is too little load", "status")
	see(0, "Waiting: there is too little load", "top --once")
	awaitMetric(t, router, `px_partition_placed\{name="s2",.*reason="load"\} 1`)
	awaitMetric(t, router, `px_auto_rebalance 1`)

	see(exitUsage, "dry-run", "rebalance reset --dry-run")
	see(0, "dropped", "rebalance reset")
	await(t, "the rooms of the hash ring", func() bool { return slices.Equal(roomsOfS1(router), ring) })
	see(0, "is pinned to s1", "status")
}
