package agent

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/quorum"
)

func fiveStores() (roster machine.Roster, reports map[string]peerReport) {
	roster.Replication, reports = machine.Replication{Replicas: 5, Version: 1}, map[string]peerReport{}
	for _, name := range strings.Fields("a b c d e") {
		roster = roster.With(machine.Member{Name: name, RaftID: strings.ToUpper(name)})
		reports[name] = peerReport{
			integrity: machine.Integrity{State: machine.StateUp}, replication: roster.Replication, diskRoom: 100,
		}
	}
	return roster, reports
}

func TestObstaclesToChangingTheReplicas(t *testing.T) {
	streams := []store.Stream{{Replicas: 3, Bytes: 100, Leader: "a", Followers: []string{"b", "c"}}}
	for want, change := range map[string]func(*machine.Member, *peerReport){
		"<nil>":           func(*machine.Member, *peerReport) {},
		"only 4 machines": func(m *machine.Member, _ *peerReport) { m.Stage = machine.Leaving },
		"f is down":       func(m *machine.Member, _ *peerReport) { m.Name = "f" },
		"e is too full":   func(_ *machine.Member, r *peerReport) { r.diskRoom = 99 },
		"e is damaged":    func(_ *machine.Member, r *peerReport) { r.integrity.State = machine.StateDamaged },
		"diverged":        func(_ *machine.Member, r *peerReport) { r.integrity.Diverged = []string{"files"} },
	} {
		roster, reports := fiveStores()
		report := reports["e"]
		change(&roster.Members[4], &report)
		reports["e"] = report
		if err := checkResize(roster, reports, streams, 5); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("growing: got %v, want %q", err, want)
		}
		if err := checkResize(roster, reports, streams, 3); (err != nil) != (want == "diverged") {
			t.Errorf("%s: shrinking returns %v", want, err)
		}
	}
}

func TestStreamsChangeOnlyOnceTheMachinesHaveSavedTheChoice(t *testing.T) {
	for _, test := range []struct {
		down, unaware string
		want          bool
	}{{"", "", true}, {"", "e", false}, {"d e", "", true}, {"c d e", "", false}} {
		roster, reports := fiveStores()
		for _, name := range strings.Fields(test.down) {
			delete(reports, name)
		}
		reports[test.unaware] = peerReport{}
		if got := isAgreed(roster, reports); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

func TestToleranceIsThatOfTheWeakestGroup(t *testing.T) {
	roster, _ := fiveStores()
	for name, test := range map[string]struct {
		voters        quorum.Voters
		current, meta string
		working, want int
	}{
		"five replicas":           {5, "a b c d e", "A B C D E", 5, 2},
		"one stream has three":    {3, "a b c", "A B C D E", 5, 1},
		"one catches up":          {5, "a b c d", "A B C D E", 5, 1},
		"down, unnoticed by NATS": {5, "a b c d e", "A B C D E", 3, 0},
		"no leader":               {5, "", "A B C D E", 5, 0},
		"a dead voter":            {5, "a b c d e", "A B C D E F", 5, 1},
	} {
		streams := []store.Stream{{Voters: 5, Current: strings.Fields("a b c d e")}, {Voters: test.voters, Current: strings.Fields(test.current)}}
		if got := tolerance(streams, strings.Fields(test.meta), roster.Members[:test.working]); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

// A machine that has just joined reports before its store runs. Its disk must not then prevent five replicas.
func TestFirstReportHasTheFreeDiskSpace(t *testing.T) {
	t.Parallel()
	a, err := New(t.Context(), configFor(t, t.TempDir()), Options{Addr: freeAddr(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer a.control.Close()
	if room := a.report().DiskRoom; room == 0 {
		t.Error("got no free disk space, want a measurement")
	}
}
