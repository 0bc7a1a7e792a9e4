package machine

import (
	"fmt"
	"maps"
)

const generationsFile = "generations.json"

// Generations tells an outdated copy of a data directory from its original. It has a counter for each machine with a
// store, which that machine increments when it starts, stops or has stored messages. A machine reports its counter only
// once that is on its disk, so even after a power failure no other machine knows a higher one.
type Generations map[string]uint64

// savedGenerations is the content of generationsFile.
type savedGenerations struct {
	Machines Generations `json:"machines"`
}

// LoadGenerations returns the counters in a data directory. Releases up to 0.8.0 save none.
func LoadGenerations(dir string) (Generations, error) {
	var saved savedGenerations
	err := readJSON(dir, generationsFile, &saved)
	return saved.Machines, err
}

// Save writes the counters to a data directory, so that they survive a power failure.
func (g Generations) Save(dir string) error {
	return writeJSON(dir, generationsFile, savedGenerations{g})
}

// Merge returns a new value with the higher counter of each machine.
func (g Generations) Merge(other Generations) Generations {
	merged := Generations{}
	maps.Copy(merged, g)
	for name, n := range other {
		merged[name] = max(merged[name], n)
	}
	return merged
}

// IsOlderCopy reports whether witness knows p's machine at another address, and in a later generation.
func (p Peer) IsOlderCopy(witness Peer) bool {
	claimed, _ := p.Roster.Find(p.Name)
	recorded, known := witness.Roster.Find(p.Name)
	own, isCounted := p.Generations[p.Name]
	return known && isCounted && claimed.Addr != recorded.Addr && own < witness.Generations[p.Name]
}

// OlderCopy describes the evidence that a witness has against a data directory.
func OlderCopy(name, witness string) string {
	return fmt.Sprintf("it is a copy of machine %s, and older than what machine %s last saw of the original", name, witness)
}
