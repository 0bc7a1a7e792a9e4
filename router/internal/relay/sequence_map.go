package relay

import "slices"

// seqMap maps the entry numbers of a ring buffer, which are consecutive (1, 2, 3 ...), to the sequence numbers of a
// room's records. The sequence numbers skip records that the ring buffer omits, and go backwards where storage has lost
// the newest records.
type seqMap struct {
	newest uint64   // last ring number assigned; 0 if none
	runs   []seqRun // ranges of consecutive sequences, sorted by their first ring number
}

// seqRun is a range of ring buffer numbers that map to consecutive record sequences.
type seqRun struct{ first, sequence uint64 } // the run's first ring number, and the sequence that it maps to

// add assigns the next ring number to a record's sequence, and returns the number.
func (n *seqMap) add(sequence uint64) uint64 {
	if n.newest == 0 || n.sequence(n.newest)+1 != sequence {
		n.runs = append(n.runs, seqRun{n.newest + 1, sequence})
	}
	n.newest++
	return n.newest
}

// sequence returns the record sequence for a ring number that add has returned.
func (n *seqMap) sequence(number uint64) uint64 {
	i, found := slices.BinarySearchFunc(n.runs, number, func(r seqRun, number uint64) int {
		switch {
		case r.first < number:
			return -1
		case r.first > number:
			return 1
		}
		return 0
	})
	if !found {
		i--
	}
	return n.runs[i].sequence + number - n.runs[i].first
}
