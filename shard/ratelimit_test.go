package shard

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/memlog"
)

// withMessageRate sets the per-user message rate limit.
func withMessageRate(l ratelimit.Limit) func(*Server) {
	return func(s *Server) { s.settings.Load().Limits.MessageRate = l }
}

// flood sends n messages without waiting for acknowledgements.
func (c *testClient) flood(room string, n int) {
	for i := range n {
		c.send(comms.SendMessage{Room: room, ID: strconv.Itoa(i), Content: strings.Repeat("x", 100)})
	}
}

// expectMessages reads the first n messages of a flood, and checks their order.
func (c *testClient) expectMessages(n int) {
	c.t.Helper()
	for i := range n {
		if m := c.message(); m.ID != strconv.Itoa(i) {
			c.t.Fatalf("got message %s, want %d", m.ID, i)
		}
	}
}

func TestThrottlingDoesNotDelayOtherUsersOrRooms(t *testing.T) {
	t.Parallel()
	server := serverOn(t, memlog.NewStore().Open(), withMessageRate(ratelimit.Limit{Burst: 100, Every: time.Hour}))
	addr := server.opts.Listener.Addr().String()
	eve, ada, bob := login(t, addr, "eve"), login(t, addr, "ada"), login(t, addr, "bob")
	eve.join("go", nil)
	eve.join("tea", nil)
	ada.join("go", nil)
	bob.join("tea", nil)
	eve.flood("go", 400)
	eve.send(comms.SendMessage{Room: "tea", ID: "other", Content: "in another room"})
	if m := bob.message(); m.ID != "other" {
		t.Errorf("bob got %+v", m)
	}
	ada.expectMessages(100)
	ada.send(comms.SendMessage{Room: "go", ID: "own", Content: "hello"})
	if m := ada.message(); m.ID != "own" {
		t.Errorf("ada got %+v", m)
	}
	if slowed := server.totals.throttled.Load(); slowed != 300 {
		t.Errorf("%d messages were throttled, want 300", slowed)
	}
}

// TestThrottledMessagesAreStoredBeforeMove covers a sender who has quit, and therefore cannot resend. A room without
// sessions moves unannounced.
func TestThrottledMessagesAreStoredBeforeMove(t *testing.T) {
	t.Parallel()
	log := memlog.NewStore().Open()
	server := serverOn(t, log, withMessageRate(ratelimit.Limit{Burst: 10, Every: time.Hour}))
	eve := login(t, server.opts.Listener.Addr().String(), "eve")
	eve.join("go", nil)
	const n = 100
	eve.flood("go", n)
	eve.send(comms.Quit{})
	await(t, "the rest is held", func() bool { return server.totals.throttled.Load() == n-10 })
	partition := membership.Partition("go")
	if _, err := (*ownershipHooks)(server).Stop(t.Context(), partition); err != nil {
		t.Fatal(err)
	}
	stored, err := log.ReadBack(t.Context(), partition, "go", comms.MaxSeq, n, 1<<20)
	if err != nil || len(stored) != n {
		t.Fatalf("got %d records and %v, want %d", len(stored), err, n)
	}
	for i, r := range stored {
		if r.ID != strconv.Itoa(i) {
			t.Fatalf("got message %s, want %d", r.ID, i)
		}
	}
}

// TestThrottledMessagesOfBlockedUserAreDropped checks that a blocked spammer's backlog is not delivered.
func TestThrottledMessagesOfBlockedUserAreDropped(t *testing.T) {
	t.Parallel()
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts, opts.Settings.Limits.MessageRate = accounts.New(), ratelimit.Limit{Burst: 10, Every: time.Hour}
	server := run(t, opts)
	addr := server.opts.Listener.Addr().String()
	ada, eve := login(t, addr, "ada"), login(t, addr, "eve")
	ada.join("go", nil)
	eve.join("go", nil)
	eve.flood("go", 100)
	await(t, "the rest is held", func() bool { return server.totals.throttled.Load() == 90 })
	if code := loginOperator(t, addr).changeAccount(comms.ChangeName{User: "eve", Do: comms.BlockName}); code != "" {
		t.Fatal(code)
	}
	server.findPartition(membership.Partition("go")).storeThrottled(t.Context())
	ada.send(comms.SendMessage{Room: "go", ID: "end", Content: "x"})
	heard := 0
	for e := ada.next(); ; e = ada.next() {
		if m, ok := e.(comms.UserMessage); ok && m.ID == "end" {
			break
		} else if ok {
			heard++
		}
	}
	if heard != 10 {
		t.Errorf("%d messages of eve are stored, want the 10 that were not held", heard)
	}
}
