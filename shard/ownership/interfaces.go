package ownership

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"positivity-exchange/membership"
)

// Gossip is the part of the cluster membership that a Manager uses. *membership.Cluster implements it.
type Gossip interface {
	Self() membership.Member
	Table() *membership.Table
	Members() []membership.Member
	// Watch returns a channel with a capacity of one, which is signalled after every change of the nodes or the
	// table.
	Watch() (changed <-chan struct{}, stop func())
	// Alive reports whether this node considers a process alive: gossip knows it, it has not left, it can reach
	// storage, and its client port accepts connections.
	Alive(boot string) bool
	SetState(membership.State)
	SetCut(bool)
}

// Peers sends requests to other shards.
type Peers interface {
	// Yield asks the owner at addr to release a partition. The answer is one of comms.Yield*.
	Yield(ctx context.Context, addr string, partition int) (answer string, err error)
	// Offer asks whether the shard at addr would take partition.
	Offer(ctx context.Context, addr string, partition int, draining bool) (bool, error)
	// HeartbeatGap returns the result of Manager.HeartbeatGap at addr.
	HeartbeatGap(ctx context.Context, addr string) (time.Duration, error)
}

// Rooms is implemented by the server that hosts the rooms of the Manager's partitions. The Manager may call it from any
// goroutine.
type Rooms interface {
	// Announce tells a partition's sessions that it will soon move to another shard.
	Announce(partition int, to membership.Member)
	// Stop pauses a partition, waits for the commit in progress, and returns the state to hand over to the next owner.
	// Later commands wait until Released, Resume or Lost is called.
	Stop(ctx context.Context, partition int) (handover []byte, err error)
	// Resume undoes Stop after a release has failed and the partition is still owned.
	Resume(partition int)
	// Released redirects a partition's sessions to the shard in where, and discards its rooms. If where.Addr is
	// empty, clients must ask a router.
	Released(partition int, epoch uint64, where Where)
	// Lost is like Released, but for a partition that another shard has taken. Nothing that is not in the log may be
	// acknowledged afterwards.
	Lost(partition int, epoch uint64, where Where)
	// Load returns the number of sessions in a partition's rooms, and how many sessions sent a command within the
	// last second, including those that have since left.
	Load(partition int) (sessions, activeSessions int)
	// AnyOpen reports whether a partition has an open room, that is, one that is in use or was recently.
	AnyOpen(partition int) bool
}

// Where identifies the shard that serves a partition, either from the owner record or as a guess.
type Where struct {
	Name  string // the shard's name, which survives restarts
	Addr  string // client address; empty if unknown
	Epoch uint64 // ownership epoch from the owner record; 0 if the shard is only a guess
}

// RedirectError is returned by Hold when another shard serves, or should serve, the partition.
type RedirectError struct {
	Where Where
}

func (e *RedirectError) Error() string { return "partition is served by " + e.Where.Name }

// ErrNotReady means that no shard currently serves the partition and this one could not acquire it yet. The client
// should retry after about 200 ms.
var ErrNotReady = errors.New("partition is being taken over")

// Holding is this shard's ownership of a partition. It is valid until Rooms.Released or Rooms.Lost is called for its
// epoch.
type Holding struct {
	Partition int
	Epoch     uint64
	Handover  *Handover // state left by the previous owner; nil unless that owner released the partition
	From      string    // name of the previous owner; empty if there was none
	Crashed   bool      // the previous owner did not release the partition, so presence is unknown at first
}

// Handover is opaque state that a partition's previous owner left for the next one. It may be large, so it is kept
// only until Take is called.
type Handover struct{ data atomic.Pointer[[]byte] }

// NewHandover returns a Handover that contains b.
func NewHandover(b []byte) *Handover {
	h := &Handover{}
	h.data.Store(&b)
	return h
}

// Take returns the handover's bytes and drops its reference to them. It returns nil if there are none, or if Take was
// called before.
func (h *Handover) Take() []byte {
	if h == nil {
		return nil
	}
	if b := h.data.Swap(nil); b != nil {
		return *b
	}
	return nil
}
