package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/resources/ctxtime"
)

const (
	skewedRooms   = 200
	skewedReaders = 10
	// indexWait lets shards build the search index of partitions that they have just opened.
	indexWait = 6 * time.Second
)

func scaleRateFlag() cli.Flag {
	return &cli.Float64Flag{Name: "rate", Value: 500, Usage: "send `N` messages per second in total"}
}

// measureScaling reports the busiest shard's CPU time, less idle. Each repetition has other room names.
func measureScaling(b *bench, f *metrics) error {
	var single float64
	for _, shards := range []int{1, 2, 4, 8} {
		err := withSkewedLoad(b, shards, skewedReaders, func(c *skewedCluster) error {
			ring, err := c.cores()
			if err != nil {
				return err
			}
			if shards == 1 {
				single = ring[0]
				f.add("1 shard, cores", single)
				return nil
			}
			moves, err := c.rebalance()
			if err != nil {
				return err
			}
			balanced, err := c.cores()
			if err != nil {
				return err
			}
			total := 0.0
			for _, cores := range balanced {
				total += cores
			}
			f.add(fmt.Sprintf("busiest of %d shards / 1 shard, hash ring", shards), slices.Max(ring)/single)
			f.add(fmt.Sprintf("busiest of %d shards / 1 shard, rebalanced", shards), slices.Max(balanced)/single)
			f.add(fmt.Sprintf("all %d shards / 1 shard, rebalanced", shards), total/single)
			f.add(fmt.Sprintf("moves on %d shards", shards), float64(moves))
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// measureWeights derives the constants of balance.Cost from the same traffic with one reader and with many.
func measureWeights(b *bench, f *metrics) error {
	const many = 30
	micros := map[int]float64{} // CPU time per message, by number of readers
	for _, readers := range alternate(b, 1, many) {
		err := withSkewedLoad(b, 1, readers, func(c *skewedCluster) error {
			cores, err := c.cores()
			if err == nil {
				micros[readers] = 1e6 * cores[0] / b.Float64("rate")
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	delivery := (micros[many] - micros[1]) / (many - 1)
	f.add("CPU us per stored message", micros[1]-delivery)
	f.add("CPU us per delivery", delivery)
	return nil
}

// skewedCluster is a cluster whose n-th room receives 1/n of the first room's messages (Zipf's law).
type skewedCluster struct {
	runningTarget
	bench    *bench
	ctx      context.Context // cancelled if a message cannot be sent
	rooms    []string
	sessions []*client.Session // each is in all rooms
	idle     []float64         // each shard's CPU use without messages, in cores
}

// withSkewedLoad starts a cluster, and calls measure while it is under load.
func withSkewedLoad(b *bench, shards, readers int, measure func(*skewedCluster) error) error {
	ctx, cancel := context.WithCancelCause(b.Context.Context)
	defer cancel(nil)
	target, err := b.pxCluster(shards, "").start(ctx)
	if err != nil {
		return err
	}
	defer target.stop()
	c := &skewedCluster{runningTarget: target, bench: b, ctx: ctx, idle: make([]float64, shards)}
	for i := range skewedRooms {
		c.rooms = append(c.rooms, fmt.Sprintf("seed%d-%d", b.turn, i))
	}
	if err := c.dialect.Prepare(ctx, c.rooms); err != nil {
		return err
	}
	for range readers {
		s, err := client.Connect(ctx, client.Options{Routers: []string{c.addr}, EventBuffer: -1})
		if err != nil {
			return err
		}
		defer s.Close()
		c.sessions = append(c.sessions, s)
		for _, room := range c.rooms {
			if err := s.Join(ctx, room, nil); err != nil {
				return err
			}
		}
	}
	if err := ctxtime.Sleep(ctx, indexWait); err != nil {
		return err
	}
	if c.idle, err = c.cores(); err != nil {
		return err
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel(nil)
	wg.Go(func() { cancel(c.send()) })
	if ctxtime.Sleep(ctx, time.Second) != nil {
		return context.Cause(ctx)
	}
	return measure(c)
}

// send posts messages at a fixed rate until c.ctx ends. It chooses rooms by the golden ratio instead of randomly, so
// that every short measurement has the same distribution.
func (c *skewedCluster) send() error {
	var cumulative []float64
	total := 0.0
	for i := range c.rooms {
		total += 1 / float64(i+1)
		cumulative = append(cumulative, total)
	}
	start, interval := time.Now(), time.Duration(float64(time.Second)/c.bench.Float64("rate"))
	for n := 0; ctxtime.Sleep(c.ctx, time.Until(start.Add(time.Duration(n)*interval))) == nil; n++ {
		room, _ := slices.BinarySearch(cumulative, total*math.Mod(float64(n)*math.Phi, 1))
		if _, err := c.sessions[n%len(c.sessions)].Post(c.rooms[room], "a message of about the usual length in a chat"); err != nil {
			return err
		}
	}
	return nil
}

// cores measures each shard's CPU use for --duration, and subtracts c.idle.
func (c *skewedCluster) cores() ([]float64, error) {
	var before []stress.Usage
	start := time.Now()
	for _, pid := range c.pids {
		usage, err := stress.UsageOf([]int{pid})
		if err != nil {
			return nil, err
		}
		before = append(before, usage)
	}
	if ctxtime.Sleep(c.ctx, c.bench.Duration("duration")) != nil {
		return nil, context.Cause(c.ctx)
	}
	var cores []float64
	for i, pid := range c.pids {
		usage, err := stress.UsageOf([]int{pid})
		if err != nil {
			return nil, err
		}
		cores = append(cores, (usage.CPU-before[i].CPU).Seconds()/time.Since(start).Seconds()-c.idle[i])
	}
	return cores, nil
}

// rebalance runs px rebalance, and returns the number of moves.
func (c *skewedCluster) rebalance() (int, error) {
	cmd := exec.CommandContext(c.ctx, c.bench.px, "rebalance", "--json", "--window", "2s", "--router", c.addr, "--data", c.data)
	cmd.Env = append(cmd.Environ(), "XDG_STATE_HOME="+c.bench.dir)
	cmd.Stderr = c.bench.logTo
	out, err := cmd.Output()
	if err != nil {
		return 0, fmt.Errorf("px rebalance: %w; --log shows why", err)
	}
	var report struct{ Moved int }
	if err := json.Unmarshal(out, &report); err != nil {
		return 0, err
	}
	return report.Moved, ctxtime.Sleep(c.ctx, indexWait)
}
