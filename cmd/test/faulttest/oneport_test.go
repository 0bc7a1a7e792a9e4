package faulttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/faulttest/netns"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestOnePort runs released clients that can reach only the routers, while shards and routers fail and restart. No
// message may be lost, duplicated or reordered.
func TestOnePort(t *testing.T) {
	if brief() {
		t.Skip("runs with PX_FAULTS=1")
	}
	t.Parallel()
	onePort(t, 0)
}

func TestSoakOnePortOnNATS(t *testing.T) {
	testlevel.Soak(t)
	onePort(t, 3)
}

func onePort(t *testing.T, servers int) {
	binary, err := px()
	if err != nil {
		t.Fatal(err)
	}
	opts := Options{Dir: t.TempDir(), Binary: binary, Shards: 2, Site: newSite(t), Public: true}
	t.Cleanup(func() { opts.Site.Close() })
	program := released.Build(t, releasedClientSource)
	if servers > 0 {
		opts.NATS = natstest.StartClusterAt(t, opts.Site.Net.Host(), servers)
	}
	cluster, err := StartCluster(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
		for _, p := range cluster.All() {
			if t.Failed() {
				t.Logf("%s:\n%s", p.Name, p.Logged())
			}
		}
	}()
	r := &onePortRun{t: t, cluster: cluster}
	r.session, err = client.Connect(t.Context(), client.Options{Routers: cluster.Routers(), EventBuffer: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer r.session.Close()
	if err := createRoom(t.Context(), r.session, "port"); err != nil {
		t.Fatal(err)
	}
	users := r.startClients(program)

	r.awaitMessages(100)
	r.during("a killed owner", func() {
		owner := r.owner()
		owner.Kill()
		r.awaitMessages(100)
		r.restart(owner)
	})
	r.during("a drained shard", func() {
		owner := r.owner()
		if err := owner.Terminate(drainTimeout); err != nil {
			t.Error(err)
		}
		r.awaitMessages(100)
		r.restart(owner)
	})
	r.during("a killed router", func() {
		router := cluster.Named("r1")
		router.Kill()
		r.awaitMessages(1000)
		r.restart(router)
	})
	r.during("a frozen router", func() { r.freeze("r2", func() {}) })
	r.during("a frozen router, and a killed owner meanwhile", func() {
		r.freeze("r1", func() {
			owner := r.owner()
			owner.Kill()
			r.restart(owner)
		})
	})
	r.during("a new secret", func() {
		if err := errors.Join(cluster.command(t.Context(), "secret", cluster.operatorFlags(), "rotate"), cluster.readSecret()); err != nil {
			t.Error(err)
		}
		r.awaitMessages(100)
		r.awaitAllAuthors()
	})
	r.during("the check", func() { r.check(users) })
}

// onePortRun is one run of TestOnePort.
type onePortRun struct {
	t       *testing.T
	cluster *Cluster
	session *client.Session // an observer that can reach every node
}

// startClients starts the client program on a machine that cannot reach any shard.
func (r *onePortRun) startClients(program string) *releasedClients {
	site := r.cluster.opts.Site
	machine, err := site.Machine("people")
	if err != nil {
		r.t.Fatal(err)
	}
	if _, err := site.Net.Cut(netns.Cut{From: []string{machine.Addr()}, To: site.addrs(r.cluster.Live("shard")...), Both: true}); err != nil {
		r.t.Fatal(err)
	}
	return startReleasedClients(r.t, program, r.cluster.Routers(), 10*time.Millisecond, machine.Start)
}

// during runs a part of the test and logs how long it took.
func (r *onePortRun) during(what string, part func()) {
	r.t.Helper()
	start := time.Now()
	part()
	r.t.Logf("%s: %s", what, time.Since(start).Round(time.Millisecond))
}

// freeze freezes a router while 4000 messages are stored.
func (r *onePortRun) freeze(name string, meanwhile func()) {
	r.t.Helper()
	router := r.cluster.Named(name)
	if err := router.Freeze(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	r.awaitMessages(500)
	r.awaitAllAuthors() // its clients have moved to the other router and resent their pending messages
	meanwhile()
	r.awaitMessages(4000) // more than a shard deduplicates unless a message is marked as a resend
	router.Thaw()
	r.awaitMessages(1000)
}

// restart restarts a process that has exited.
func (r *onePortRun) restart(p *Process) {
	r.t.Helper()
	var err error
	if p.Kind == "router" {
		_, err = r.cluster.StartRouter(p.Name)
	} else {
		_, err = r.cluster.StartShard(p.Name)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// owner returns the shard that serves the test's room, which is the only loaded room.
func (r *onePortRun) owner() (p *Process) {
	r.t.Helper()
	err := waitFor(r.t.Context(), convergeTimeout, "owner of the room", func() bool {
		for _, router := range r.cluster.Live("router") {
			report, err := router.status(r.t.Context())
			if err != nil {
				continue
			}
			for _, m := range report.Members {
				if m.Role == "shard" && m.Rooms > 0 {
					p = r.cluster.Named(m.Name)
				}
			}
		}
		return p != nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return p
}

// awaitMessages waits until the given number of further messages is stored.
func (r *onePortRun) awaitMessages(messages uint64) {
	r.t.Helper()
	first, head := uint64(0), uint64(0)
	err := waitFor(r.t.Context(), time.Minute, fmt.Sprint(messages, " more messages"), func() bool {
		ctx, cancel := context.WithTimeout(r.t.Context(), startTimeout)
		defer cancel()
		page, err := r.session.History(ctx, comms.History{Room: "port", Before: comms.MaxSeq, Limit: 1})
		if err != nil {
			return false
		}
		if head = page.Head; first == 0 {
			first = head
		}
		return head >= first+messages
	})
	if err != nil {
		r.t.Fatalf("%v: the room had %d messages, and then %d", err, first, head)
	}
}

// awaitAllAuthors waits until every user is among the authors of the latest messages.
func (r *onePortRun) awaitAllAuthors() {
	r.t.Helper()
	err := waitFor(r.t.Context(), time.Minute, "message of everybody", func() bool {
		page, err := r.session.History(r.t.Context(), comms.History{Room: "port", Before: comms.MaxSeq, Limit: 256})
		authors := map[string]bool{}
		for _, record := range page.Records {
			authors[record.User] = true
		}
		return err == nil && len(authors) == releasedUserCount
	})
	if err != nil {
		r.t.Fatal(err)
	}
}

// check stops the clients, verifies their messages and checks that only routers served them.
func (r *onePortRun) check(users *releasedClients) {
	for _, addr := range users.end(r.session) {
		if !slices.Contains(r.cluster.Routers(), addr) {
			r.t.Errorf("users were served at %s, which is not a router", addr)
		}
	}
}
