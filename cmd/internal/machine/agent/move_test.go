package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testwait"
)

// copyState returns a directory with the files by which px identifies a machine.
func (m *testMachine) copyState(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range []string{"secret", machine.FileName} {
		content, err := os.ReadFile(filepath.Join(m.cfg.Data, name))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	generations, err := machine.LoadGenerations(m.cfg.Data)
	must(t, err)
	must(t, generations.Save(dir))
	return dir
}

func TestRejectedCopiesStayRejected(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	original := first.join(t)
	early, late, name := original.copyState(t), original.copyState(t), original.Self().Name
	expect := func(dir string, addr machine.Addr, want string) {
		t.Helper()
		_, err := New(testwait.Context(t), configFor(t, dir), Options{Addr: addr})
		if !errors.Is(err, machine.ErrCopied) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a rejection with %q", err, want)
		}
	}
	expect(early, freeAddr(t), "already running")

	t.Logf("the original has stopped: %v", original.stop())
	copied := original.peers.knownGenerations()[name].Number
	original = startMachine(t, original.cfg.Data, Options{})
	testwait.Until(t, "a new generation is reported", func() bool { return first.peers.knownGenerations()[name].Number > copied })
	t.Logf("the original has stopped again: %v", original.stop())
	expect(late, freeAddr(t), "older than")

	t.Logf("the witness has stopped: %v", first.stop())
	expect(early, original.Self().Addr, "already running")
	expect(late, freeAddr(t), "older than")
}

func TestMachineIsReadyOnlyOnceItsPeersReachIt(t *testing.T) {
	roster := machine.NewRoster("a", "a:1").With(machine.Member{Name: "b", Order: 2}, machine.Member{Name: "c", Order: 3})
	a := &Agent{file: machine.NewFile("", machine.State{Name: "a", Roster: roster})}
	for _, step := range []struct{ responds, calls, want string }{
		{"", "", "only 1 of the 3"}, {"b", "", "b cannot reach"}, {"b", "b", ""}, {"c", "", "c cannot reach"}, {"c", "c", ""},
	} {
		a.peers.set(machine.Report{Name: step.responds})
		a.peers.callers.Store(step.calls, true)
		if got := a.reachObstacle(); !strings.HasPrefix(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("%+v: got %q", step, got)
		}
	}
}
