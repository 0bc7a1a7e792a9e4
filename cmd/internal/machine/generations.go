package machine

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"positivity-exchange/resources/quorum"
)

const generationsFile = "generations.json"

// maxRuns is the number of its starts that a machine remembers.
const maxRuns = 16

// Generation tells an outdated copy of a data directory from its original. A machine with a store begins a generation when
// it starts, stops or has stored messages. It reports one only once that is on its disk, so even after a power failure no
// other machine knows a later one.
type Generation struct {
	Number uint64 `json:"number"`
	Runs   []Run  `json:"runs"` // oldest first
}

// Run identifies the process that began the generations from First on. A restored snapshot uses the numbers of the lost
// generations again, but in another run.
type Run struct {
	First   uint64 `json:"first"`
	Started int64  `json:"started"` // Unix milliseconds
}

// Next returns the generation that follows g, in a process that started at the given time.
func (g Generation) Next(started time.Time) Generation {
	g.Number++
	if g.runOf(g.Number) != started.UnixMilli() {
		kept := g.Runs[max(0, len(g.Runs)+1-maxRuns):]
		g.Runs = append(slices.Clone(kept), Run{First: g.Number, Started: started.UnixMilli()})
	}
	return g
}

// runOf returns Run.Started for a generation's number, or 0 if that run is forgotten.
func (g Generation) runOf(number uint64) int64 {
	for _, run := range slices.Backward(g.Runs) {
		if run.First <= number {
			return run.Started
		}
	}
	return 0
}

// abandons reports whether g continues a copy that was made before the other generation began.
func (g Generation) abandons(other Generation) bool {
	common := min(g.Number, other.Number)
	own, others := g.runOf(common), other.runOf(common)
	if own == 0 || others == 0 || other.hasRun(own) {
		return false
	}
	return g.hasRun(others) || own > others // The clock decides only if neither run descends from the other.
}

func (g Generation) hasRun(started int64) bool {
	return slices.ContainsFunc(g.Runs, func(run Run) bool { return run.Started == started })
}

// precedes reports whether the other generation continues g.
func (g Generation) precedes(other Generation) bool {
	return g.Number < other.Number && !g.abandons(other) && !other.abandons(g)
}

// lacks reports whether a data directory in generation g has never been in the other one.
func (g Generation) lacks(other Generation) bool {
	return g.Number < other.Number || g.abandons(other) || other.abandons(g)
}

// Generations has the latest known generation of each machine with a store.
type Generations map[string]Generation

// savedGenerations is the content of generationsFile.
type savedGenerations struct {
	Machines Generations `json:"machines"`
}

// LoadGenerations returns the generations in a data directory. Releases up to 0.8.0 save none.
func LoadGenerations(dir string) (Generations, error) {
	var saved savedGenerations
	err := readJSON(dir, generationsFile, &saved)
	return saved.Machines, err
}

// Save writes the generations to a data directory, so that they survive a power failure.
func (g Generations) Save(dir string) error {
	return writeJSON(dir, generationsFile, savedGenerations{g})
}

// Merge returns a new value with the later generation of each machine.
func (g Generations) Merge(other Generations) Generations {
	merged := Generations{}
	maps.Copy(merged, g)
	for name, generation := range other {
		if g[name].precedes(generation) || generation.abandons(g[name]) {
			merged[name] = generation
		}
	}
	return merged
}

// SkipTo returns g with the named machine's generation from seen, if that continues the one in g.
func (g Generations) SkipTo(name string, seen Generations) Generations {
	if !g[name].precedes(seen[name]) {
		return g
	}
	return g.Merge(Generations{name: seen[name]})
}

// Equal reports whether both values have the same generations.
func (g Generations) Equal(other Generations) bool {
	return maps.EqualFunc(g, other, func(a, b Generation) bool { return !a.lacks(b) && !b.lacks(a) })
}

// AbandonedBy returns a machine that was restored to before the generation in g, and has since formed a majority that
// knew nothing of that generation. The holder of g may then have the only copy of some messages, which Raft would erase.
func (g Generations) AbandonedBy(other Generations) (restored string, found bool) {
	for name, generation := range other {
		if generation.abandons(g[name]) {
			return name, true
		}
	}
	return "", false
}

// IsOlderCopy reports whether witness knows p's machine at another address, and in a generation that p lacks.
func (p Peer) IsOlderCopy(witness Peer) bool {
	claimed, _ := p.Roster.Find(p.Name)
	recorded, known := witness.Roster.Find(p.Name)
	own, isCounted := p.Generations[p.Name]
	return known && isCounted && claimed.Addr != recorded.Addr && own.lacks(witness.Generations[p.Name])
}

// OlderCopy describes the evidence that a witness has against a data directory.
func OlderCopy(name, witness string) string {
	return fmt.Sprintf("it is a copy of machine %s, and older than what machine %s last saw of the original", name, witness)
}

// ProvesRollbackOf reports whether the sender has seen a later generation of a replica than p has, as after the restore of a
// disk snapshot. That machine has forgotten messages that it confirmed, so its vote could elect a leader without them.
func (r Report) ProvesRollbackOf(p Peer) bool {
	own, isCounted := p.Generations[p.Name]
	return p.Roster.Replicated && isCounted && own.precedes(r.Generations[p.Name])
}

// ServesWithout reports whether the sender serves users in a majority that does not need the named machine's vote.
func (r Report) ServesWithout(name string) bool {
	others := slices.DeleteFunc(slices.Clone(r.Routes), func(route string) bool { return route == name })
	return len(r.Nodes) > 0 && quorum.Voters(len(r.Roster.Stores())).IsMajority(len(others)+1)
}

// RolledBack is like OlderCopy for a directory at its recorded address.
func RolledBack(name, witness string) string {
	return fmt.Sprintf("machine %s has seen a later state of machine %s, as after the restore of a snapshot. "+
		"This directory could erase newer messages, so it runs only while a majority serves without it", witness, name)
}
