package jetstreamlog

import (
	"slices"
	"sync"
)

// A password that was posted by mistake must not wait for the erasure of a deleted user's history. The owner of a partition
// therefore remembers the records that were changed on their own. After a restart, only the order of erasure.nextRoom remains.

const (
	maxIndividualChanges = 10  // an append that changes more records is bulk work
	maxUrgentRecords     = 100 // per partition
	maxUrgentBlocks      = 10  // a record with more versions to erase becomes bulk work
)

// urgentErasures holds the records that are erased first, the most recent one last.
type urgentErasures struct {
	mu      sync.Mutex
	records []urgentRecord
}

type urgentRecord struct {
	room   string
	seq    uint64
	blocks int // rewritten so far
}

func (u *urgentErasures) add(room string, seq uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.records = append(u.records[max(len(u.records)+1-maxUrgentRecords, 0):], urgentRecord{room: room, seq: seq})
}

func (u *urgentErasures) isWaiting() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.records) > 0
}

// next returns the room of the most recent record that is still listed, and its index in that room's entry.
func (u *urgentErasures) next(list erasureList) (room string, index int, ok bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i, r := range slices.Backward(u.records) {
		if index := slices.Index(list[r.room], r.seq); index >= 0 && r.blocks < maxUrgentBlocks {
			return r.room, index, true
		}
		u.records = u.records[:i]
	}
	return "", 0, false
}

// charge attributes blocks to the record that next has returned last.
func (u *urgentErasures) charge(blocks int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if n := len(u.records); n > 0 {
		u.records[n-1].blocks += blocks
	}
}
