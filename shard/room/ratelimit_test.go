package room

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/shard/roomlog"
)

// TestBotLoopIsThrottled checks that two users who only answer each other are throttled until a third one posts, and
// that the notice mentions the room's owners.
func TestBotLoopIsThrottled(t *testing.T) {
	past := InitialState{Info: roomlog.RoomInfo{Facts: map[string]string{"role.ada": comms.RoleOwner}}}
	r, effects, now := Open("go", past, Limits{MessageRate: ratelimit.PerSecond(50, 5000)}), Effects{}, epoch
	people := []*Person{{User: "ping"}, {User: "pong"}, {User: "ada"}}
	for _, who := range people {
		r.Enter(&effects, who)
	}
	turn := 0
	say := func(who *Person) Verdict {
		turn++
		now = now.Add(time.Millisecond)
		return r.Submit(&effects, who, roomlog.Record{Kind: roomlog.KindMessage, User: who.User, ID: fmt.Sprint(turn)}, Attempt{}, now.UnixNano())
	}
	for turn < 2*botLoopTurns && say(people[turn%2]) == Queued {
	}
	if turn < botLoopTurns || turn > botLoopTurns+4 {
		t.Errorf("slowed down after %d answers", turn)
	}
	notice := r.queue[len(r.queue)-1].message.Record
	for i := len(r.queue) - 1; notice.User != comms.NoticeUser && i >= 0; i-- {
		notice = r.queue[i].message.Record
	}
	if want := "ping and pong are replying only to each other, so each is limited to one message per second until another user posts here. @ada: banning ping would stop this loop."; notice.Content != want {
		t.Errorf("ada is told %q, want %s", notice.Content, want)
	}
	say(people[2])
	now = now.Add(botLoopGap)
	r.ReleaseThrottled(&effects, now, false, func(*Person) error { return nil })
	for range 10 {
		if say(people[turn%2]) != Queued {
			t.Error("after a word from ada, an answer is slowed")
		}
	}
}

// TestSlowModeCountsMultipartMessageOnce also covers a message that is throttled. If a message is rejected, so are
// all its parts.
func TestSlowModeCountsMultipartMessageOnce(t *testing.T) {
	past := InitialState{Info: roomlog.RoomInfo{Facts: map[string]string{comms.FactSlow: "60"}}}
	r, effects, now, eve := Open("go", past, Limits{MessageRate: ratelimit.PerSecond(50, 5000)}), Effects{}, epoch, &Person{User: "eve"}
	r.Enter(&effects, eve)
	say := func(want Verdict, id string) {
		t.Helper()
		if got := r.Submit(&effects, eve, roomlog.Record{Kind: roomlog.KindMessage, User: "eve", ID: id}, Attempt{}, now.UnixNano()); got != want {
			t.Errorf("%s: %d, want %d", id, got, want)
		}
	}
	paste := func(want Verdict, id string) {
		t.Helper()
		for i := range 16 {
			say(want, comms.Part{Of: id, Number: i + 1, Count: 16}.ID())
		}
	}
	paste(Queued, "first")
	paste(Held, "second")
	say(Settled, "a word")
	paste(Settled, "third")
	release := func(want int) {
		t.Helper()
		now = now.Add(time.Minute)
		before := len(r.queue)
		if r.ReleaseThrottled(&effects, now, false, func(*Person) error { return nil }); len(r.queue)-before != want {
			t.Errorf("a minute later, %d more are to be stored, want %d", len(r.queue)-before, want)
		}
	}
	release(16)
	say(Held, "a word")
	release(1)
}

// TestFactChangesAreRateLimited matters because each change costs a disk sync. Operators are exempt.
func TestFactChangesAreRateLimited(t *testing.T) {
	past := InitialState{Info: roomlog.RoomInfo{Facts: map[string]string{"role.ada": comms.RoleOwner}}}
	r := Open("go", past, Limits{MessageRate: ratelimit.PerSecond(50, 5000)})
	set := func(who *Person, value string) error {
		_, err := r.DecideFact(who, comms.Fact{Key: "role.eve", Value: value}, false, epoch, &roomlog.Record{})
		return err
	}
	ada := &Person{User: "ada", Key: "k"}
	for range factRate.Burst {
		if err := set(ada, comms.RoleBanned); err != nil {
			t.Fatal(err)
		}
	}
	if err := set(ada, comms.RoleBanned); err == nil || comms.AsError(err).Code != comms.CodeTooMany || comms.AsError(err).Retry == 0 {
		t.Errorf("after %d, got %v", factRate.Burst, err)
	}
	if err := set(&Person{Operator: true}, comms.RoleBanned); err != nil {
		t.Errorf("the operator: %v", err)
	}
}

func TestThrottledMessagesAreStoredInOrder(t *testing.T) {
	runScenarios(t, Limits{MessageRate: ratelimit.Limit{Burst: 2, Every: time.Second}}, map[string][2]string{
		"others go on":                              {"a1 a2 a3 a4 x5 store second store x6 store second store", "1 2 5 3 6 4"},
		"the log refuses what came first":           {"a1 a2 a3 batch a4 refused a1+ a2+ minute a3+ a4+ minute store", "a-1 a-2 a-3 a-4 1 2 3 4"},
		"the author comes back":                     {"a1 a2 a3 a4 store a~ b> b3+ b4+ b5 minute store minute store", "1 2 3 4 5"},
		"one comes just before another is released": {"a1 a2 a3 later a4 store minute store", "1 2 3 4"},
		"the author is blocked":                     {"a1 a2 a3 x1 block minute store", "a!3 1 2 1"},
	})
}

// TestEmptyRoomStaysLoadedUntilRateLimitRecovers checks that a user cannot reset the rate limit by leaving the room
// empty.
func TestEmptyRoomStaysLoadedUntilRateLimitRecovers(t *testing.T) {
	s := newScenario(t, Limits{MessageRate: ratelimit.Limit{Burst: 2, Every: time.Minute}})
	s.play("a1 a2 store a<")
	s.room.Trim(s.now)
	if s.room.IsIdle() {
		t.Error("the room is idle before the rate limit has recovered")
	}
	s.play("minute minute")
	if s.room.Trim(s.now); !s.room.IsIdle() {
		t.Error("the room is not idle after the rate limit has recovered")
	}
}
