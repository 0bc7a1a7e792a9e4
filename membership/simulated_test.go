package membership_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"

	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
)

func TestMain(m *testing.M) { membershiptest.Main(m) }

// simulation is a cluster on an in-memory network with a fake clock.
type simulation struct {
	t       *testing.T
	network *membershiptest.Network
	seeds   []string
	members []*simNode
}

type simNode struct {
	*membership.Cluster
	host   *membershiptest.Host
	cancel context.CancelFunc
	ended  sync.WaitGroup
	err    error
}

// simulate runs f in a testing/synctest bubble, and then stops the cluster.
func simulate(t *testing.T, f func(t *testing.T, s *simulation)) {
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{t: t, network: membershiptest.New(1)}
		defer func() {
			for _, m := range s.members {
				m.stop()
			}
			time.Sleep(10 * time.Second) // lets memberlist's probes and dials time out; it does not cancel them
		}()
		f(t, s)
	})
}

// start runs a node and waits until it is active.
func (s *simulation) start(name string, change ...func(*membership.Options)) *simNode {
	s.t.Helper()
	m := s.launch(name, change...)
	select {
	case <-m.Ready():
		m.SetState(membership.StateActive)
	case <-time.After(30 * time.Second):
		s.t.Fatalf("%s is not ready", name)
	}
	return m
}

func (s *simulation) launch(name string, change ...func(*membership.Options)) *simNode {
	s.t.Helper()
	host := s.network.Host()
	transport, err := host.Gossip()
	if err != nil {
		s.t.Fatal(err)
	}
	opts := membership.Options{Name: name, Role: membership.RoleShard, Client: host.IP() + ":1", Bind: host.GossipAddr(), Join: s.seeds, Transport: transport, LogID: "log"}
	for _, c := range change {
		c(&opts)
	}
	c, err := membership.New(opts)
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	m := &simNode{Cluster: c, host: host, cancel: cancel}
	m.ended.Go(func() { m.err = m.Run(ctx) })
	s.members = append(s.members, m)
	if len(s.seeds) < 2 {
		s.seeds = append(s.seeds, host.GossipAddr())
	}
	return m
}

// stop stops a node as a process shutdown does.
func (m *simNode) stop() {
	m.cancel()
	m.ended.Wait()
}

func (m *simNode) kill() {
	m.host.Kill()
	m.stop()
}

// agree returns a function that reports whether all nodes have the same table, with n shards.
func agree(n int, members ...*simNode) func() bool {
	return func() bool {
		for _, m := range members {
			if m.Table().Version() != members[0].Table().Version() {
				return false
			}
		}
		return len(members[0].Table().Shards()) == n
	}
}

func TestOnlyActiveShardsAreInTable(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a := s.start("s1")
		b := s.launch("s2")
		<-b.Ready()
		time.Sleep(2 * time.Second)
		if n := len(a.Table().Shards()); n != 1 {
			t.Errorf("a joining shard is in the table of %d", n)
		}
		b.SetState(membership.StateActive)
		took := testwait.Within(t, "the join", time.Second, agree(2, a, b))
		t.Logf("joined everywhere after %s", took)
		b.SetState(membership.StateDraining)
		testwait.Within(t, "the drain", time.Second, agree(1, a, b))
		if !a.Alive(b.Self().Boot) {
			t.Error("a draining shard is not alive")
		}
		b.SetState(membership.StateActive)
		testwait.Within(t, "the return", time.Second, agree(2, a, b))
		b.Leave()
		took = testwait.Within(t, "the leave", time.Second, agree(1, a))
		if a.Alive(b.Self().Boot) {
			t.Error("a node that has left is still alive")
		}
		t.Logf("left everywhere after %s", took)
	})
}

// Run may return while another goroutine calls Leave, for example when a draining node loses its name in the
// heartbeat registry.
func TestLeaveConcurrentWithShutdown(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, s *simulation) {
		a, b, c := s.start("s1"), s.start("s2"), s.start("s3")
		testwait.Within(t, "one table", 2*time.Second, agree(3, a, b, c))
		b.stop()
		b.Leave()
		b.SetState(membership.StateActive)
		for after := range 20 {
			m := s.start(fmt.Sprint("m", after))
			var leaving sync.WaitGroup
			leaving.Go(m.Leave)
			time.Sleep(time.Duration(after) * 30 * time.Millisecond)
			m.stop()
			leaving.Wait()
		}
		testwait.Within(t, "the rest", 5*time.Second, agree(2, a, c))
	})
}

// A transport does not have to implement DialContext.
func TestJoinWithPlainMemberlistTransport(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a := s.start("s1")
		b := s.start("s2", func(o *membership.Options) { o.Transport = struct{ memberlist.Transport }{o.Transport} })
		testwait.Within(t, "the join", 2*time.Second, agree(2, a, b))
	})
}

func TestKilledNodeIsDetected(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		var all []*simNode
		for i := range 5 {
			all = append(all, s.start(fmt.Sprint("s", i)))
		}
		testwait.Within(t, "one table", 2*time.Second, agree(5, all...))
		all[4].kill()
		took := testwait.Within(t, "the death", 3*time.Second, agree(4, all[:4]...))
		t.Logf("known everywhere after %s", took)
		if all[0].Alive(all[4].Self().Boot) {
			t.Error("a killed node is still alive")
		}
	})
}

// By itself, memberlist never reunites the two halves of a split cluster.
func TestNetworkPartitionHeals(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, s *simulation) {
		var all []*simNode
		for i := range 6 {
			all = append(all, s.start(fmt.Sprint("s", i)))
		}
		t.Logf("one table after %s", testwait.Within(t, "one table", 2*time.Second, agree(6, all...)))
		for _, a := range all[:3] {
			for _, b := range all[3:] {
				s.network.Cut(a.host, b.host)
			}
		}
		testwait.Within(t, "two tables", 10*time.Second, func() bool { return agree(3, all[:3]...)() && agree(3, all[3:]...)() })
		time.Sleep(30 * time.Second)
		s.network.Heal()
		took := testwait.Within(t, "the heal", 5*time.Second, agree(6, all...))
		t.Logf("healed after %s", took)
	})
}

// The two halves must reunite after more than a minute apart, even though their only seed is gone.
func TestNetworkPartitionHealsWithoutSeed(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		seed, a := s.start("s1"), s.start("s2")
		s.seeds = s.seeds[:1]
		b := s.start("s3")
		testwait.Within(t, "one table", 5*time.Second, agree(3, seed, a, b))
		seed.kill()
		testwait.Within(t, "the death", 10*time.Second, agree(2, a, b))
		s.network.Cut(a.host, b.host)
		time.Sleep(2 * time.Minute)
		s.network.Heal()
		took := testwait.Within(t, "the heal", 10*time.Minute, agree(2, a, b))
		t.Logf("healed after %s", took)
	})
}

func TestPacketLossCausesNoFalseFailures(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		var all []*simNode
		for i := range 5 {
			all = append(all, s.start(fmt.Sprint("s", i)))
		}
		testwait.Within(t, "one table", 2*time.Second, agree(5, all...))
		s.network.Lose(0.2)
		for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(50 * time.Millisecond) {
			if !agree(5, all...)() {
				t.Fatalf("a node was declared dead after %s at 20 %% packet loss", time.Since(start))
			}
		}
	})
}

// A node that is suspected after a brief outage refutes the suspicion. The refutation must reach all nodes, because
// one that misses it would declare the node dead.
func TestBriefOutageCausesNoFalseFailures(t *testing.T) {
	testBriefOutageCausesNoFalseFailures(t, testlevel.Size(t, 1, 5))
}

func TestLongBriefOutageCausesNoFalseFailures(t *testing.T) {
	testlevel.Long(t)
	testBriefOutageCausesNoFalseFailures(t, 100)
}

func testBriefOutageCausesNoFalseFailures(t *testing.T, silences int) {
	for _, size := range []int{5, 9, 20} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			simulate(t, func(t *testing.T, s *simulation) {
				var all []*simNode
				for i := range size {
					all = append(all, s.start(fmt.Sprint("s", i)))
				}
				testwait.Within(t, "one table", 2*time.Second, agree(size, all...))
				time.Sleep(3 * time.Second) // gossip about the start would compete with the refutation
				for n := range silences {
					for _, m := range all {
						if silent := all[n%size]; m != silent {
							s.network.Cut(silent.host, m.host)
						}
					}
					time.Sleep(600 * time.Millisecond)
					s.network.Heal()
					for start := time.Now(); time.Since(start) < 3*time.Second; time.Sleep(50 * time.Millisecond) {
						if !agree(size, all...)() {
							t.Fatalf("outage %d of 600 ms: a node was declared dead", n+1)
						}
					}
				}
			})
		})
	}
}

func TestFastRestartIsALeaveAndAJoin(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a, b := s.start("s1"), s.start("s2")
		testwait.Within(t, "one table", time.Second, agree(2, a, b))
		old := b.Self().Boot
		b.kill()
		again := s.start("s2")
		took := testwait.Within(t, "the new boot", time.Second, func() bool {
			for _, m := range a.Table().Shards() {
				if m.Boot == again.Self().Boot {
					return true
				}
			}
			return false
		})
		t.Logf("the new boot serves after %s", took)
		if n := len(a.Table().Shards()); n != 2 {
			t.Errorf("the table has %d shards", n)
		}
		testwait.Within(t, "the old boot's death", 5*time.Second, func() bool { return !a.Alive(old) })
	})
}

func TestShardsWithoutStorageLeaveTableUnlessAllLostIt(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a, b := s.start("s1"), s.start("s2")
		testwait.Within(t, "one table", time.Second, agree(2, a, b))
		b.SetCut(true)
		testwait.Within(t, "the cut", time.Second, agree(1, a, b))
		if a.Alive(b.Self().Boot) {
			t.Error("a shard without storage counts as alive")
		}
		a.SetCut(true)
		testwait.Within(t, "all cut", time.Second, agree(2, a, b))
		a.SetCut(false)
		b.SetCut(false)
		testwait.Within(t, "the end of it", time.Second, agree(2, a, b))
	})
}

// fakeLinker is a Linker whose result the test controls.
type fakeLinker struct {
	mu    sync.Mutex
	err   error
	links []*fakeLink
}

type fakeLink struct{ done chan struct{} }

func (l *fakeLink) Done() <-chan struct{} { return l.done }
func (l *fakeLink) Close() error          { return nil }

func (l *fakeLinker) Link(context.Context, string, string) (membership.Link, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return nil, l.err
	}
	link := &fakeLink{make(chan struct{})}
	l.links = append(l.links, link)
	return link, nil
}

// set makes all further calls of Link return err, and breaks the open links.
func (l *fakeLinker) set(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
	for _, link := range l.links {
		close(link.done)
	}
	l.links = nil
}

func TestRefusedConnectionMarksShardDeadImmediately(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		l := &fakeLinker{}
		a := s.start("s1", func(o *membership.Options) { o.Linker = l })
		b := s.start("s2")
		testwait.Within(t, "one table", time.Second, agree(2, a, b))
		for _, err := range []error{fmt.Errorf("dial: %w", syscall.ECONNREFUSED), fmt.Errorf("hello: %w", membership.ErrOtherBoot)} {
			time.Sleep(time.Second)
			l.set(err)
			took := testwait.Within(t, "dead by a refusal", 100*time.Millisecond, func() bool { return !a.Alive(b.Self().Boot) })
			gone := testwait.Within(t, "out of the table", 100*time.Millisecond, func() bool { return len(a.Table().Shards()) == 1 })
			t.Logf("%v: dead after %s, out of the table %s later", err, took, gone)
			l.set(nil)
			testwait.Within(t, "alive again", 2*time.Second, func() bool { return a.Alive(b.Self().Boot) && len(a.Table().Shards()) == 2 })
		}
		// Other errors do not mean that the shard is dead.
		l.set(errors.New("timed out"))
		time.Sleep(time.Second)
		if !a.Alive(b.Self().Boot) {
			t.Error("a dial timeout marked a live shard as dead")
		}
	})
}

// A shard's client address may be wrong while its gossip works. If it got rooms, clients would be redirected to that
// address again and again.
func TestOnlyUnannouncedDeathsAreLoggedWithTheShardsName(t *testing.T) {
	const active, draining = membership.StateActive, membership.StateDraining
	for _, test := range []struct {
		own, other membership.State
		want       int
	}{{active, active, 1}, {active, draining, 0}, {draining, active, 0}} {
		simulate(t, func(t *testing.T, s *simulation) {
			l, logged := &fakeLinker{}, logRecorder{level: slog.LevelInfo}
			a, b := s.start("s1", logged.logTo, func(o *membership.Options) { o.Linker = l }), s.start("s2")
			a.SetState(test.own)
			b.SetState(test.other)
			time.Sleep(time.Second)
			l.set(syscall.ECONNREFUSED)
			testwait.Within(t, "the death", time.Second, func() bool { return !a.Alive(b.Self().Boot) })
			synctest.Wait()
			if all, named := logged.lines(""), logged.lines("shard=s2"); len(all) != test.want || len(named) != test.want {
				t.Errorf("%+v: got the lines %q", test, all)
			}
		})
	}
}

func TestShardThatWasNeverReachedGetsNoRooms(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		l := &fakeLinker{err: errors.New("no such host")}
		a := s.start("s1", func(o *membership.Options) { o.Linker = l })
		b := s.start("s2")
		testwait.Within(t, "they find each other", time.Second, func() bool { return len(a.Members()) == 2 })
		testwait.Within(t, "out of the table", 2*time.Second, func() bool { return len(a.Table().Shards()) == 1 && !a.Alive(b.Self().Boot) })
		l.set(nil)
		testwait.Within(t, "in it once it is reached", 2*time.Second, agree(2, a, b))
	})
}

func TestNewestBootOfDuplicateNameWins(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a := s.start("s1")
		older := s.start("s2", func(o *membership.Options) { o.Boot = "0001-a" })
		newer := s.start("s2", func(o *membership.Options) { o.Boot = "0002-b" })
		testwait.Within(t, "one table", time.Second, agree(2, a, older, newer))
		for _, m := range a.Table().Shards() {
			if m.Name == "s2" && m.Boot != "0002-b" {
				t.Errorf("the table has boot %s", m.Boot)
			}
		}
	})
}

func TestNodeJoinsSeedThatStartsLater(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		late := s.network.Host()
		s.seeds = []string{late.GossipAddr()}
		a := s.start("s1")
		time.Sleep(10 * time.Second)
		transport, err := late.Gossip()
		if err != nil {
			t.Fatal(err)
		}
		b, err := membership.New(membership.Options{Name: "s2", Role: membership.RoleShard, Client: "c:1", Bind: late.GossipAddr(), Transport: transport, LogID: "log"})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		var ended sync.WaitGroup
		ended.Go(func() { b.Run(ctx) })
		defer ended.Wait()
		defer cancel()
		testwait.Within(t, "they find each other", 6*time.Second, func() bool { return len(a.Members()) == 2 })
	})
}
