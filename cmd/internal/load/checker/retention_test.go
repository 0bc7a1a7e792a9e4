package checker

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// TestOnlyExpiredMessagesMayBeMissing uses a room with a retention of two seconds.
func TestOnlyExpiredMessagesMayBeMissing(t *testing.T) {
	type at struct {
		second float64
		line   string
	}
	forgets := []at{
		{0, "joined go eve seq=0 epoch=1 owner=s1"}, // 1
		{0, "keeps go ann seq=7d0"},                 // 2
		{0, "send go ann id=a1 hash=a1"},            // 3
		{0, "ack go ann id=a1 seq=1 epoch=1"},
		{1, "send go ann id=a2 hash=a2"},
		{1, "ack go ann id=a2 seq=2 epoch=1"}, // 6
		{9, "send go ann id=a3 hash=a3"},
		{9, "ack go ann id=a3 seq=3 epoch=1"},
		{9, "removed go eve seq=2"}, // 9
		{9, "deliver go eve seq=3 epoch=1 author=ann id=a3 hash=a3"},
		{9, "error go ann id=a1 code=too-old"}, // 11
		{9, "end go eve"},
		{10, "final go ada seq=3 epoch=1 author=ann id=a3 hash=a3"},
		{10, "read go ada seq=1"}, // 14
	}
	for name, c := range map[string]struct {
		change    func(events []at)
		invariant string // "": no breach
	}{
		"old messages are missing":   {func([]at) {}, ""},
		"the room keeps all":         {func(e []at) { e[1].line = "joined go ann seq=0 epoch=1 owner=s1" }, I1},
		"a reader lacks a young one": {func(e []at) { e[4].second, e[5].second = 8, 8 }, I1},
		"the history lacks a young one": {func(e []at) {
			e[6].second, e[12].line, e[13].line = 9, "joined go bob seq=3 epoch=1 owner=s1", "read go ada"
		}, I1},
		"a young one is refused as too old": {func(e []at) { e[10] = at{9, "error go ann id=a3 code=too-old"} }, I2},
		"a young one is deleted": {func(e []at) {
			e[12].line = fmt.Sprintf("final go ada seq=3 epoch=1 author=ann id=a3 hash=%x", Hash(comms.DeletedWords))
		}, I4},
		"the history has a hole": {func(e []at) { e[10].line = "final go ada seq=1 epoch=1 author=ann id=a1 hash=a1" }, I3},
	} {
		t.Run(name, func(t *testing.T) {
			events := slices.Clone(forgets)
			c.change(events)
			checker := New(Options{MinMoves: -1})
			for _, e := range events {
				event := event(t, e.line)
				event.Time = int64(e.second * float64(time.Second))
				checker.Add(event)
			}
			breaches := checker.Finish().Breaches
			if c.invariant == "" && len(breaches) > 0 || c.invariant != "" && !slices.ContainsFunc(breaches, func(b Breach) bool { return b.Invariant == c.invariant }) {
				t.Errorf("want %q, got %v", c.invariant, breaches)
			}
		})
	}
}
