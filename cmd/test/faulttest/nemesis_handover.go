package faulttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// handOverNemeses interrupt a handover between two live shards at each of its storage steps, by killing or freezing
// the shard that performs the step.
func handOverNemeses() (list []Nemesis) {
	for _, step := range []string{"acquire.inTx", "acquire.afterCommit", "release.inTx", "release.afterCommit"} {
		list = append(list,
			Nemesis{Name: "kill-" + step, SkipReason: needsStep(step), MinLength: time.Second, MaxLength: 3 * time.Second, Limits: crashLimits, OtherRoomLimits: Limits{Max: crashLimits.Max}, Run: interruptHandOver(step, true)},
			Nemesis{Name: "freeze-" + step, SkipReason: needsStep(step), MinLength: time.Second, MaxLength: 3 * time.Second, Limits: frozenLimits, OtherRoomLimits: Limits{Max: frozenLimits.Max}, Run: interruptHandOver(step, false)},
		)
	}
	return list
}

func needsStep(step string) func(*Cluster) string {
	return func(c *Cluster) string {
		if strings.HasSuffix(step, ".inTx") && c.NATS() != nil {
			return "its room log has no transactions"
		}
		return ""
	}
}

// handOver is a transfer of rooms from a live shard (the giver) to a joining one (the taker).
type handOver struct {
	*Episode
	giver, taker *Process
	admitted     chan error // receives nil once the joining shard is ready, or its startup error
}

// interruptHandOver starts a new shard that is assigned the hot room, among others, and freezes or kills whichever of
// the two shards performs step. The new shard leaves at the end.
func interruptHandOver(step string, kill bool) func(context.Context, *Episode) error {
	return func(ctx context.Context, e *Episode) error {
		h := handOver{Episode: e, admitted: make(chan error, 1)}
		takes := strings.HasPrefix(step, "acquire")
		if err := h.start("roomlog."+step, takes); err != nil {
			return err
		}
		victim := h.giver
		if takes {
			victim = h.taker
		}
		victim.MayEnd() // The shard that takes over kills the victim if the victim holds a file lock.
		forced := e.Cluster.countLogged(killedLockHolder)
		hit := waitFor(ctx, startTimeout, fmt.Sprintf("%s at %s", victim.Name, step), func() bool { return victim.State() == 'T' || !victim.Alive() })
		e.RecordStart(victim.Name)
		injected := time.Now()
		var again error
		if kill {
			again = h.killAndRestart(victim)
		}
		free := waitFor(ctx, e.takeoverTimeout(), "room that is writable again", func() bool { return len(e.Load.notWritable(injected)) == 0 })
		var wrong error
		if !kill && strings.HasSuffix(step, ".inTx") {
			// A successor kills the frozen shard only when it needs the partition whose file that shard has locked.
			// That partition may have no regular traffic, so join every room.
			if wrong = e.Load.joinAllRooms(ctx, e.takeoverTimeout()); wrong == nil {
				wrong = waitFor(ctx, e.takeoverTimeout(), "end of "+victim.Name+", which holds a file's lock", func() bool { return !victim.Alive() })
			}
		}
		sleep(ctx, e.Length)
		victim.Thaw()
		if err := <-h.admitted; err != nil && !takes {
			again = errors.Join(again, err)
		}
		if n := e.Cluster.countLogged(killedLockHolder) - forced; kill && n > 0 {
			wrong = fmt.Errorf("%d processes were ended by force, though the one that held a lock was killed", n)
		}
		return errors.Join(e.ErrUnlessOverlapping(hit), free, e.ErrUnlessOverlapping(wrong), again, h.end())
	}
}

// start starts the joining shard (the taker). The failpoint is armed on the taker if takes is set, and otherwise on the
// shard that gives up the rooms.
func (h *handOver) start(failpoint string, takes bool) (err error) {
	hot := h.Load.HotRoom()
	if h.giver, err = h.ClaimOwnerOf(hot); err != nil {
		return err
	}
	armed := ""
	if takes {
		armed = failpoint
	} else if err = h.giver.arm(failpoint); err != nil {
		return err
	}
	if h.taker, err = h.Cluster.spawn("shard", h.Cluster.shardNameThatWouldOwn(hot), armed); err != nil {
		return err
	}
	go func(p *Process) { h.admitted <- h.Cluster.awaitReadyAndAdd(p) }(h.taker)
	return nil
}

// killAndRestart kills the victim and restarts it under the same name before its heartbeat can time out.
func (h *handOver) killAndRestart(victim *Process) error {
	victim.Kill()
	again, err := h.Cluster.StartShard(victim.Name)
	if victim == h.taker {
		h.taker = again
	} else {
		h.giver = again
	}
	return err
}

// end restarts the shard that gave up the rooms if it has exited, and shuts the joining shard down.
func (h *handOver) end() error {
	if !h.giver.Alive() {
		if _, err := h.Cluster.StartShard(h.giver.Name); err != nil {
			return err
		}
	}
	if !h.Claim(h.taker) {
		return nil // The joining shard has exited, or another fault has reserved it.
	}
	return h.taker.Terminate(drainTimeout)
}

// shardNameThatWouldOwn returns a name under which a new shard would be assigned room.
func (c *Cluster) shardNameThatWouldOwn(room string) string {
	var shards []membership.Member
	for _, p := range c.Live("shard") {
		shards = append(shards, membership.Member{Name: p.Name})
	}
	return c.freeName(func(name string) bool {
		owner, _ := membership.NewTable(append(slices.Clone(shards), membership.Member{Name: name})).Owner(membership.Partition(room))
		return owner.Name == name
	})
}

// joinAllRooms joins every room, so that the shards must acquire every partition that has a room.
func (l *Load) joinAllRooms(ctx context.Context, timeout time.Duration) error {
	s, err := l.connect(ctx, "visitor")
	if err != nil {
		return err
	}
	defer s.Close()
	discardEvents(s)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	rooms := l.allRooms()
	errs := make([]error, len(rooms))
	var wg sync.WaitGroup
	for i, room := range rooms {
		wg.Go(func() {
			err := s.Join(ctx, room, nil)
			if refused, ok := errors.AsType[*client.RefusedError](err); err != nil && !(ok && refused.Code == comms.CodeNoRoom) { // The room may not exist yet, if a writer is about to create it.
				errs[i] = fmt.Errorf("enter #%s: %w", room, err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// killedLockHolder is what a shard logs when it kills a frozen process that holds a file lock.
const killedLockHolder = "killing a stopped process"
