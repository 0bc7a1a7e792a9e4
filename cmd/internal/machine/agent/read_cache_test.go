package agent

import (
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

func TestOnlyPlannedMovesLeaveTheReadCacheIntact(t *testing.T) {
	up := machine.Integrity{State: machine.StateUp}
	diverged := machine.Integrity{State: machine.StateDiverged, Diverged: []string{"px-records-1"}}
	for _, tc := range []struct {
		name      string
		stages    []machine.Stage
		integrity machine.Integrity
		silence   time.Duration
		want      bool
	}{
		{"balanced", []machine.Stage{machine.Active}, up, -time.Hour, true},
		{"removed while running", []machine.Stage{machine.Leaving, machine.Removed}, up, time.Hour, true},
		{"down, and not marked as replaced yet", []machine.Stage{machine.Active}, up, time.Hour, false},
		{"repaired just now", []machine.Stage{machine.Removed}, up, -time.Hour, false},
		{"damaged", []machine.Stage{machine.Active}, machine.Integrity{State: machine.StateDamaged}, -time.Hour, false},
		{"removed because it diverged", []machine.Stage{machine.Leaving, machine.Removed}, diverged, time.Hour, false},
	} {
		a := &Agent{}
		a.peers.byName = map[string]peerReport{"m2": {at: time.Now().Add(-tc.silence), integrity: tc.integrity}}
		for _, stage := range tc.stages {
			roster := machine.Roster{Members: []machine.Member{{Name: "m2", Stage: stage}}}
			a.file = machine.NewFile(t.TempDir(), machine.State{Roster: roster})
			a.noteLeaving(roster)
		}
		if got := a.isStoreIntact("m2"); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}
