package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// This file adds the machines of the grow scenario, and measures how soon each serves a room.

// grow adds machines one at a time, and waits until the replicas are spread and the rooms are indexed.
func (r *growRun) grow(stores, others int) error {
	if err := retry(r.ctx, func() error { // Five machines would otherwise get five replicas.
		_, err := r.cluster.run(r.ctx, "machine", "replicas", fmt.Sprint(replicas))
		return err
	}); err != nil {
		return err
	}
	for i := replicas; i < stores+others; i++ {
		token := regexp.MustCompile(`pxjoin_\S+`).Find(r.ask("machine", "token"))
		name, flags := "first room of a joining store, s", []string{"--join", string(token)}
		if i >= stores {
			name, flags = "first room without a store, s", append(flags, "--no-store")
		}
		if err := r.startMachine(name, flags...); err != nil {
			return err
		}
	}
	if others > 0 {
		last := len(r.cluster.servers) - 1
		r.cluster.servers[last].stop()
		r.cluster.servers = r.cluster.servers[:last]
		if err := r.startMachine("first room without a store, after a restart, s", "--no-store"); err != nil {
			return err
		}
	}
	if err := retry(r.ctx, func() error { return r.checkSpread(stores) }); err != nil {
		return err
	}
	return awaitIndex(r.ctx, r.user)
}

// ask returns the output of a px command. Its callers check that instead of the exit status.
func (r *growRun) ask(args ...string) []byte {
	out, _ := exec.CommandContext(r.ctx, r.cluster.px, r.cluster.withData(0, args...)...).Output()
	return out
}

// startMachine starts the next machine, and records the time until it has served a room.
func (r *growRun) startMachine(metric string, flags ...string) error {
	i, began := len(r.cluster.servers), time.Now()
	args := append([]string{"up", "--no-client", "--http", "off", "--machine", machineAddr(i)}, flags...)
	group, ctx := errgroup.WithContext(r.ctx)
	group.Go(func() error {
		err := r.awaitRoomOn(ctx, i)
		r.results.add(metric, time.Since(began).Seconds())
		return err
	})
	group.Go(func() error {
		p, err := startServer(r.ctx, r.logTo, r.cluster.px, r.cluster.withData(i, args...)...)
		if err == nil {
			r.cluster.servers = append(r.cluster.servers, p)
		}
		return err
	})
	return group.Wait()
}

// awaitRoomOn returns once the i-th machine has served a page of a room. It locates the public rooms in turn.
func (r *growRun) awaitRoomOn(ctx context.Context, i int) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	list, err := r.user.Rooms(ctx, comms.ListRooms{})
	if err != nil {
		return err
	}
	for n := 0; ctxtime.Sleep(ctx, 10*time.Millisecond) == nil; n++ {
		room := list.Rooms[n%len(list.Rooms)].Name
		if at, err := r.user.Where(ctx, room); err == nil && machineOf(at.Addr) == i {
			_, err := r.user.History(ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 50})
			return err
		}
	}
	return fmt.Errorf("machine %d has served no room: %w", i+1, ctx.Err())
}

// machineOf returns the index of the machine that has an address.
func machineOf(addr string) int {
	at, _ := netip.ParseAddrPort(addr) // Nodes report valid addresses.
	return (int(at.Port()) - machinePort(0)) / (machinePort(1) - machinePort(0))
}

// checkSpread returns nil if all replicas are current, and each store has its share of them.
func (r *growRun) checkSpread(stores int) error {
	var overview machine.Overview
	out := r.ask("machine", "list", "--json")
	err := json.Unmarshal(out, &overview)
	share := overview.Streams * replicas / stores
	isUneven := func(m machine.Status) bool { return m.Store && (m.Replicas < share || m.Replicas > share+1) }
	if overview.Streams == 0 || overview.HealthyStreams < overview.Streams || slices.ContainsFunc(overview.Machines, isUneven) {
		return errors.Join(err, fmt.Errorf("the replicas are not spread: %s", out))
	}
	return nil
}
