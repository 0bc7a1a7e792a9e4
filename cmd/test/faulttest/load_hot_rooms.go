package faulttest

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/load/simuser"
)

const (
	heatInterval    = 8 * time.Millisecond // between the additional messages
	heatPeriod      = 15 * time.Second     // after which other rooms become busy
	heatedRoomCount = 6
	automaticMove   = `reason="automatic: ` // in the log of the shard that decides
)

// startRebalancing turns on automatic rebalancing with the shortest window, and gives it work until the writers stop.
func (r *run) startRebalancing(ctx context.Context) (err error) {
	args := []string{"rebalance", "auto", "on", "--window", "5s"}
	if r.plan.Cluster.Machines > 0 {
		_, err = r.cluster.OnAnyMachine(ctx, args...)
	} else {
		err = r.cluster.command(ctx, args[0], r.cluster.operatorFlags(), args[1:]...)
	}
	if err != nil {
		return err
	}
	l := r.load
	rooms := l.Rooms()[1 : 1+l.opts.Rooms] // the ordinary rooms
	heater, rng := l.newUser("heater"), l.rng()
	l.senders = append(l.senders, heater)
	if err := heater.Enter(ctx, rooms...); err != nil {
		return err
	}
	l.writers.Go(func() {
		for l.writeCtx.Err() == nil {
			l.heatOneShard(heater, rooms, rng)
		}
	})
	return nil
}

// heatOneShard posts to some of the rooms that a random shard serves now, for heatPeriod.
func (l *Load) heatOneShard(heater *simuser.Person, rooms []string, rng *rand.Rand) {
	rooms = slices.Clone(rooms)
	rng.Shuffle(len(rooms), func(i, j int) { rooms[i], rooms[j] = rooms[j], rooms[i] })
	hot := []string{rooms[0]}
	for _, room := range rooms[1:] {
		if len(hot) < heatedRoomCount && l.Owner(room) == l.Owner(hot[0]) {
			hot = append(hot, room)
		}
	}
	end := time.Now().Add(heatPeriod)
	for n := 0; time.Now().Before(end) && simuser.Pause(l.writeCtx, heatInterval); n++ {
		if heater.Unanswered() < 100 { // A backlog from an outage would lengthen the other users' pauses.
			heater.Post(hot[n%len(hot)], "heat", 0)
		}
	}
}

// awaitRebalancing waits for the next automatic move, so that the following fault interrupts a round of moves.
func (r *run) awaitRebalancing(ctx context.Context) {
	before := r.cluster.countLogged(automaticMove)
	for deadline := time.Now().Add(12 * heatPeriod); time.Now().Before(deadline); sleep(ctx, 200*time.Millisecond) {
		if moves := r.cluster.countLogged(automaticMove); moves > before {
			r.t.Logf("%d automatic moves so far", moves)
			return
		}
	}
	r.t.Error("automatic rebalancing did not resume after the fault")
}
