package client

import "testing"

// Copying all records on each acknowledgement would dominate the time needed to post a long file.
func TestOutboxIsEmptiedInPlace(t *testing.T) {
	const n = 1000
	b := outbox{records: make([]*outgoing, n)}
	for i := range b.records {
		b.records[i] = &outgoing{Pending: Pending{Seen: uint64(i)}}
	}
	if third := b.take(2); third.Seen != 2 || b.records[0].Seen != 0 || b.records[1].Seen != 1 || b.records[2].Seen != 3 {
		t.Errorf("took %d and left %d, %d, %d", third.Seen, b.records[0].Seen, b.records[1].Seen, b.records[2].Seen)
	}
	if allocs := testing.AllocsPerRun(n/2, func() { b.take(0) }); allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
}
