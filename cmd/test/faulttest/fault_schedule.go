package faulttest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Phase is a part of a schedule: episodes, each with a start time within the phase. The
// next phase begins once all are over and the cluster has converged.
type Phase []Entry

// Entry is one planned episode.
type Entry struct {
	Nemesis string
	At      time.Duration
	Length  time.Duration
	Seed    uint64
}

func (e Entry) String() string {
	return fmt.Sprintf("%s at %s for %s", e.Nemesis, e.At.Round(time.Millisecond), e.Length.Round(time.Millisecond))
}

// RandomSchedule generates a schedule of about the given length from a seed. Phases in the first half have one episode,
// and those in the second half two or three that overlap. Nemeses are picked in shuffled order, so each is used once
// before any repeats.
func RandomSchedule(seed uint64, nemeses []Nemesis, length time.Duration) (phases []Phase) {
	r := rand.New(rand.NewPCG(seed, 0))
	var deck []Nemesis
	deal := func() Nemesis {
		if len(deck) == 0 {
			deck = slices.Clone(nemeses)
			r.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
		}
		n := deck[0]
		deck = deck[1:]
		return n
	}
	entry := func(at time.Duration) Entry {
		n := deal()
		return Entry{n.Name, at, n.MinLength + time.Duration(r.Int64N(int64(n.MaxLength-n.MinLength)+1)), r.Uint64()}
	}
	for total := time.Duration(0); total < length; {
		phase := Phase{entry(0)}
		if total >= length/2 {
			for range 1 + r.IntN(2) {
				phase = append(phase, entry(time.Duration(r.Int64N(int64(phase[0].Length)+1))))
			}
		}
		took := time.Duration(0)
		for _, e := range phase {
			took = max(took, e.At+e.Length)
		}
		total += took + quietTime
		phases = append(phases, phase)
	}
	return phases
}

// SequentialSchedule returns a schedule that runs the named nemeses one after another, each for its minimum length.
func SequentialSchedule(seed uint64, names ...string) (phases []Phase) {
	r := rand.New(rand.NewPCG(seed, 0))
	for _, name := range names {
		n, err := nemesisByName(name)
		if err != nil {
			panic(err) // a test with a misspelled name must not pass
		}
		phases = append(phases, Phase{{name, 0, n.MinLength, r.Uint64()}})
	}
	return phases
}

func nemesisByName(name string) (Nemesis, error) {
	all := slices.Concat(Nemeses(), MachineNemeses(), machineDiskNemeses())
	if i := slices.IndexFunc(all, func(n Nemesis) bool { return n.Name == name }); i >= 0 {
		return all[i], nil
	}
	var names []string
	for _, n := range all {
		names = append(names, n.Name)
	}
	return Nemesis{}, fmt.Errorf("there is no nemesis %q; there are %s", name, strings.Join(names, ", "))
}

// quietTime is the idle time after a phase, which provides the baseline for pauses.
const quietTime = 3 * time.Second
