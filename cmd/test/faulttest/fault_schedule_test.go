package faulttest

import (
	"os"
	"os/exec"
	"reflect"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/child"
)

func TestASeedReplaysItsSchedule(t *testing.T) {
	one, two := RandomSchedule(7, Nemeses(), 20*time.Minute), RandomSchedule(7, Nemeses(), 20*time.Minute)
	if !reflect.DeepEqual(one, two) {
		t.Error("the same seed gave a different schedule")
	}
	if reflect.DeepEqual(one, RandomSchedule(8, Nemeses(), 20*time.Minute)) {
		t.Error("a different seed gave the same schedule")
	}
}

func TestAScheduleHasEveryNemesisAndOverlapsInItsSecondHalf(t *testing.T) {
	phases := RandomSchedule(1, Nemeses(), 20*time.Minute)
	seen := map[string]bool{}
	overlaps := 0
	for i, phase := range phases {
		for _, e := range phase {
			n, err := nemesisByName(e.Nemesis)
			if err != nil {
				t.Fatal(err)
			}
			if e.Length < n.MinLength || e.Length > n.MaxLength {
				t.Errorf("%s has a length outside %s to %s", e, n.MinLength, n.MaxLength)
			}
			seen[e.Nemesis] = true
		}
		if len(phase) > 1 {
			overlaps++
			if i < len(phases)/4 {
				t.Errorf("phase %d of %d overlaps: %v", i, len(phases), phase)
			}
		}
	}
	if len(seen) != len(Nemeses()) || overlaps == 0 {
		t.Errorf("%d nemeses of %d, %d phases that overlap", len(seen), len(Nemeses()), overlaps)
	}
}

func TestNemesisDefinitionsAreValid(t *testing.T) {
	seen := map[string]bool{}
	for _, n := range Nemeses() {
		if seen[n.Name] || n.Run == nil || n.MinLength <= 0 || n.MaxLength < n.MinLength {
			t.Errorf("%+v", n)
		}
		seen[n.Name] = true
	}
	if _, err := nemesisByName("no such"); err == nil {
		t.Error("an unknown name is known")
	}
}

// TestRestartedShardStaysClaimed checks that the claim lasts until the episode that stopped the shard is
// over.
func TestRestartedShardStaysClaimed(t *testing.T) {
	c := &Cluster{claimed: map[string]bool{}}
	starts := func(name string) *Process {
		sleeper, err := child.Start(exec.Command("sleep", "3600"), child.Options{Name: name, Log: os.DevNull})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(sleeper.Kill)
		p := &Process{Process: sleeper, Name: name, Kind: "shard"}
		c.all = append(c.all, p)
		return p
	}
	one, other := &Episode{Cluster: c}, &Episode{Cluster: c}
	p := starts("s1")
	starts("s2")
	starts("s3")
	if !one.Claim(p) {
		t.Fatal("a free shard cannot be claimed")
	}
	p.Kill()
	again := starts("s1")
	if other.Claim(again) {
		t.Error("another episode has the shard that was started again")
	}
	one.unclaim()
	if !other.Claim(again) {
		t.Error("nobody has the shard, and it cannot be claimed")
	}
}
