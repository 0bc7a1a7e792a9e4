package balance

import "positivity-exchange/membership"

// The CPU time of a shard on SQLite, in microseconds, at 500 messages a second in 200 rooms. The two costs follow from
// runs with 1 and 30 readers in each room. Plans depend only on the ratio.
const (
	recordCost   = 450
	deliveryCost = 15
)

// Cost returns the estimated CPU time, in microseconds, of storing a record and sending it to a number of connections.
func Cost(connections int) uint64 { return recordCost + deliveryCost*uint64(connections) }

// Load is the estimated CPU use of each partition, in cores.
type Load [membership.Partitions]float64

// Total returns the load of all partitions.
func (l *Load) Total() (total float64) {
	for _, load := range l {
		total += load
	}
	return total
}

// Largest returns the partition with the highest load.
func (l *Load) Largest() (largest int) {
	for p, load := range l {
		if load > l[largest] {
			largest = p
		}
	}
	return largest
}

// LowerBound returns the least load that the busiest of a number of shards can have: the mean, or the largest partition's.
func (l *Load) LowerBound(shards int) float64 {
	return max(l.Total()/float64(shards), l[l.Largest()])
}
