package ownership

import (
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
)

// The functions in this file, together with decide and liveness.Classify, decide who may own a partition. acquire.go
// adds the I/O, the waiting, and where to send a client meanwhile. These functions are pure, so the tests' model of the
// protocol calls them directly.

// mayServe reports whether an owner may respond without rereading its owner record. An owner that was silent may have
// been replaced, which a new heartbeat alone does not reveal.
//
// sinceBeat is how long ago its last successful heartbeat began. unbrokenSince is the start of its current series of
// heartbeats without a gap long enough to look silent. confirmedAt is the start of the last read or write that
// confirmed it as owner. Both are in monotonic nanoseconds.
func mayServe(sinceBeat time.Duration, unbrokenSince, confirmedAt int64) bool {
	return sinceBeat < liveness.FreshnessWindow && confirmedAt >= unbrokenSince
}

// yieldAction is what a shard does when another shard asks for one of its partitions.
type yieldAction int

const (
	yieldNever yieldAction = iota // refuse: this shard's partition table assigns the partition to this shard
	yieldNow                      // release the partition immediately: its rooms have no sessions
	yieldLater                    // announce the move first: the partition's rooms have sessions
)

// decideYield decides what to do with an owned partition that another shard asks for. assignedHere means that this shard's
// table assigns it to this shard. sessions is the number of sessions in its rooms.
func decideYield(assignedHere bool, sessions int) yieldAction {
	switch {
	case assignedHere:
		return yieldNever
	case sessions == 0:
		return yieldNow
	}
	return yieldLater
}

// acceptsOffer reports whether self would accept a partition that its owner offers. Every active shard accepts from a
// draining owner. Otherwise self's table must also assign the partition to self (assignedHere), or it would bounce between
// shards whose tables differ.
func acceptsOffer(self membership.Member, draining, assignedHere bool) bool {
	return self.State == membership.StateActive && !self.Cut && (draining || assignedHere)
}

// shouldRebalance reports whether a shard moves away the partitions that its table assigns to others. A draining shard
// does not, because Drain does that itself. Nor does a shard that is missing from the table only because it cannot
// reach storage: on a full disk, all shards lose storage in turn, and every partition would bounce between them. If the
// shard's storage stays unreachable, other shards consider it gone and take its partitions.
func shouldRebalance(self membership.Member) bool {
	return self.State == membership.StateActive && !self.Cut
}

// shouldReleaseWanted reports whether a shard releases a partition that another shard has requested in the heartbeat
// registry because it cannot ask directly. The requester must be sending heartbeats, because a dead shard's entry stays
// in the registry with its requests. The partition must not be kept (see shouldKeepAfterAcquire), and activeSessions,
// the number of its recently active sessions, must be zero.
func shouldReleaseWanted(requesterAlive, isKept bool, activeSessions int) bool {
	return requesterAlive && !isKept && activeSessions == 0
}

// shouldKeepAfterAcquire reports whether this shard keeps a newly acquired partition for settleTime, even if other shards
// request it in the heartbeat registry.
//
// Two shards that cannot reach each other may each think that a partition is theirs. Each would request it in the registry
// for its next client, and the partition would bounce between them. It is therefore kept if there is a sign of that.
func shouldKeepAfterAcquire(v decisionInputs, wasRequestedInRegistry bool) bool {
	// The previous owner was able to release the partition, although this shard could not ask it, or takes it for dead.
	isFromUnreachable := wasRequestedInRegistry || v.releaserDead
	// This shard has released the partition to another, but a client came here before any went there.
	isTakenBack := v.record.Boot == v.self.Boot && v.record.NextName != v.self.Name
	return v.record.Released && (isFromUnreachable || isTakenBack)
}
