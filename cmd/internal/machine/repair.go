package machine

import (
	"slices"
	"time"
)

// A machine repairs itself at most MaxRepairs times within repairPeriod. A disk that keeps failing needs an operator,
// and each repair makes the other machines send all their data.
const MaxRepairs, repairPeriod = 3, 24 * time.Hour

// Repair records that a machine has given up its name and its damaged replicas.
type Repair struct {
	Name string    `json:"name"` // the machine's name until then
	At   time.Time `json:"at"`
}

// MayRepair reports whether the limit on repairs allows another one.
func (s State) MayRepair(now time.Time) bool {
	return len(s.Repairs) < MaxRepairs || now.Sub(s.Repairs[len(s.Repairs)-MaxRepairs].At) >= repairPeriod
}

// BeginRepair makes the machine a new one that joins as the replacement of itself. It takes a new name, because a Raft
// voter must not forget what it has acknowledged.
func (s *State) BeginRepair(name string, now time.Time) {
	s.Repairs = append(slices.Clone(s.Repairs), Repair{Name: s.Name, At: now.UTC().Truncate(time.Second)})
	s.Roster = s.Roster.With(Member{Name: name, Addr: s.Self().Addr})
	s.Name, s.Replaces = name, s.Name
	s.Joining, s.Repairing = true, true
}
