package shard

import (
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestBanExpiresWhileRoomIsUnloaded covers a ban whose expiry was never stored. The user must be admitted at the
// first attempt.
func TestBanExpiresWhileRoomIsUnloaded(t *testing.T) {
	t.Parallel()
	log, ctx, partition := memlog.NewStore().Open(), t.Context(), membership.Partition("go")
	if _, err := log.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "0"}); err != nil {
		t.Fatal(err)
	}
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for i, fact := range []comms.Fact{{Key: "role.bob", Value: comms.RoleBanned}, {Key: "until.bob", Value: "5"}, {Key: "role.eve", Value: comms.RoleBanned}} {
		records = append(records, roomlog.Record{Room: "go", Seq: uint64(i + 1), Kind: roomlog.KindSet, User: "ada", ID: fact.Key, Content: roomlog.SetContent("bans", fact)})
	}
	if err := log.Append(ctx, partition, 1, records); err != nil {
		t.Fatal(err)
	}
	if err := log.Release(ctx, partition, 1, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
	var isDoubted atomic.Bool
	isDoubted.Store(true)
	addr := serveOn(t, log, func(s *Server) { s.opts.DoubtsClock = isDoubted.Load })
	if got := login(t, addr, "bob").errorCode(comms.History{Room: "go", Limit: 1}); got != comms.CodeNotAllowed {
		t.Errorf("while the clock is in doubt, bob gets %q", got)
	}
	isDoubted.Store(false)
	bob, eve := login(t, addr, "bob"), login(t, addr, "eve")
	for _, command := range []comms.Command{comms.History{Room: "go", Limit: 1}, comms.JoinRoom{Room: "go"}} {
		if refused, is := bob.ask(command).(comms.Error); is {
			t.Errorf("bob's %s: %+v", command.CommandType(), refused)
		}
		if refused, _ := eve.ask(command).(comms.Error); refused.Code != comms.CodeNotAllowed {
			t.Errorf("eve's %s: got %+v", command.CommandType(), refused)
		}
	}
}

func TestRestrictionsKeepTheirDurationAfterABackwardStep(t *testing.T) {
	t.Parallel()
	const step = 3 * time.Hour
	log, earliest := memlog.NewStore().Open(), time.Now().Add(step).UnixMilli()
	s := serverOn(t, log, func(s *Server) {
		s.beganWall, s.opts.DoubtsClock = s.beganWall.Add(step), func() bool { return true }
	})
	operator := loginOperator(t, s.opts.Listener.Addr().String())
	if code := operator.setFact("role.bob", comms.RoleBanned) + operator.setFact("until.bob", "+60000"); code != "" {
		t.Fatal(code)
	}
	_, info, err := log.Head(t.Context(), membership.Partition("go"), "go")
	if until, _ := strconv.ParseInt(info.Facts["until.bob"], 10, 64); err != nil || until < earliest {
		t.Errorf("the ban ends at %d, %v; want at least %d", until, err, earliest)
	}
}
