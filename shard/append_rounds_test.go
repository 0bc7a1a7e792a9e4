package shard

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestAppendsStartInRounds(t *testing.T) {
	const ms = time.Millisecond
	type timedAppend struct{ arrives, takes, starts time.Duration }
	for name, appends := range map[string][]timedAppend{
		"apart":                    {{0, 2 * ms, 0}, {3 * ms, ms, 3 * ms}},
		"during an append":         {{0, 3 * ms, 0}, {ms, ms, 3 * ms}, {2 * ms, ms, 3 * ms}},
		"after a round's slowest":  {{0, 2 * ms, 0}, {ms, ms, 2 * ms}, {ms, 4 * ms, 2 * ms}, {4 * ms, ms, 6 * ms}},
		"a stall delays only once": {{0, time.Minute, 0}, {ms, ms, ms + maxRoundWait}, {time.Second, ms, time.Second}},
		"a late end ends no other round": {
			{0, maxRoundWait + 3*ms, 0}, {ms, 5 * ms, maxRoundWait + ms}, {maxRoundWait + 2*ms, ms, maxRoundWait + 6*ms},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var rounds appendRounds
			var wg sync.WaitGroup
			began := time.Now()
			for i, a := range appends {
				wg.Go(func() {
					time.Sleep(a.arrives)
					defer rounds.leave(rounds.join())
					if got := time.Since(began); got != a.starts {
						t.Errorf("%s: append %d started at %s, want %s", name, i, got, a.starts)
					}
					time.Sleep(a.takes)
				})
			}
			wg.Wait()
		})
	}
}

func TestOnlyBusyPartitionsWaitForARound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct {
			isRemote        bool
			sinceLast, want time.Duration
		}{{true, time.Millisecond, maxRoundWait}, {true, busyPartitionGap, 0}, {false, time.Millisecond, 0}} {
			p := &partition{server: &Server{isStorageRemote: test.isRemote}}
			p.server.rounds.join() // another partition's append, which stalls
			began := time.Now()
			p.commits.waiting, p.commits.endedAt = []*openRoom{nil}, began.Add(-test.sinceLast).UnixNano()
			p.awaitRound()
			if got := time.Since(began); got != test.want {
				t.Errorf("%+v: waited %s", test, got)
			}
		}
	})
}
