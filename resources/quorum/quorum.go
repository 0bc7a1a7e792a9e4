// Package quorum has the arithmetic of replicated streams, for the machines that hold them and the nodes that use them.
package quorum

// Voters is the number of replicas that vote in a Raft group. While replicas are added, moved or removed, it differs
// from the configured number.
type Voters int

// Default is the number of replicas of a new cluster's streams. Two would be worse than one, because the loss of either
// would stop all writes.
const Default = 3

// Reported returns the Voters for a number from another machine. A group that has lost a voter is about to get
// another, so the result is at least Default.
func Reported(voters int) Voters { return Voters(max(voters, Default)) }

// Majority returns how many replicas must store a write, or elect a leader. Any two majorities share a replica.
func (v Voters) Majority() int { return int(v)/2 + 1 }

// IsMajority reports whether that many replicas are a majority.
func (v Voters) IsMajority(replicas int) bool { return replicas >= v.Majority() }

// Tolerance returns how many of the working replicas may fail before the majority is lost.
func (v Voters) Tolerance(working int) int { return max(working-v.Majority(), 0) }

// Survives reports whether a majority remains without that many replicas.
func (v Voters) Survives(failed int) bool { return v.IsMajority(int(v) - failed) }
