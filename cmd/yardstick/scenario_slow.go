package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/cmd/internal/load/stress"
)

// These scenarios show whether px degrades or collapses when its servers have too little CPU time.

// throttle lets processes run for a percentage of every 100 ms, until stop is called.
func throttle(ctx context.Context, percent int, pids []int) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	run := time.Duration(percent) * time.Millisecond
	running.Go(func() { child.Throttle(ctx, run, 100*time.Millisecond-run, pids...) })
	return func() {
		cancel()
		running.Wait()
	}
}

// measureSlowMachines offers 100 messages a second in 100 rooms, while one or all of three servers are throttled.
func measureSlowMachines(b *bench, f *metrics) error {
	for _, slowed := range []int{1, replicas} {
		for _, percent := range b.IntSlice("percent") {
			for _, t := range alternate[target](b, machinesTarget{"px", b.px, b.logTo}, jetStreamTarget{b.self, 1}) {
				prefix := fmt.Sprintf("%d of %d at %d%%, %s: ", slowed, replicas, percent, t.name())
				err := b.withSenders(t, 100, 100, func(ctx context.Context, r runningTarget, s *senders) error {
					pids := r.pids[:slowed]
					if plain, ok := r.dialect.(*jetStream); ok && slowed == 1 { // Each of px's machines leads streams too.
						pids = []int{r.pids[plain.leader]}
					}
					stop := throttle(ctx, percent, pids)
					_, stored := s.offer(ctx, b.Duration("duration"), atRate(100))
					stop()
					longest, err := s.drain(ctx)
					f.add(prefix+"stored/s", stored)
					f.add(prefix+"longest wait, s", longest.Seconds())
					f.add(prefix+"rooms moved", s.countMoves())
					return err
				})
				if err != nil {
					return fmt.Errorf("%s%w", prefix, err)
				}
			}
		}
	}
	return nil
}

// pauseRepeatedly stops a process for a random time and lets it run for as long, again and again, until ctx ends.
func pauseRepeatedly(ctx context.Context, pid int, shortest, longest time.Duration) {
	for ctx.Err() == nil {
		stretch := shortest + rand.N(max(longest-shortest, 1))
		once, cancel := context.WithTimeout(ctx, 2*stretch)
		child.Throttle(once, time.Hour, stretch, pid)
		cancel()
	}
}

// measurePausedMachine pauses one of three machines half of the time. The other machines must keep their rooms, and take
// over the paused machine's within isolationLimit.
func measurePausedMachine(b *bench, f *metrics) error {
	const isolationLimit = 30 * time.Second
	victim := rand.IntN(replicas)
	return b.withSenders(machinesTarget{"px", b.px, b.logTo}, 30, 100, func(ctx context.Context, r runningTarget, s *senders) error {
		paused, err := shardOfMachine(ctx, r, victim)
		if err != nil {
			return err
		}
		s.offer(ctx, b.Duration("duration"), atRate(30))
		homes, earlier := s.placement()
		began := time.Now()
		pausing, stop := context.WithCancel(ctx)
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { pauseRepeatedly(pausing, r.pids[victim], b.Duration("shortest"), b.Duration("longest")) })
		for _, period := range []string{"in the first 30 s", "in the next 30 s"} {
			s.offer(ctx, isolationLimit, atRate(30))
			longest, err := s.drain(ctx)
			if err != nil {
				return err
			}
			f.add("longest wait "+period+", s", longest.Seconds())
		}
		shards, moves := s.placement()
		var lost, wonBack, kept float64
		var lastDeparture time.Duration
		for _, m := range moves[len(earlier):] {
			switch {
			case homes[m.room] != paused:
				lost++
			case m.to == paused:
				wonBack++
			case m.from == paused:
				lastDeparture = m.at.Sub(began)
			}
		}
		for _, shard := range shards {
			if shard == paused {
				kept++
			}
		}
		f.add("moves of the healthy machines' rooms", lost)
		f.add("moves back to the paused machine", wonBack)
		f.add("time until its last room left, s", lastDeparture.Seconds())
		f.add("rooms that it serves at the end", kept)
		return nil
	})
}

// shardOfMachine returns the name of a simulated machine's shard.
func shardOfMachine(ctx context.Context, r runningTarget, machine int) (string, error) {
	ticket, err := r.dialect.Login(ctx, "yardstick")
	if err != nil {
		return "", err
	}
	report, err := requestStatus(ctx, r.dialect, r.addr, ticket)
	if err != nil {
		return "", err
	}
	for _, m := range report.Members {
		addr, err := netip.ParseAddrPort(m.Client)
		port := int(addr.Port())
		if err == nil && m.Role == "shard" && machinePort(machine) <= port && port < machinePort(machine+1) {
			return m.Name, nil
		}
	}
	return "", fmt.Errorf("machine %d has no shard", machine)
}

// measureOverload offers px multiples of its capacity. The messages are large and the servers throttled, so that a
// generator on the same host can offer that much.
func measureOverload(b *bench, f *metrics) error {
	const rooms, size, percent = 30, 3000, 20
	const window = 50 * rooms // unacknowledged messages while the capacity is measured
	sqlite := b.pxCluster(3, "")
	sqlite.label = "SQLite"
	for _, t := range []target{machinesTarget{"machines", b.px, b.logTo}, sqlite} {
		err := b.withSenders(t, rooms, size, func(ctx context.Context, r runningTarget, s *senders) error {
			defer throttle(ctx, percent, r.pids)()
			_, capacity := s.offer(ctx, b.Duration("duration"), func(int64, time.Duration) bool { return s.backlog() < window })
			f.add(t.name()+": capacity, messages/s", capacity)
			for _, factor := range []float64{2, 10} {
				prefix := fmt.Sprintf("%s at %g times: ", t.name(), factor)
				offered, stored := s.offer(ctx, b.Duration("duration"), atRate(factor*capacity))
				usage, err := stress.UsageOf(r.pids)
				if err != nil {
					return err
				}
				f.add(prefix+"offered / capacity", offered/capacity)
				f.add(prefix+"stored / capacity", stored/capacity)
				f.add(prefix+"MiB of all servers", float64(usage.Memory)/(1<<20))
			}
			ended := time.Now()
			_, err := s.drain(ctx)
			f.add(t.name()+": time to store the backlog, s", time.Since(ended).Seconds())
			f.add(t.name()+": rooms moved", s.countMoves())
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", t.name(), err)
		}
	}
	return nil
}
