package shard

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestHandoverGraceIgnoresClockSkew checks that the previous owner's clock neither shortens nor extends the time that
// users have to reconnect. Users listed in an old handover count as gone.
func TestHandoverGraceIgnoresClockSkew(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	for name, c := range map[string]struct {
		ahead     time.Duration // offset of the previous owner's clock
		ada, away time.Duration // grace for a connected user, and for one who had 4 s left
	}{
		"equal":                  {0, moveGrace, 4 * time.Second},
		"theirs is behind":       {-comms.ClockSkew / 2, moveGrace, 4 * time.Second},
		"theirs is ahead":        {comms.ClockSkew / 2, moveGrace, 4 * time.Second},
		"theirs is hours ahead":  {5 * time.Hour, moveGrace, 4 * time.Second},
		"released an hour ago":   {-time.Hour, 0, 0},
		"released before a year": {-365 * 24 * time.Hour, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			theirs := time.Now().Add(c.ahead)
			b, err := json.Marshal(handover{
				Deadline: theirs.Add(moveGrace).UnixMilli(),
				Rooms:    map[string][]string{"go": {"ada"}},
				Away:     map[string]map[string]int64{"go": {"bob": theirs.Add(4 * time.Second).UnixMilli()}},
			})
			if err != nil {
				t.Fatal(err)
			}
			before := time.Now()
			p := newPartition(server, ownership.Holding{Partition: 7, Epoch: 2, Handover: ownership.NewHandover(b)})
			after := time.Now()
			for user, want := range map[string]time.Duration{"ada": c.ada, "bob": c.away} {
				until := p.disconnected.until["go"][user]
				switch {
				case want == 0 && until.After(before):
					t.Errorf("%s is given %s", user, until.Sub(before))
				case want > 0 && (until.Before(before.Add(want-time.Millisecond)) || until.After(after.Add(want))):
					t.Errorf("%s is given %s, want %s", user, until.Sub(before), want)
				}
			}
		})
	}
}

// TestIncompletePresenceStaysIncompleteAfterMove hands over a partition whose user list is incomplete, after a crash
// or because it is too long for a handover. The first users to reconnect must not be told that all others have left.
func TestIncompletePresenceStaysIncompleteAfterMove(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	began := time.Now()
	crashed := newPartition(server, ownership.Holding{Partition: 7, Epoch: 1, Crashed: true})
	late := time.Since(began) // tolerance for stalls between clock readings
	crowded := newPartition(server, ownership.Holding{Partition: 7, Epoch: 1})
	for i := range 10_000 {
		crowded.disconnected.add("go", fmt.Sprintf("somebody-with-a-long-name-%06d", i), time.Now().Add(moveGrace))
	}
	for name, part := range map[string]*partition{"after a crash": crashed, "a crowd": crowded} {
		given, want := time.Now(), moveGrace // how long presence must be withheld
		if part == crashed {
			given = given.Add(moveGrace / 4)
			want -= given.Sub(began)
		}
		part.mu.Lock()
		b := part.writeHandover(given)
		part.mu.Unlock()
		before := time.Now()
		next := newPartition(server, ownership.Holding{Partition: 7, Epoch: 2, Handover: ownership.NewHandover(b)})
		late += time.Since(before)
		if left := next.disconnected.unknownUntil.Sub(before); next.disconnected.unknownUntil.IsZero() || left < want-time.Second || left > want+late+time.Second {
			t.Errorf("%s: silent is %t, for %s, want %s", name, !next.disconnected.unknownUntil.IsZero(), left, want)
		}
	}
}

// TestMovesDoNotDelayErasing covers rooms that are never idle. The time that deleted text has already waited carries
// over, whatever each owner's clock says. If that time is unknown, as after a crash, erasure is due soon.
func TestMovesDoNotDelayErasing(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	handOver := func(ahead, waited time.Duration) []byte {
		p, theirs := newPartition(server, ownership.Holding{Partition: 7, Epoch: 1}), time.Now().Add(ahead)
		p.erase.since = theirs.Add(-waited)
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.writeHandover(theirs)
	}
	for name, c := range map[string]struct {
		holding ownership.Holding
		left    time.Duration // until erasure, despite ongoing traffic
	}{
		"just deleted":             {ownership.Holding{Handover: ownership.NewHandover(handOver(0, 0))}, eraseAfter},
		"deleted 5 hours ago":      {ownership.Holding{Handover: ownership.NewHandover(handOver(0, 5*time.Hour))}, eraseAfter - 5*time.Hour},
		"the clock was ahead":      {ownership.Holding{Handover: ownership.NewHandover(handOver(9*time.Hour, 5*time.Hour))}, eraseAfter - 5*time.Hour},
		"the clock was behind":     {ownership.Holding{Handover: ownership.NewHandover(handOver(-9*time.Hour, 5*time.Hour))}, eraseAfter - 5*time.Hour},
		"the last owner crashed":   {ownership.Holding{Crashed: true}, eraseQuiet},
		"an earlier version's":     {ownership.Holding{Handover: ownership.NewHandover([]byte(`{"deadline":1,"rooms":{}}`))}, eraseQuiet},
		"nobody used it meanwhile": {ownership.Holding{}, eraseQuiet},
	} {
		p := newPartition(server, c.holding)
		dueIn := func(after time.Duration) bool {
			at := time.Now().Add(after)
			p.erase.storedAt = at
			return p.erase.due(at, eraseQuiet)
		}
		if dueIn(c.left-30*time.Second) || !dueIn(c.left+time.Second) {
			t.Errorf("%s: not erased after %s: %+v", name, c.left, p.erase)
		}
	}

	// Text in a personal room counts as deleted some hours later. Meanwhile, the metrics must not show an empty backlog.
	const deferral = eraseClientStateFactor * eraseQuiet
	before, _ := server.erasures.backlog()
	p := newPartition(server, ownership.Holding{Handover: ownership.NewHandover(handOver(0, -deferral))})
	if count, _ := server.erasures.backlog(); count != before+1 {
		t.Errorf("a deferred erasure changed the backlog from %d to %d, want one more", before, count)
	}
	if idleEnds := time.Now().Add(deferral + eraseQuiet); p.erase.due(time.Now().Add(time.Hour), eraseQuiet) || !p.erase.due(idleEnds, eraseQuiet) {
		t.Errorf("an idle partition is not erased a minute after the deferral: %+v", p.erase)
	}
}
