package clocks

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestLastSharedSkipsNoNewRecord(t *testing.T) {
	const old, lost, restored, now, future = 100, 200, 300, 400, 1e9
	for name, test := range map[string]struct {
		stored     []uint64 // the epochs of the records; the first two are shared
		read, want uint64   // the epoch of the reader's record 4, and where it resumes
	}{
		"a lost tail":                  {[]uint64{old, lost, restored, restored}, lost, 2},
		"a lost epoch":                 {[]uint64{old, old, restored, restored}, lost, 2},
		"nothing new":                  {[]uint64{old, old}, lost, 2},
		"a lost era":                   {[]uint64{old, old, restored, restored}, Era + lost, 2},
		"a lost era, and little new":   {[]uint64{old, old, restored}, Era + lost, 2},
		"all in a later era":           {[]uint64{old, Era + old, Era + restored}, Era + lost, 2},
		"a lost epoch from the future": {[]uint64{old, old, restored}, future, 0},
		"a kept epoch from the future": {[]uint64{old, future, Era + restored}, future, 2},
		"restored with a slow clock":   {[]uint64{old, old, old + 1, old + 2}, lost, 0},
	} {
		got, err := LastShared(comms.Position{Seq: 4, Epoch: test.read}, 0, time.UnixMilli(now), func(seq uint64) (uint64, error) {
			if seq > uint64(len(test.stored)) {
				return 0, nil
			}
			return test.stored[seq-1], nil
		})
		if err != nil || got != test.want {
			t.Errorf("%s: got %d, %v, want %d", name, got, err, test.want)
		}
	}
}
