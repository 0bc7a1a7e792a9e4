package shard

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// lostResponseLog, once armed, stores the next append but loses the response, and is then unreachable for a while,
// like JetStream during an election.
type lostResponseLog struct {
	*memlog.Log
	armed  atomic.Bool
	outage time.Duration
}

func (e *lostResponseLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	lose := e.armed.CompareAndSwap(true, false)
	if lose {
		e.LoseResponses(1)
	}
	err := e.Log.Append(ctx, partition, epoch, records)
	if lose {
		e.CutOff(true)
		time.AfterFunc(e.outage, func() { e.CutOff(false) })
	}
	return err
}

// TestUnknownAppendOutcomeIsResolvedAfterOutage checks that a message whose append response was lost is stored once
// and acknowledged, and that later messages follow it.
func TestUnknownAppendOutcomeIsResolvedAfterOutage(t *testing.T) {
	log := &lostResponseLog{Log: memlog.NewStore().Open(), outage: 700 * time.Millisecond}
	addr := serveOn(t, log)
	ada, bob := login(t, addr, "ada"), login(t, addr, "bob")
	ada.join("go", nil)
	bob.join("go", nil)
	ada.send(comms.SendMessage{Room: "go", Content: "one", ID: "i1"})
	ada.message()
	bob.message()
	log.armed.Store(true)
	said := map[*testClient]comms.SendMessage{ada: {Room: "go", Content: "two", ID: "i2"}, bob: {Room: "go", Content: "three", ID: "i3"}}
	ada.send(said[ada])
	bob.send(said[bob])
	// Resend rejected messages, as real clients do.
	for _, c := range []*testClient{ada, bob} {
		for seq := uint64(2); seq <= 3; {
			switch e := c.next().(type) {
			case comms.Error:
				if !comms.Retryable(e.Code) {
					t.Fatalf("got %+v", e)
				}
				c.send(said[c])
			case comms.UserMessage:
				if e.Seq != seq {
					t.Fatalf("sequence %d, want %d", e.Seq, seq)
				}
				seq++
			default:
				t.Fatalf("got %+v", e)
			}
		}
	}
	at, _, err := log.Head(t.Context(), membership.Partition("go"), "go")
	if err != nil || at.Seq != 3 {
		t.Errorf("the room has %d records, %v; want 3", at.Seq, err)
	}
}

// joiningGossip is the gossip of a single-shard cluster until other is set. The routing table then assigns every
// partition to other.
type joiningGossip struct {
	soloGossip
	other atomic.Pointer[membership.Member]
	kick  chan struct{}
}

func (p *joiningGossip) Table() *membership.Table {
	if m := p.other.Load(); m != nil {
		return membership.NewTable([]membership.Member{*m})
	}
	return p.soloGossip.Table()
}

func (p *joiningGossip) Members() []membership.Member {
	if m := p.other.Load(); m != nil {
		return []membership.Member{p.self, *m}
	}
	return p.soloGossip.Members()
}

func (p *joiningGossip) Watch() (<-chan struct{}, func()) { return p.kick, func() {} }

// acceptingPeers simulates another shard that accepts every offered partition.
type acceptingPeers struct{}

func (acceptingPeers) Yield(context.Context, string, int) (string, error) {
	return comms.YieldNotHeld, nil
}

func (acceptingPeers) HeartbeatGap(context.Context, string) (time.Duration, error) { return 0, nil }
func (acceptingPeers) Offer(context.Context, string, int, bool) (bool, error)      { return true, nil }

// TestMoveDoesNotWaitForAnUnknownOutcome moves a partition while it must be reacquired to resolve an append's
// outcome. The two must not deadlock.
func TestMoveDoesNotWaitForAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	log := &lostResponseLog{Log: memlog.NewStore().Open(), outage: 500 * time.Millisecond}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gossip := &joiningGossip{soloGossip: soloGossip{membership.Member{Name: "s1", Boot: membership.NewBoot(), Role: membership.RoleShard, State: membership.StateActive, Client: ln.Addr().String()}}, kick: make(chan struct{}, 1)}
	monitor := liveness.NewMonitor(log, roomlog.Process{Name: "s1", Boot: gossip.self.Boot, OS: roomlog.ThisProcess()}, liveness.Options{Alive: gossip.Alive})
	if err := monitor.Register(t.Context()); err != nil {
		t.Fatal(err)
	}
	server := New(Options{Name: "s1", Boot: gossip.self.Boot, Listener: ln, Log: log, Gossip: gossip, Monitor: monitor, Peers: acceptingPeers{}, Keys: keys, Rooms: []comms.Room{{Name: "go"}}})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { server.Run(ctx) })
	running.Go(func() { monitor.Run(ctx) })
	defer running.Wait()
	defer cancel()

	ada := login(t, gossip.self.Client, "ada")
	ada.join("go", nil)
	log.armed.Store(true)
	ada.send(comms.SendMessage{Room: "go", Content: "one", ID: "i1"})
	for log.armed.Load() {
		select {
		case <-time.After(time.Millisecond):
		case <-t.Context().Done():
		}
	}
	gossip.other.Store(&membership.Member{Name: "s2", Boot: membership.NewBoot(), Role: membership.RoleShard, State: membership.StateActive, Client: "127.0.0.1:1"})
	gossip.kick <- struct{}{}
	deadline := time.Now().Add(time.Minute)
	for {
		at, err := log.Owner(t.Context(), membership.Partition("go"))
		if err == nil && at.Released {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("a minute later the partition has not moved: %+v, %v", at, err)
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-t.Context().Done():
		}
	}
	if at, _, err := log.Head(t.Context(), membership.Partition("go"), "go"); err != nil || at.Seq != 1 {
		t.Errorf("the room has %d records, %v; want 1", at.Seq, err)
	}
}

// TestUnconfirmedOwnerDefersLeaveEvents covers an owner that cannot confirm its ownership. Its sessions may be
// closing only because their users have moved to a new owner.
func TestUnconfirmedOwnerDefersLeaveEvents(t *testing.T) {
	t.Parallel()
	log := memlog.NewStore().Open()
	addr := serveOn(t, log, noGrace)
	ada, bob := login(t, addr, "ada"), login(t, addr, "bob")
	ada.join("go", nil)
	bob.join("go", nil)
	log.CutOff(true)
	for {
		ada.send(comms.History{Room: "go", Limit: 1})
		if e, is := ada.next().(comms.Error); is && e.Code == comms.CodeNotReady {
			break // the shard can no longer confirm that it is the owner
		}
	}
	if err := bob.nc.Close(); err != nil {
		t.Fatal(err)
	}
	var back atomic.Bool
	time.AfterFunc(time.Second, func() {
		back.Store(true)
		log.CutOff(false)
	})
	for {
		e, err := ada.conn.ReadEvent()
		if err != nil {
			t.Fatal(err)
		}
		if p, is := e.(comms.Presence); is && len(p.Left) > 0 {
			if !back.Load() {
				t.Errorf("%+v before the owner knew that it is still the owner", p)
			}
			return
		}
	}
}
