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

// Options configures a Demo. Without them it listens on this machine alone.
type Options struct {
	Listen string            // host:port of one more router, through which people are in all rooms; empty: there is none
	Public string            // host:port at which they reach that router; empty: Listen
	SSH    string            // host:port at which people come in over ssh; empty: nowhere
	Said   func(text string) // gets what the host says about the cluster; nil: nobody does

	// For tests.
	history    io.Writer     // gets the lines of the simulated people's history
	told       func(outcome) // gets what the host is about to say
	checkEvery time.Duration // 0: checkEvery
}

// Demo is a cluster with simulated people and a host.
type Demo struct {
	Dir    string // temporary directory, in which the caller may keep files, too
	Data   string // data directory of the cluster, with its secret
	Router string // address of the router for this machine
	Public string // address for people on other machines; empty: there is none
	SSH    string // address for ssh; empty: there is none

	host host
}

// Start starts a cluster of px's program, and returns once the people are in their rooms and the host has greeted.
// The caller closes the Demo.
func Start(ctx context.Context, program string, opts Options) (*Demo, error) {
	if opts.Said == nil {
		opts.Said = func(string) {}
	}
	if opts.told == nil {
		opts.told = func(outcome) {}
	}
	place, err := newPlace()
	if err != nil {
		return nil, err
	}
	c := &cluster{program: program, place: place, shards: map[string]*shard{}}
	d := &Demo{Dir: place.dir, Data: c.data(), host: host{cluster: c, opts: opts, waiting: make(chan command, mostWaiting)}}
	if err := d.start(ctx); err != nil {
		return nil, errors.Join(cmp.Or(ctx.Err(), err), d.Close())
	}
	return d, nil
}

func (d *Demo) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*restWithin)
	defer cancel()
	h := &d.host
	rooms, err := allRooms()
	if err := cmp.Or(err, h.cluster.writeRooms(rooms)); err != nil {
		return err
	}
	for n := 1; n <= firstShards; n++ {
		if err := h.cluster.startShard(ctx, shardName(n)); err != nil {
			return err
		}
	}
	if d.Router, err = h.cluster.startRouter(ctx, "router", anyPort); err != nil {
		return err
	}
	if h.session, err = claim(ctx, d.Router, HostName); err != nil {
		return err
	}
	var names []string
	for _, r := range rooms {
		names = append(names, r.Name)
	}
	h.crowd = newCrowd(d.Router, names, cmp.Or(h.opts.history, io.Discard))
	if err := h.crowd.enter(ctx); err != nil {
		return err
	}
	if err := h.greet(ctx); err != nil {
		return err
	}
	return d.open(ctx) // only now, when the names of the host and the simulated people are taken
}

// greet waits until all shards have their rooms, and says the help.
func (h *host) greet(ctx context.Context) error {
	err := await(ctx, "the shards have not shared out the rooms", func() bool {
		h.placed = h.crowd.placement()
		return len(h.cluster.names(func(s *shard) bool { return h.placed.has(s.owner) })) == firstShards && h.placed.isAtRest()
	})
	if err != nil {
		return err
	}
	if err := h.session.Join(ctx, Room, nil); err != nil {
		return err
	}
	_, err = h.session.Send(ctx, Room, helpWords(h.placed.shardOf(Room)))
	return err
}

// open lets people in from other machines, as the options say. The shards stay on this one: a router of its own passes
// the rooms on, so that the simulated people still see which shard serves them.
func (d *Demo) open(ctx context.Context) (err error) {
	c, opts := d.host.cluster, d.host.opts
	if opts.Listen != "" {
		listen, err := withPort(opts.Listen)
		if err != nil {
			return err
		}
		d.Public = cmp.Or(opts.Public, listen)
		if _, err := c.startRouter(ctx, "public", listen, "--public", d.Public); err != nil {
			return err
		}
	}
	if opts.SSH != "" {
		d.SSH, err = c.startOther(ctx, "ssh", "ssh", "ssh", "--listen", opts.SSH, "--router", d.Router)
	}
	return err
}

// withPort returns an address with a free port in the place of port 0: a router must know its public address before it listens.
func withPort(addr string) (string, error) {
	ln, err := membership.Listen(addr)
	if err != nil {
		return "", fmt.Errorf("%w: name another address, or port 0 for any free one", err)
	}
	host, _, _ := net.SplitHostPort(addr)               //nolint:errcheck // it listens there
	_, port, _ := net.SplitHostPort(ln.Addr().String()) //nolint:errcheck // the same
	return net.JoinHostPort(host, port), ln.Close()
}

// Run has the people talk and the host answer, until ctx ends. It can be called once.
func (d *Demo) Run(ctx context.Context) error {
	h := &d.host
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer h.session.Close() //nolint:errcheck // never fails; it ends listen
	defer cancel()
	wg.Go(func() { h.crowd.talk(ctx) })
	wg.Go(h.listen)
	h.checkAt = time.Now().Add(cmp.Or(h.opts.checkEvery, checkEvery))
	return h.serve(ctx)
}

// Close ends all processes and removes Dir. Run must have returned.
func (d *Demo) Close() error {
	if d.host.session != nil {
		d.host.session.Close() //nolint:errcheck // never fails
	}
	if d.host.crowd != nil {
		d.host.crowd.leave()
	}
	return d.host.cluster.close()
}
