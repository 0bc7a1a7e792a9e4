package admin

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
)

func TestOnlyTheLastShardOfAMachineStopsItsStore(t *testing.T) {
	var report comms.StatusReport
	for _, node := range []string{
		"m000001 router active", "m000001-s1 shard active", "s1 shard active",
		"m000002 router active", "m000002-s1 shard active", "m000002-s2 shard active",
		"m000003 router active", "m000003-s1 shard draining", "m000003-s2 shard active",
		"m000004-s1 shard active", // a machine without a store
		"eu router active", "eu-s1 shard active",
	} {
		f := strings.Fields(node)
		report.Members = append(report.Members, comms.MemberStatus{Name: f[0], Role: f[1], State: f[2]})
	}
	for shard, want := range map[string]bool{
		"m000001-s1": true, "s1": false, "m000002-s1": false, "m000003-s2": true, "m000004-s1": false, "eu-s1": false,
	} {
		if _, got := machineStoppedBy(report, shard); got != want {
			t.Errorf("draining %s stops a store: %v, want %v", shard, got, want)
		}
	}
}

func TestDrainRisk(t *testing.T) {
	up, down := machine.Status{Name: "m2", Store: true, State: machine.StateUp}, machine.Status{Name: "m2", Store: true, State: machine.StateDown}
	for name, test := range map[string]struct {
		other          machine.Status
		healthy        int
		replicated     bool
		warns, refuses bool
	}{
		"healthy":                  {up, 10, true, false, false},
		"catching up":              {up, 9, true, true, false},
		"down":                     {down, 0, true, true, true},
		"down, unnoticed by NATS":  {down, 10, true, true, true},
		"damaged":                  {machine.Status{Name: "m2", Store: true, State: machine.StateDamaged}, 0, true, true, true},
		"checking":                 {machine.Status{Name: "m2", Store: true, State: machine.StateChecking}, 0, true, true, true},
		"down, without a store":    {machine.Status{Name: "m2", State: machine.StateDown}, 10, true, false, false},
		"down, before a migration": {down, 0, false, false, false},
	} {
		self := machine.Status{Name: "m1", Store: true, State: machine.StateUp}
		overview := machine.Overview{Replicated: test.replicated, Streams: 10, HealthyStreams: test.healthy, Machines: []machine.Status{self, test.other}}
		if got := drainRisk(overview, "m1-s1", "m1"); (got.Reason != "") != test.warns || got.Outage != test.refuses {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestFiveReplicasAllowADrainWhileAMachineIsDown(t *testing.T) {
	down := machine.Status{Name: "m2", Store: true, State: machine.StateDown}
	overview := machine.Overview{Replicated: true, Streams: 10, Tolerance: 1, Machines: []machine.Status{down}}
	if got := drainRisk(overview, "m1-s1", "m1"); got != (DrainRisk{}) {
		t.Errorf("got %+v, want no risk", got)
	}
}
