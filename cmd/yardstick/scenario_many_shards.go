package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/resources/ctxtime"
)

// These scenarios run many shards as real processes, which compete for the host's CPU time. The simulation of large
// clusters cannot show that, because its CPU time is free.

const (
	// chattingRooms each receive one message a second.
	chattingRooms = 24
	// A table is stable once no shard has logged a change of its share for stableAfter.
	stableAfter = 10 * time.Second
	// settleTimeout ends the measurement of a cluster whose table keeps changing.
	settleTimeout = 90 * time.Second
	// shareChange is part of the lines that a shard logs when its share of the table changes.
	shareChange = "over partitions"
)

func shardCountsFlag(defaults ...int) cli.Flag {
	return &cli.IntSliceFlag{Name: "shards", Value: cli.NewIntSlice(defaults...), Usage: "run `N` shards; may be repeated"}
}

// builds returns a target for the px under test, and one for the px in --against if that is set.
func (b *bench) builds(shards int) []pxTarget {
	px := b.pxCluster(shards, "")
	if b.String("against") == "" {
		return []pxTarget{px}
	}
	against := px
	against.label, against.path = "against", b.String("against")
	return alternate(b, px, against)
}

// measureStart starts all shards except the first at once, while users chat.
func measureStart(b *bench, f *metrics) error {
	for _, shards := range b.IntSlice("shards") {
		for _, t := range b.builds(1) {
			prefix := fmt.Sprintf("%d shards, %s: ", shards, t.name())
			err := b.withSenders(t, chattingRooms, 100, func(ctx context.Context, r runningTarget, s *senders) error {
				chatting, stopChatting := context.WithCancel(ctx)
				var chat sync.WaitGroup
				chat.Go(func() { s.offer(chatting, time.Hour, atRate(chattingRooms)) })
				defer chat.Wait()
				defer stopChatting()
				added, err := startAtOnce(ctx, t, r.data, shards)
				defer added.kill()
				if err != nil {
					return err
				}
				took, cpu, err := added.awaitStableTable(ctx, slices.Concat(r.pids, r.others))
				if err != nil {
					return err
				}
				stopChatting()
				longest, err := s.drain(ctx)
				f.add(prefix+"time until the table is stable, s", took.Seconds())
				f.add(prefix+"CPU time until then, s", cpu.Seconds())
				f.add(prefix+"room moves", s.countMoves())
				f.add(prefix+"longest wait, s", longest.Seconds())
				if err != nil || took >= settleTimeout {
					return err
				}
				return awaitAgreedTable(ctx, r.dialect, append(added.addrs(), r.shardAddr, r.addr), shards)
			})
			if err != nil {
				return fmt.Errorf("%s%w", prefix, err)
			}
		}
	}
	return nil
}

// addedShards are shards that were started at once.
type addedShards struct {
	began      time.Time
	processes  []*process
	lastChange atomic.Int64 // time from began to the last change of a share
	reading    sync.WaitGroup
}

// startAtOnce starts the shards from s2 to the given number on a data directory, and waits until all are ready. The caller
// must kill them, even after an error.
func startAtOnce(ctx context.Context, t pxTarget, data string, last int) (*addedShards, error) {
	a := &addedShards{began: time.Now(), processes: make([]*process, last-1)}
	log, logWriter, err := os.Pipe()
	if err != nil {
		return a, err
	}
	defer logWriter.Close()
	a.reading.Go(func() {
		defer log.Close()
		for lines := bufio.NewScanner(io.TeeReader(log, t.logTo)); lines.Scan(); {
			if strings.Contains(lines.Text(), shareChange) {
				a.lastChange.Store(int64(time.Since(a.began)))
			}
		}
	})
	failures := make([]error, len(a.processes))
	var starting sync.WaitGroup
	for i := range a.processes {
		args := []string{"shard", "--name", fmt.Sprint("s", i+2), "--data", data, "--gossip", "127.0.0.1:0"}
		starting.Go(func() { a.processes[i], failures[i] = startServer(ctx, logWriter, t.path, args...) })
	}
	starting.Wait()
	return a, errors.Join(failures...)
}

// awaitStableTable returns the time until the last change of the table, or at least settleTimeout if the changes go on. It
// also returns the CPU time that the shards and the other processes had used by then.
func (a *addedShards) awaitStableTable(ctx context.Context, others []int) (took, cpu time.Duration, err error) {
	pids := others
	for _, p := range a.processes {
		pids = append(pids, p.pid())
	}
	for {
		if last := time.Duration(a.lastChange.Load()); last != took {
			usage, err := stress.UsageOf(pids)
			if err != nil {
				return 0, 0, err
			}
			took, cpu = last, usage.CPU
		}
		if time.Since(a.began) > took+stableAfter || took >= settleTimeout {
			return took, cpu, nil
		}
		if err := ctxtime.Sleep(ctx, 250*time.Millisecond); err != nil {
			return 0, 0, err
		}
	}
}

func (a *addedShards) addrs() (addrs []string) {
	for _, p := range a.processes {
		addrs = append(addrs, p.addr("client"))
	}
	return addrs
}

func (a *addedShards) kill() {
	for _, p := range a.processes {
		if p != nil {
			p.Kill()
		}
	}
	a.reading.Wait()
}

// measureFailover kills the shard of a room, and then freezes the one that has taken over.
func measureFailover(b *bench, f *metrics) error {
	faults := []struct {
		name   string
		signal syscall.Signal
	}{{"killed", syscall.SIGKILL}, {"frozen", syscall.SIGSTOP}}
	for _, shards := range b.IntSlice("shards") {
		for _, t := range b.builds(shards) {
			prefix := fmt.Sprintf("%d shards, %s: ", shards, t.name())
			err := b.withSenders(t, 1, 100, func(ctx context.Context, r runningTarget, s *senders) error {
				for _, fault := range faults {
					s.offer(ctx, b.Duration("duration"), atRate(20))
					if _, err := s.drain(ctx); err != nil {
						return err
					}
					placed, _ := s.placement()
					number, err := strconv.Atoi(strings.TrimPrefix(placed["room0"], "s"))
					if err != nil {
						return err
					}
					victim := r.shards[number-1]
					victim.Signal(fault.signal)
					s.offer(ctx, time.Second, atRate(20))
					longest, err := s.drain(ctx)
					victim.Kill()
					if err != nil {
						return err
					}
					f.add(prefix+"longest wait, "+fault.name+", s", longest.Seconds())
				}
				for _, shard := range r.shards {
					shard.Kill() // Draining one after another would take longer than the measurement.
				}
				return nil
			})
			if err != nil {
				return fmt.Errorf("%s%w", prefix, err)
			}
		}
	}
	return nil
}
