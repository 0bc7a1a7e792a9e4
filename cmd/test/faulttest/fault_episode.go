package faulttest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
)

// Episode is one injection of a kind of fault (a Nemesis), from its start until it is healed.
type Episode struct {
	Nemesis Nemesis
	ID      string // unique within the run, such as "7-kill"
	Length  time.Duration
	Rand    *rand.Rand
	Cluster *Cluster
	Load    *Load

	t          testing.TB
	alone      bool // no other fault overlaps with this one
	rebalances bool // the cluster may move partitions by itself

	mu      sync.Mutex
	began   bool
	claimed []*Process
	notes   []string
	timings []timing
}

// timing is a duration that a nemesis has measured.
type timing struct {
	what        string
	took, limit time.Duration
}

// expectsSteadyTable reports whether only this episode's fault could change the partition table.
func (e *Episode) expectsSteadyTable() bool { return e.alone && !e.rebalances }

// RecordStart records in the history that the fault hits targets now. Pauses are measured from this point. Only the
// first call has an effect.
func (e *Episode) RecordStart(targets ...string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.began {
		return
	}
	e.began = true
	e.Load.history.Add(checker.Event{Kind: checker.Fault, Who: e.ID, Code: strings.Join(targets, ",")})
	e.t.Logf("%s: %s", e.ID, strings.Join(targets, ", "))
}

// Note adds a remark to the report.
func (e *Episode) Note(format string, args ...any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.notes = append(e.notes, fmt.Sprintf(format, args...))
}

// RecordTiming adds a duration to the report. Unless episodes overlap, the report checks it against the limit: only at the
// end of the run is it known how busy the machine was.
func (e *Episode) RecordTiming(what string, took, limit time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.timings = append(e.timings, timing{what, took.Round(time.Millisecond), limit})
}

// Claim reserves a process until the episode ends. It returns false if another episode has claimed the process, or if
// no healthy shard would remain.
func (e *Episode) Claim(p *Process) bool {
	if p == nil || !p.Alive() || !e.Cluster.claim(p, 1) {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.claimed = append(e.claimed, p)
	return true
}

// ClaimShard claims a running shard: a random one, the hot room's owner or the newest.
func (e *Episode) ClaimShard() (*Process, error) {
	list := e.Cluster.Live("shard")
	e.Rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	switch e.Rand.IntN(3) {
	case 0:
		if p := e.Cluster.Named(e.Load.Owner(e.Load.HotRoom())); p != nil {
			list = slices.Insert(list, 0, p)
		}
	case 1:
		if all := e.Cluster.Live("shard"); len(all) > 0 {
			list = slices.Insert(list, 0, all[len(all)-1])
		}
	}
	return e.claimFirst(list)
}

// ClaimOwnerOf claims the shard that serves a room.
func (e *Episode) ClaimOwnerOf(room string) (*Process, error) {
	return e.claimFirst([]*Process{e.Cluster.Named(e.Load.Owner(room))})
}

func (e *Episode) claimFirst(list []*Process) (*Process, error) {
	for _, p := range list {
		if e.Claim(p) {
			return p, nil
		}
	}
	return nil, errNoFreeTarget
}

// ErrUnlessOverlapping handles the error of a fault that could not be injected. It returns err unless episodes overlap:
// then another episode may be the cause, and err is only noted in the report.
func (e *Episode) ErrUnlessOverlapping(err error) error {
	if err == nil || e.alone {
		return err
	}
	e.Note("%v", err)
	return nil
}

// errNoFreeTarget ends an episode that finds no unclaimed process. It does not fail the run.
var errNoFreeTarget = fmt.Errorf("all that it could harm is harmed already")

// unclaim releases the processes that this episode has claimed.
func (e *Episode) unclaim() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, p := range e.claimed {
		e.Cluster.unclaim(p)
	}
	e.claimed = nil
}

// end releases the claimed processes and records the end of the fault in the history.
func (e *Episode) end() {
	e.unclaim()
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.began {
		e.Load.history.Add(checker.Event{Kind: checker.Heal, Who: e.ID})
	}
}

// slack returns the margin that a nemesis adds to the time limits that it checks itself, to allow for a busy machine or
// an overlapping episode.
func (e *Episode) slack() time.Duration {
	if e.alone {
		return 500 * time.Millisecond
	}
	return 3 * time.Second
}

// takeoverTimeout bounds the wait for a successor. It is longer when episodes overlap, because NATS may have to elect
// leaders first.
func (e *Episode) takeoverTimeout() time.Duration {
	if e.alone {
		return failThreshold(12 * time.Second)
	}
	return failThreshold(25 * time.Second)
}
