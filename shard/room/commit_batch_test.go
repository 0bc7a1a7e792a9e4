package room

import (
	"testing"

	"positivity-exchange/shard/roomlog"
)

// TestChangeIsBatchedSeparately matters because a rejected change would otherwise also fail the messages of other
// rooms.
func TestChangeIsBatchedSeparately(t *testing.T) {
	r, effects, operator := Open("go", InitialState{}, Limits{}), Effects{}, &Person{Operator: true}
	r.Propose(&effects, operator, roomlog.KindSet, "1", &Change{Decide: func(*roomlog.Record) (bool, error) { return true, nil }})
	others := []roomlog.Record{{Room: "tea"}}
	if got := r.BeginBatch(&effects, others, 10, 1, 0); len(got) != 1 || r.BatchIsChange() {
		t.Errorf("the change was batched with other records: %+v", got)
	}
	if got := r.BeginBatch(&effects, nil, 10, 1, 0); len(got) != 1 || !r.BatchIsChange() {
		t.Errorf("the change is not in the next batch: %+v", got)
	}
}
