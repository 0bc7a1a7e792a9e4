package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/quorum"
	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/roomlog"
)

// A stream leader that is cut off from its replicas keeps serving reads for about 10 s, although the majority can
// elect a new leader after 4 s. Owner records are therefore trusted only from a leader that has heard from a majority
// within followerTimeout (Raft heartbeats are sent every second). The check is repeated every leaderCheckInterval. A
// shard that reads its owner record from an isolated leader thus stops serving the partition before another shard can
// take it over.
const (
	followerTimeout     = 2500 * time.Millisecond
	leaderCheckInterval = 500 * time.Millisecond
)

// leaderCheck is the state of the checks of one stream's leader.
type leaderCheck struct {
	request  *ctxsync.Shared[struct{}]
	passedAt atomic.Pointer[time.Time] // start of the last check that found a majority; nil if none did
}

func newLeaderCheck() *leaderCheck { return &leaderCheck{request: ctxsync.NewShared[struct{}]()} }

var errNoMajority = errors.New("too few replicas respond")

// checkLeader returns an error unless the leader of a record stream hears from a majority of its replicas.
func (l *Log) checkLeader(ctx context.Context, stream string) error {
	check := l.leaders[stream]
	isFresh := func() bool {
		at := check.passedAt.Load()
		return at != nil && time.Since(*at) < leaderCheckInterval
	}
	if isFresh() {
		return nil
	}
	_, err := check.request.Do(ctx, func() (none struct{}, err error) {
		if isFresh() {
			return none, nil
		}
		start := time.Now()
		info, err := l.fetchInfo(ctx, stream, "", 0)
		if err != nil {
			return none, err
		}
		if !l.trustsLeader(info) {
			return none, errNoMajority
		}
		check.passedAt.Store(&start)
		return none, nil
	})
	return err
}

// awaitLeader repeats checkLeader until it succeeds or ctx is done.
func (l *Log) awaitLeader(ctx context.Context, stream string) error {
	for began := time.Now(); ; {
		err := l.checkLeader(ctx, stream)
		if err == nil {
			return nil
		}
		if ctxtime.Backoff(ctx, began, 50*time.Millisecond) != nil {
			return unreachableError(stream, err)
		}
	}
}

// trustsLeader reports whether the leader that sent info cannot have been replaced yet.
func (l *Log) trustsLeader(info streamInfo) bool {
	if l.embedded.isLocal(info.Cluster.Leader) {
		return info.leaderHasMajority(l.suspensions.maxSilence())
	}
	return info.leaderHasMajority(followerTimeout)
}

// leaderHasMajority reports whether the leader that sent the information has heard from enough followers within
// maxSilence. An unreplicated stream always has a majority, and a stream without a leader never has one.
func (i *streamInfo) leaderHasMajority(maxSilence time.Duration) bool {
	voters, heard := 1, 1
	for _, r := range i.Cluster.Replicas {
		if r.Pending {
			continue
		}
		voters++
		if !r.isSilent(maxSilence) && !r.isUnheard() {
			heard++
		}
	}
	return !i.isLeaderless() && quorum.Voters(voters).IsMajority(heard)
}

// isLeaderless reports whether a follower has sent the information. It then lists all replicas, including itself, and
// its times do not show which of them are running.
func (i *streamInfo) isLeaderless() bool {
	return i.Cluster.Leader == "" && len(i.Cluster.Replicas) > 0
}

func (r replica) isSilent(maxSilence time.Duration) bool { return r.Offline || r.Active >= maxSilence }

// isUnheard reports whether the replica has not responded since the election. NATS then reports no silence at all.
func (r replica) isUnheard() bool { return r.Active == 0 && r.Lag > 0 }

// checkReplicas returns an error unless all replicas of a stream are online and lag by at most maxLag. An offline
// replica that returns after the others have taken a snapshot learns only that a message was deleted, and keeps its
// text on disk permanently.
func (i *streamInfo) checkReplicas(maxLag uint64) error {
	if i.isLeaderless() {
		return fmt.Errorf("%w: erasing text requires all replicas, but the stream has no leader", roomlog.ErrRefused)
	}
	missing := i.offlineReplicas()
	for _, r := range i.Cluster.Replicas {
		if r.Lag > maxLag && !slices.Contains(missing, r.Name) {
			missing = append(missing, r.Name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%w: erasing text requires all replicas, but NATS server %s is offline or has just restarted", roomlog.ErrRefused, strings.Join(missing, ", "))
	}
	if has := 1 + len(i.Cluster.Replicas); has < i.Config.Replicas {
		return fmt.Errorf("%w: erasing text requires all replicas, but only %d of the stream's %d replicas exist", roomlog.ErrRefused, has, i.Config.Replicas)
	}
	return nil
}

// awaitReplicas waits until all replicas of a stream lag by at most maxLag. With 0, they have applied every erasure. A
// replica that has gone offline may miss erasures, so that is an error, and the shard tries again later.
func (l *Log) awaitReplicas(ctx context.Context, stream string, maxLag uint64) error {
	for {
		info, err := l.awaitInfo(ctx, stream, "", 0)
		if err != nil {
			return err
		}
		isAway := info.checkReplicas(math.MaxUint64) != nil // stop waiting if a replica is offline: appends may be blocked meanwhile
		if err = info.checkReplicas(maxLag); err == nil || isAway || ctxtime.Sleep(ctx, replicaPollInterval) != nil {
			return err
		}
	}
}

// offlineReplicas returns the names of the servers that the leader has not heard from recently, or not at all
// since its election.
func (i *streamInfo) offlineReplicas() (names []string) {
	for _, r := range i.Cluster.Replicas {
		if r.isSilent(followerTimeout) || r.isUnheard() {
			names = append(names, r.Name)
		}
	}
	return names
}
