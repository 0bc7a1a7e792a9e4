package machine

import (
	"testing"
	"time"
)

func TestRepairsAreLimitedPerDay(t *testing.T) {
	s := State{Name: "m0", Roster: NewRoster("m0", "10.0.0.1:8080")}
	now := time.Now()
	for i := range MaxRepairs {
		if !s.MayRepair(now) {
			t.Fatalf("repair %d is not allowed", i+1)
		}
		s.BeginRepair(NewName(), now)
		now = now.Add(time.Hour)
	}
	if s.MayRepair(now) {
		t.Errorf("more than %d repairs are allowed", MaxRepairs)
	}
	if !s.MayRepair(s.Repairs[0].At.Add(repairPeriod)) {
		t.Error("no repair is allowed a day after the first")
	}
}

func TestOnlyTheNextProcessSeesTheNewName(t *testing.T) {
	dir := t.TempDir()
	f := NewFile(dir, State{Name: "m0", Roster: NewRoster("m0", "10.0.0.1:8080")})
	if err := f.UpdateForRestart(func(s *State) { s.BeginRepair("m1", time.Now()) }); err != nil {
		t.Fatal(err)
	}
	if err := f.Update(func(s *State) { s.Roster.Replicated = true }); err != nil {
		t.Fatal(err)
	}
	if s := f.State(); s.Name != "m0" || len(s.Roster.Members) != 1 {
		t.Errorf("the running process has %+v", s)
	}
	saved, err := Load(dir)
	if err != nil || saved.Name != "m1" || saved.Replaces != "m0" || saved.Self().Addr != "10.0.0.1:8080" {
		t.Errorf("the next process gets %+v, %v", saved, err)
	}
}
