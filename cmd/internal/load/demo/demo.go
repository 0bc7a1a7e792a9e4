package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"positivity-exchange/membership"
)

// Options configures a Demo. With the zero value, it listens only on localhost.
type Options struct {
	Listen   string            // host:port of an extra router that relays all traffic; empty for none
	Public   string            // public host:port of that router; empty means Listen
	SSH      string            // host:port of the SSH gateway; empty for none
	Web      string            // host:port of the web gateway; empty for a free port on localhost
	OnReport func(text string) // optional; receives the host bot's reports about the cluster

	// Only tests set the following fields.
	history       io.Writer     // receives the lines of the simulated users' history
	onOutcome     func(outcome) // receives each outcome before the host bot posts it
	checkInterval time.Duration // 0 means defaultCheckInterval
}

// Demo is a cluster with simulated users and a host bot.
type Demo struct {
	Dir    string // temporary directory, in which the caller may keep files, too
	Data   string // the cluster's data directory, which holds its secret
	Router string // address of the router for local clients
	Public string // address for remote clients; empty if there is none
	SSH    string // address of the SSH gateway; empty if there is none
	Web    string // URL of the web client

	host host
}

// Start starts a cluster from the px binary at program. It returns once the simulated users have joined their rooms and
// the host bot has posted its greeting. The caller must close the Demo.
func Start(ctx context.Context, program string, opts Options) (*Demo, error) {
	if opts.OnReport == nil {
		opts.OnReport = func(string) {}
	}
	if opts.onOutcome == nil {
		opts.onOutcome = func(outcome) {}
	}
	dir, err := newWorkDir()
	if err != nil {
		return nil, err
	}
	c := &cluster{program: program, workDir: dir, shards: map[string]*shard{}}
	d := &Demo{Dir: dir.dir, Data: c.data(), host: host{cluster: c, opts: opts, queue: make(chan command, maxQueued)}}
	if err := d.start(ctx); err != nil {
		return nil, errors.Join(cmp.Or(ctx.Err(), err), d.Close())
	}
	return d, nil
}

func (d *Demo) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*stepTimeout)
	defer cancel()
	h := &d.host
	rooms, err := allRooms()
	if err := cmp.Or(err, h.cluster.writeRooms(rooms)); err != nil {
		return err
	}
	for n := 1; n <= initialShards; n++ {
		if err := h.cluster.startShard(ctx, shardName(n)); err != nil {
			return err
		}
	}
	if d.Router, err = h.cluster.startRouter(ctx, "router", anyPort); err != nil {
		return err
	}
	if h.session, err = register(ctx, d.Router, HostName); err != nil {
		return err
	}
	var names []string
	for _, r := range rooms {
		names = append(names, r.Name)
	}
	h.users = newSimUsers(d.Router, names, cmp.Or(h.opts.history, io.Discard))
	if err := h.users.enter(ctx); err != nil {
		return err
	}
	if err := h.greet(ctx); err != nil {
		return err
	}
	return d.openPublic(ctx) // Admit remote users last, so that they cannot take the names of the bot and the simulated users.
}

// greet waits until all shards own their rooms, and posts the help text.
func (h *host) greet(ctx context.Context) error {
	err := await(ctx, "the rooms are not yet distributed across the shards", func() bool {
		h.lastPlacement = h.users.placement()
		return len(h.cluster.shardNamesWhere(func(s *shard) bool { return h.lastPlacement.has(s.owner) })) == initialShards && h.lastPlacement.isSettled(nil)
	})
	if err != nil {
		return err
	}
	if err := h.session.Join(ctx, Room, nil); err != nil {
		return err
	}
	_, err = h.session.Send(ctx, Room, helpText(h.lastPlacement.shardOf(Room)))
	return err
}

// openPublic starts the gateways, and the router for remote users if the options request one. The shards stay on
// localhost. A separate router relays remote traffic, so that the simulated users still see which shard
// serves them.
func (d *Demo) openPublic(ctx context.Context) (err error) {
	c, opts := d.host.cluster, d.host.opts
	if opts.Listen != "" {
		listen, err := resolveFreePort(opts.Listen)
		if err != nil {
			return err
		}
		d.Public = cmp.Or(opts.Public, listen)
		if _, err := c.startRouter(ctx, "public", listen, "--public", d.Public); err != nil {
			return err
		}
	}
	if opts.SSH != "" {
		if d.SSH, err = c.startNonShard(ctx, "ssh", "ssh", "ssh", "--listen", opts.SSH, "--router", d.Router); err != nil {
			return err
		}
	}
	d.Web, err = c.startNonShard(ctx, "web", "url", "web", "--listen", cmp.Or(opts.Web, anyPort), "--router", d.Router)
	return err
}

// resolveFreePort replaces port 0 in addr with a free port, because a router must know its public address before it
// listens.
func resolveFreePort(addr string) (string, error) {
	ln, err := membership.Listen(addr)
	if err != nil {
		return "", fmt.Errorf("%w: choose another address, or port 0 for any free port", err)
	}
	host, _, _ := net.SplitHostPort(addr) // Listen has already validated addr.
	_, port, _ := net.SplitHostPort(ln.Addr().String())
	return net.JoinHostPort(host, port), ln.Close()
}

// Run generates the simulated traffic and executes commands until ctx is done. It may be called only once.
func (d *Demo) Run(ctx context.Context) error {
	h := &d.host
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer h.session.Close()
	defer cancel()
	wg.Go(func() { h.users.postLoop(ctx) })
	wg.Go(h.listen)
	h.checkAt = time.Now().Add(cmp.Or(h.opts.checkInterval, defaultCheckInterval))
	return h.serve(ctx)
}

// Close kills all processes and removes Dir. Run must have returned.
func (d *Demo) Close() error {
	if d.host.session != nil {
		d.host.session.Close()
	}
	if d.host.users != nil {
		d.host.users.leave()
	}
	return d.host.cluster.close()
}
