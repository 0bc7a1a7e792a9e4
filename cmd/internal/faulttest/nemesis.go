package faulttest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/checker"
)

// Nemesis is one kind of fault.
type Nemesis struct {
	Name string
	// Needs returns the reason why the nemesis cannot run with this cluster, machine or system user, or "" if it can.
	// If Needs is nil, the nemesis can always run.
	Needs func(c *Cluster) string
	// Least and Most bound the episode length that a schedule picks.
	Least, Most time.Duration
	// Limits bounds the pauses of rooms on the affected shards, and Others those of all other rooms.
	Limits, Others Limits
	// Still means that no room may move to another shard.
	Still bool
	// Run injects the fault, waits for e.Length and heals the fault before it returns, even if ctx is cancelled
	// early. An error fails the run.
	Run func(ctx context.Context, e *Episode) error
}

// Limits bounds the percentiles of pauses. A zero field means no limit.
type Limits struct{ P50, P99, Max time.Duration }

// Limits that several nemeses share.
var (
	plannedLimits   = Limits{20 * time.Millisecond, 100 * time.Millisecond, 500 * time.Millisecond}
	crashLimits     = Limits{200 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second}
	silenceLimits   = Limits{2 * time.Second, 3 * time.Second, 5 * time.Second}
	frozenLimits    = Limits{2500 * time.Millisecond, 3500 * time.Millisecond, 5500 * time.Millisecond} // inside a transaction
	bystanderLimits = Limits{Max: 500 * time.Millisecond}
)

// Nemeses returns all nemeses.
func Nemeses() []Nemesis {
	return slices.Concat(
		moveNemeses(),
		killNemeses(),
		freezeNemeses(),
		restartNemeses(),
		releaseNemeses(),
		handOverNemeses(),
		serverNemeses(),
		suspendNemeses(),
		netNemeses(),
		logNemeses(),
		slowNemeses(),
		diskNemeses(),
		appendNemeses(),
		secretNemeses(),
	)
}

// Episode is one execution of a nemesis.
type Episode struct {
	Nemesis Nemesis
	ID      string // unique within the run, such as "7-kill"
	Length  time.Duration
	Rand    *rand.Rand
	Cluster *Cluster
	Load    *Load

	t     testing.TB
	alone bool // no other episode overlaps with it

	mu      sync.Mutex
	began   bool
	claimed []*Process
	notes   []string
}

// Began records in the history that the fault hits targets now. Pauses are measured from this point. Only the first
// call has an effect.
func (e *Episode) Began(targets ...string) {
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

// Shard claims a running shard: a random one, the hot room's owner or the newest.
func (e *Episode) Shard() (*Process, error) {
	list := e.Cluster.Live("shard")
	e.Rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	switch e.Rand.IntN(3) {
	case 0:
		if p := e.Cluster.Named(e.Load.Owner(e.Load.Hot())); p != nil {
			list = slices.Insert(list, 0, p)
		}
	case 1:
		if all := e.Cluster.Live("shard"); len(all) > 0 {
			list = slices.Insert(list, 0, all[len(all)-1])
		}
	}
	return e.claimFirst(list)
}

// OwnerOf claims the shard that serves a room.
func (e *Episode) OwnerOf(room string) (*Process, error) {
	return e.claimFirst([]*Process{e.Cluster.Named(e.Load.Owner(room))})
}

func (e *Episode) claimFirst(list []*Process) (*Process, error) {
	for _, p := range list {
		if e.Claim(p) {
			return p, nil
		}
	}
	return nil, errBusy
}

// Missed handles the error of a fault that could not be injected. It returns err unless episodes overlap: then
// another episode may be the cause, and err is only noted in the report.
func (e *Episode) Missed(err error) error {
	if err == nil || e.alone {
		return err
	}
	e.Note("%v", err)
	return nil
}

// errBusy ends an episode that finds no unclaimed process. It does not fail the run.
var errBusy = fmt.Errorf("all that it could harm is harmed already")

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
