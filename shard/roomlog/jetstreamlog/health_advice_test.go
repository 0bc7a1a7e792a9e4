package jetstreamlog

import (
	"strings"
	"testing"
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
		if got := l.noMajorityRemedy(running); strings.Contains(got, RestoreFromSurvivor) != want {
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
		"no leader":             {l.noMajorityRemedy(1), false},
	} {
		if !strings.HasPrefix(test.remedy, "check the network") {
			t.Errorf("%s: got %q, want the network first", name, test.remedy)
		}
		if got := strings.Contains(test.remedy, "--replaces"); got != test.replaces {
			t.Errorf("%s: got %q, want a replacement: %t", name, test.remedy, test.replaces)
		}
	}
}
