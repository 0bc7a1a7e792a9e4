package machine

import "testing"

func TestChoicesOfReplicasMergeInAnyOrder(t *testing.T) {
	ascending := []Replication{{}, {5, 1, false}, {5, 1, true}, {3, 2, false}, {3, 2, true}, {5, 2, false}, {3, 3, false}}
	for i, a := range ascending {
		for j, b := range ascending {
			if got := (Roster{Replication: a}).Merge(Roster{Replication: b}).Replication; got != ascending[max(i, j)] {
				t.Errorf("%v and %v: got %v", a, b, got)
			}
		}
	}
}

func TestFiveReplicasLockOutOlderReleasesAndKeepFiveMachines(t *testing.T) {
	for choice, hasFive := range map[Replication]bool{
		{}: false, {5, 1, false}: true, {5, 1, true}: true, {3, 2, false}: true, {3, 2, true}: false,
		(Replication{}).Choose(3): false,
	} {
		roster := NewRoster("a", "a:1").With(Member{Name: "b"}, Member{Name: "c"}, Member{Name: "d"}, Member{Name: "e"})
		roster.Replicated, roster.Replication = true, choice
		if _, err := roster.CheckRemove("e"); (err != nil) != hasFive {
			t.Errorf("%v: removing one of five returns %v", choice, err)
		}
		dir := t.TempDir()
		if err := (State{Name: "a", Roster: roster}).Save(dir); err != nil {
			t.Fatal(err)
		}
		if saved, err := Load(dir); err != nil || (saved.Format > 1) != hasFive {
			t.Errorf("%v: saved %+v, %v", choice, saved, err)
		}
	}
}
