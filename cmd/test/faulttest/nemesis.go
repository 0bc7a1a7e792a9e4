package faulttest

import (
	"context"
	"slices"
	"time"
)

// Nemesis is one kind of fault that a test can inject, such as killing a shard or filling the disk.
type Nemesis struct {
	Name string
	// SkipReason returns the reason why the nemesis cannot run with this cluster, machine or system user, or "" if it
	// can. If SkipReason is nil, the nemesis can always run.
	SkipReason func(c *Cluster) string
	// MinLength and MaxLength bound how long a schedule lets the fault last.
	MinLength, MaxLength time.Duration
	// Limits bounds the pauses of rooms on the affected shards, and OtherRoomLimits those of all other rooms.
	Limits, OtherRoomLimits Limits
	// NoMoves means that no room may move to another shard.
	NoMoves bool
	// Run injects the fault, waits for e.Length and heals the fault before it returns, even if ctx is cancelled
	// early. An error fails the run.
	Run func(ctx context.Context, e *Episode) error
}

// Limits bounds the percentiles of pauses. A zero field means no limit.
type Limits struct{ P50, P99, Max time.Duration }

// These limits on room pauses are shared by several kinds of faults.
var (
	plannedLimits   = Limits{20 * time.Millisecond, 100 * time.Millisecond, 500 * time.Millisecond}
	crashLimits     = Limits{200 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second}
	silenceLimits   = Limits{2 * time.Second, 3 * time.Second, 5 * time.Second}
	frozenLimits    = Limits{2500 * time.Millisecond, 3500 * time.Millisecond, 5500 * time.Millisecond} // for a shard that is frozen inside a storage transaction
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
		routerAndNATSNemeses(),
		suspendNemeses(),
		netNemeses(),
		storageCutNemeses(),
		slowNemeses(),
		diskNemeses(),
		appendNemeses(),
		secretNemeses(),
	)
}
