package shard

import (
	"testing"
	"time"
)

// TestIdlePartitionsAreMaintainedLessOften also checks that maintenance runs on every tick while users may still
// reconnect.
func TestIdlePartitionsAreMaintainedLessOften(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		about                  string
		usedAgo, maintainedAgo time.Duration
		due                    bool
	}{
		{"somebody speaks", 0, maintainInterval, true},
		{"people have left a moment ago", reconnectGrace, maintainInterval, true},
		{"the partition has moved here", moveGrace, maintainInterval, true},
		{"all are silent", time.Minute, maintainInterval, false},
		{"all are silent, and it is time", time.Minute, quietInterval, true},
	} {
		p := &partition{usedAt: now.Add(-c.usedAgo), maintainedAt: now.Add(-c.maintainedAgo)}
		if due := p.isMaintenanceDue(now); due != c.due {
			t.Errorf("%s: due %t", c.about, due)
		}
	}
}
