package pending

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"positivity-exchange/client/internal/lineedit"
)

func labelOf(room string) string { return "#" + room }

// randomUser applies transitions as the clients do, and remembers which texts the tracker must still have.
type randomUser struct {
	Tracker
	random  *rand.Rand
	entered int
	unended map[string]bool // the texts that have neither run nor been discarded
}

func (u *randomUser) write() string {
	u.entered++
	text := fmt.Sprint("text ", u.entered)
	u.unended[text] = true
	return text
}

func (u *randomUser) forget(entries []NotSent) {
	for _, one := range entries {
		delete(u.unended, one.Line)
	}
}

func (u *randomUser) changeDestination(d *Destination) {
	switch choice := u.random.IntN(6); {
	case choice == 0:
		u.Fail(d, labelOf(d.Room), "it does not exist")
	case choice == 1:
		d.Arrive("tea", 0)
	case choice == 2 && d.Draft.Empty():
		d.Draft = lineedit.NewInput(u.write())
	case choice == 3 && len(d.Lines) > 0:
		u.Park(d.Room, d.Thread, d.Lines[0])
		d.Lines = d.Lines[1:]
	case choice == 4 && !u.HasEnded(d): // Its lines run, and its room gets the draft.
		for _, line := range d.Lines {
			delete(u.unended, line.Typed)
		}
		delete(u.unended, d.Draft.Own())
		u.End(d)
	default:
		d.Lines = append(d.Lines, Intent{Typed: u.write()})
	}
}

func (u *randomUser) act() {
	switch choice := u.random.IntN(14); {
	case choice == 0:
		u.Depart("go", 0, []string{"", "#tea"}[u.random.IntN(2)])
	case choice == 1:
		u.Return()
	case choice == 2:
		u.Request(&NotSent{Line: u.write()})
	case choice == 3 && len(u.unconfirmed) > 0:
		u.Respond(u.unconfirmed[0], true)
	case choice == 4:
		u.AddAction(&Action{Kind: ActionEdit, Input: NotSent{Line: u.write()}}, "")
	case choice == 5 && len(u.actions) > 0:
		u.forget([]NotSent{u.actions[0].Input})
		u.EndAction(u.actions[0])
	case choice == 6 && len(u.notSent) > 1:
		u.forget(u.notSent[1:2])
		u.Recall(1, 2)
	case choice == 7:
		u.forget(u.Take(func(one NotSent) bool { return one.For == "#tea" }))
	case choice == 8:
		u.forget(u.notSent)
		u.Discard()
	case len(u.destinations) > 0:
		u.changeDestination(u.destinations[u.random.IntN(len(u.destinations))])
	}
}

// Each step also saves, which must not change what the next save finds.
func TestEveryLineRunsWaitsIsListedOrWasDiscarded(t *testing.T) {
	for seed := range uint64(100) {
		u := randomUser{random: rand.New(rand.NewPCG(seed, 0)), unended: map[string]bool{}}
		for step := range 100 {
			u.act()
			var got []string
			for _, one := range slices.Concat(u.AtExit(labelOf), u.InterruptedActions()) {
				got = append(got, one.Line)
			}
			slices.Sort(got)
			if want := slices.Sorted(maps.Keys(u.unended)); !slices.Equal(got, want) {
				t.Fatalf("seed %d, step %d: an exit would keep %q, want %q", seed, step, got, want)
			}
		}
	}
}

func TestCopiesOfATrackerKeepTheirOwnLists(t *testing.T) {
	var first Tracker
	first.KeepText("#go", "a", "b", "c")
	second := first
	first.KeepText("#go", "first")
	second.KeepText("#go", "second")
	if got := first.NotSent()[3].Line; got != "first" {
		t.Errorf("got %q, want %q", got, "first")
	}
}
