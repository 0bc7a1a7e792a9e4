package checker

import (
	"fmt"
	"slices"
	"testing"
)

// TestReadBackDuringTraffic uses a room in which a real, unsimulated user also posts.
func TestReadBackDuringTraffic(t *testing.T) {
	talk := []string{
		"joined go eve seq=0 epoch=1 owner=s1",
		"send go ann id=a1 hash=a1",
		"ack go ann id=a1 seq=1 epoch=1",
		"deliver go eve seq=1 epoch=1 author=ann id=a1 hash=a1",
		"deliver go eve seq=2 epoch=1 author=real id=r1 hash=f1",
		"send go ann id=a2 hash=a2",
	}
	const (
		reread = "reread go ada"
		first  = "final go ada seq=1 epoch=1 author=ann id=a1 hash=a1"
		edited = "final go ada seq=2 epoch=1 author=real id=r1 hash=f2"
		ack    = "ack go ann id=a2 seq=3 epoch=1"
		third  = "final go ada seq=3 epoch=1 author=ann id=a2 hash=a2"
		read   = "read go ada"
		forget = "forget go ada seq=2"
	)
	for name, c := range map[string]struct {
		lines      []string
		missing    int64
		invariants []string
	}{
		"all is there": {[]string{ack, reread, first, edited, third, read}, 0, nil},
		"what is acknowledged later may be later": {[]string{reread, first, edited, ack, read}, 0, nil},
		"what was acknowledged before may not":    {[]string{ack, reread, first, edited, read}, 1, []string{I1}},
		"a message is missed once":                {[]string{ack, reread, first, edited, read, reread, first, edited, read}, 1, []string{I1}},
		"what was there can get lost":             {[]string{ack, reread, first, edited, third, read, reread, read}, 2, []string{I1, I1}},
		"a read-back that broke off says nothing": {[]string{ack, reread, first, reread, first, edited, third, read}, 0, nil},
		"what is forgotten is not read again":     {[]string{reread, first, edited, read, forget, ack, reread, third, read}, 0, nil},
		"what follows it is still looked for":     {[]string{reread, first, edited, read, forget, ack, reread, read}, 1, []string{I1}},
		"what is forgotten may not come again": {
			[]string{reread, first, edited, read, forget, "deliver go eve seq=3 epoch=1 author=ann id=a1 hash=a1"}, 0, []string{I2},
		},
		"the order of an author holds across it": {
			[]string{reread, first, edited, read, forget, "send go ann id=a3 hash=a3", "ack go ann id=a3 seq=3 epoch=1", "ack go ann id=a2 seq=4 epoch=1"}, 0, []string{I4},
		},
		"a real person's message may not be left out": {[]string{ack, reread, first, third, read}, 0, []string{I3}},
	} {
		t.Run(name, func(t *testing.T) {
			checker := New(Options{Foreign: func(author string) bool { return author == "real" }})
			for _, line := range slices.Concat(talk, c.lines) {
				checker.Add(event(t, line))
			}
			var invariants []string
			breaches, _ := checker.Breaches()
			for _, b := range breaches {
				invariants = append(invariants, b.Invariant)
			}
			if checker.Missing() != c.missing || !slices.Equal(invariants, c.invariants) {
				t.Errorf("%d missing and %v, want %d and %v", checker.Missing(), breaches, c.missing, c.invariants)
			}
		})
	}
}

// TestForgetReleasesState checks that the checker's memory does not grow with the number of messages,
// faults and moves.
func TestForgetReleasesState(t *testing.T) {
	c := New(Options{})
	for n := uint64(1); n <= 100; n++ {
		id := fmt.Sprint("a", n)
		for i, e := range []Event{
			{Kind: Fault, Who: "kill"},
			{Kind: Joined, Who: "ann", Epoch: n, Owner: fmt.Sprint("s", n%2)},
			{Kind: Send, Who: "ann", ID: id},
			{Kind: Ack, Who: "ann", ID: id, Seq: n, Epoch: n},
			{Kind: Heal, Who: "kill"},
			{Kind: Reread},
			{Kind: Final, Author: "ann", ID: id, Seq: n, Epoch: n},
			{Kind: Read, Seq: 1},
			{Kind: Forget, Seq: n},
		} {
			e.Room, e.Time = "go", int64(n)*10+int64(i)
			c.Add(e)
		}
	}
	r := c.rooms["go"]
	if kept := len(r.sends) + len(r.records) + len(r.final) + len(*r.orders["ann"]) + len(r.samples) + len(r.ownerChanges) + len(c.report.Events) + len(c.owners); kept != 1 {
		t.Errorf("%d entries remain, want only the current owner", kept)
	}
	if report := c.Finish(); report.Breached != 0 || report.Acknowledged != 100 || report.Moves != 99 {
		t.Errorf("%v, %d acknowledged and %d moves, want no breach, 100 and 99", report.Breaches, report.Acknowledged, report.Moves)
	}
}
