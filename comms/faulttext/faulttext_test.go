package faulttext

import (
	"testing"

	"positivity-exchange/comms"
)

func TestCausesComeFirstInPlainWords(t *testing.T) {
	const timeout = ": refused by the room log: no answer in time: stream px-roll: context deadline exceeded"
	rows := []struct {
		released string
		position int
		want     string
	}{
		{
			"changes of names are not known, since the names cannot be read" + timeout, 3,
			"the accounts cannot be read, so blocks and other account changes are delayed: storage did not respond in time: stream px-roll",
		},
		{
			"the shard is cut off from the room log: roll: the room log did not answer: outcome unknown: no answer in time", 4,
			"the shard cannot write its heartbeats: a write is unconfirmed: storage did not respond in time",
		},
		{"rooms cannot be opened: refused by the room log", 5, "rooms cannot be opened: storage rejected the request"},
		{"the store has not answered for 3s", 2, "storage has not responded for 3s"},
		{"machine m1 is short of CPU time", 0, "machine m1 is short of CPU time"},
		{"/$1/partitions, which has its rooms, is missing", 1, "the storage directory /$1/partitions is missing"},
	}
	var faults []comms.Fault
	for _, row := range rows {
		faults = append(faults, comms.Fault{What: row.released})
	}
	plain := Plain(faults)
	for i, row := range rows {
		if got := plain[row.position].What; got != row.want {
			t.Errorf("fault %d is %q, want %q", row.position, got, row.want)
		}
		if faults[i].What != row.released {
			t.Errorf("the caller's fault has changed to %q", faults[i].What)
		}
	}
}
