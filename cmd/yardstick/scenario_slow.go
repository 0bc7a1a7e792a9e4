package main

import (
	"context"
	"fmt"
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
			for _, t := range alternate[target](b, machinesTarget{"px", b.px, b.logTo}, jetStreamTarget{b.self}) {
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
					f.add(prefix+"rooms moved", float64(s.moves.Load()))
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
			f.add(t.name()+": rooms moved", float64(s.moves.Load()))
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", t.name(), err)
		}
	}
	return nil
}
