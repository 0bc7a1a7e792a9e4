package jetstreamlog

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyTheLocalServerHasTimeToRejoin(t *testing.T) {
	opened := time.Now()
	local := &Embedded{LocalName: "m1", Opened: opened}
	for name, test := range map[string]struct {
		embedded *Embedded
		server   string
		after    time.Duration
		want     bool
	}{
		"just started":    {local, "m1", time.Second, true},
		"still away":      {local, "m1", rejoinGrace, false},
		"another machine": {local, "m2", time.Second, false},
		"separate shard":  {&Embedded{}, "m1", time.Second, false},
		"external NATS":   {nil, "m1", time.Second, false},
	} {
		if got := test.embedded.isRejoining(test.server, opened.Add(test.after)); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestAnElectionDoesNotAdviseARestore(t *testing.T) {
	l := &Log{embedded: &Embedded{}}
	for running, want := range []bool{true, true, false, false} {
		if got := l.noMajorityRemedy(make(disks, running)); strings.Contains(got, RestoreFromSurvivor) != want {
			t.Errorf("%d machines run: got %q", running, got)
		}
	}
}

// A machine that is cut off cannot tell whether the others have stopped.
func TestAdviceForSilentMachinesBeginsWithTheNetwork(t *testing.T) {
	l := &Log{embedded: &Embedded{}}
	for name, test := range map[string]struct {
		remedy   string
		replaces bool
	}{
		"one machine is silent": {l.lostServerRemedy("m2", true), true},
		"both are silent":       {l.lostServerRemedy("m2", false), false},
		"no leader":             {l.noMajorityRemedy(disks{{}}), false},
	} {
		if !strings.HasPrefix(test.remedy, "check the network") {
			t.Errorf("%s: got %q, want the network first", name, test.remedy)
		}
		if got := strings.Contains(test.remedy, "--replaces"); got != test.replaces {
			t.Errorf("%s: got %q, want a replacement: %t", name, test.remedy, test.replaces)
		}
	}
}

// threeOfFive returns the measurements of a cluster whose machines d and e are down.
func threeOfFive() disks {
	layout := Layout{Stores: map[string]string{"A": "a", "B": "b", "C": "c", "D": "d", "E": "e"}}
	return disks{{Machine: "a", Layout: layout}, {Machine: "b"}, {Machine: "c"}}
}

func TestMajorityAndAbsentServersOfAStream(t *testing.T) {
	heard := func(name string) replica { return replica{Name: name, Active: time.Millisecond} }
	silent := func(name string) replica { return replica{Name: name, Active: time.Minute} }
	unheard := func(name string) replica { return replica{Name: name, Lag: 1} }
	for name, test := range map[string]struct {
		leader   string
		replicas []replica
		majority bool
		absent   string
	}{
		"unreplicated":              {"", nil, true, ""},
		"one is down":               {"a", []replica{heard("b"), silent("d")}, true, "d"},
		"down before the election":  {"a", []replica{heard("b"), unheard("d")}, true, "d"},
		"just elected":              {"a", []replica{heard("b"), unheard("c")}, true, ""},
		"down before the start":     {"a", []replica{heard("b"), {Name: "unknown", Peer: "D", Offline: true}}, true, "d"},
		"one after the other":       {"a", []replica{unheard("d"), silent("e")}, false, "d e"},
		"no leader":                 {"", []replica{{Name: "a"}, {Name: "d"}, silent("e")}, false, "d e"},
		"an election":               {"", []replica{{Name: "a"}, silent("b"), silent("d")}, false, "d"},
		"two of five replicas":      {"a", []replica{heard("b"), heard("c"), silent("d"), unheard("e")}, true, "d e"},
		"new replicas have no vote": {"a", []replica{{Pending: true}, {Pending: true}, silent("d"), silent("e")}, false, "d e"},
	} {
		var info streamInfo
		info.Cluster.Leader, info.Cluster.Replicas = test.leader, test.replicas
		if got := info.leaderHasMajority(followerTimeout); got != test.majority {
			t.Errorf("%s: has a majority: %t, want %t", name, got, test.majority)
		}
		if got, _ := info.missingReplicas(threeOfFive()); strings.Join(got, " ") != test.absent {
			t.Errorf("%s: %q are absent, want %q", name, got, test.absent)
		}
	}
}

func TestLostMajorityNamesTheMachinesThatAreDown(t *testing.T) {
	l := &Log{embedded: &Embedded{}}
	if got := l.noMajorityRemedy(threeOfFive()); !strings.Contains(got, "machines d, e,") || !strings.Contains(got, RestoreFromSurvivor) {
		t.Errorf("got %q, want both machines and the recovery", got)
	}
}

// Every server receives each query, so needless ones cost a cluster the square of its size.
func TestStreamsAreQueriedOnlyIfAServerHasMissedAReport(t *testing.T) {
	layout := Layout{Stores: map[string]string{"a": "m1", "b": "m2"}}
	for silence, want := range map[time.Duration]bool{0: true, repeatInterval: true, 2 * repeatInterval: false} {
		synctest.Test(t, func(t *testing.T) {
			l, now := &Log{}, time.Now()
			l.healthyAt.Store(&now)
			l.disks.byMachine = map[string]diskReport{
				"m1": {disk{Machine: "m1", Layout: layout}, now},
				"m2": {disk{Machine: "m2", Layout: layout}, now.Add(-silence)},
			}
			if got := l.streamsSeemHealthy(); got != want {
				t.Errorf("after a silence of %s: got %v, want %v", silence, got, want)
			}
		})
	}
}
