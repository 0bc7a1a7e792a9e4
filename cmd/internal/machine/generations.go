package machine

import (
	"fmt"
	"maps"
	"slices"

	"positivity-exchange/resources/quorum"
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

// ProvesRollbackOf reports whether the sender has seen a later generation of a replica than p has, as after the restore of a
// disk snapshot. That machine has forgotten messages that it confirmed, so its vote could elect a leader without them.
func (r Report) ProvesRollbackOf(p Peer) bool {
	own, isCounted := p.Generations[p.Name]
	return p.Roster.Replicated && isCounted && own < r.Generations[p.Name]
}

// ServesWithout reports whether the sender serves users in a majority that does not need the named machine's vote.
func (r Report) ServesWithout(name string) bool {
	others := slices.DeleteFunc(slices.Clone(r.Routes), func(route string) bool { return route == name })
	return len(r.Nodes) > 0 && quorum.Voters(len(r.Roster.Stores())).IsMajority(len(others)+1)
}

// RolledBack is like OlderCopy for a directory at its recorded address.
func RolledBack(name, witness string) string {
	return OlderCopy(name, witness) + ", as after the restore of a snapshot. " +
		"Start all other machines first, or this one can erase their newer messages. " +
		"If several machines were restored, first copy the newest data directory"
}
