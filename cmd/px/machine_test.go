package main

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
)

func TestMachineListAdvisesARestoreOnlyWithTwoLostMachines(t *testing.T) {
	for states, want := range map[string]bool{
		"up up up": false, "up up down": false, "up checking down": false, "up down down": true, "up damaged down": true,
	} {
		overview := machine.Overview{Replicated: true, Machines: []machine.Status{{State: machine.StateDown}}}
		for _, state := range strings.Fields(states) {
			overview.Machines = append(overview.Machines, machine.Status{Store: true, State: state})
		}
		if got := describeReplication(overview); strings.Contains(got, "px export") != want {
			t.Errorf("%s: got %q", states, got)
		}
	}
}

func TestUnreachableStatusPointsToMachineList(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	refused := errors.New("connection refused")
	for command, want := range map[string]bool{"status": true, "send": false} {
		err := explainUnreachable(refused, command, []string{"10.0.0.1:8080"})
		if !errors.Is(err, refused) || strings.Contains(err.Error(), "px machine list") != want {
			t.Errorf("px %s: got %v", command, err)
		}
	}
}

func TestMachineListAdviceForFiveMachines(t *testing.T) {
	for _, test := range []struct {
		replicas, down     int
		suggests, recovers bool
	}{{3, 0, true, false}, {3, 1, false, false}, {3, 2, false, true}, {5, 0, false, false}, {5, 2, false, false}, {5, 3, false, true}} {
		overview := machine.Overview{Replicated: true, Replicas: test.replicas, Streams: 10, Machines: slices.Concat(
			slices.Repeat([]machine.Status{{Store: true, State: machine.StateDown}}, test.down),
			slices.Repeat([]machine.Status{{Store: true, State: machine.StateUp, Leaders: 2}}, 5-test.down),
		)}
		got := describeReplication(overview)
		if strings.Contains(got, "px machine replicas 5") != test.suggests || strings.Contains(got, "--survivor") != test.recovers {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestStalledRemovalNamesTheSimplestRemedy(t *testing.T) {
	for down, want := range map[string]string{
		"":       "moving replicas: 2 replicas left on leaver",
		"leaver": "leaver, which is down (start that machine, or repeat this command to continue without it)",
		"other":  "other, which is down (start that machine, remove it too if enough remain, or replace it with",
	} {
		machines := []machine.Status{{Name: "other", Store: true}, {Name: "leaver", Store: true, Replicas: 2}}
		for i := range machines {
			if machines[i].Name == down {
				machines[i].State = machine.StateDown
			}
		}
		got := describeRemoval(machines[1], machines)
		if !strings.Contains(got, want) || strings.Contains(got, "waiting") != (down != "") {
			t.Errorf("with %q down: got %q, want %q", down, got, want)
		}
	}
}
