package machine

import (
	"fmt"
	"strings"
	"testing"
)

func TestSurvivorsAreCurrentStoresOfOneCluster(t *testing.T) {
	save := func(name string, roster Roster) string {
		dir := t.TempDir()
		roster.Replicated = true
		if err := (State{Name: name, Roster: roster}).Save(dir); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	roster := NewRoster("a", "a:1").With(Member{Name: "b"}, Member{Name: "c"}, Member{Name: "d", NoStore: true})
	a, b, later := save("a", roster), save("b", roster), save("c", roster.With(Member{Name: "b", Stage: Removed}))
	for _, test := range []struct {
		dirs []string
		want string
	}{
		{[]string{a, b}, "<nil>"},
		{[]string{a, later}, "<nil>"},
		{[]string{a, b, later}, "b, which was removed"},
		{[]string{b, later}, "b, which was removed"},
		{[]string{a, save("b", NewRoster("b", "b:1"))}, "another cluster"},
		{[]string{a, save("a", roster)}, "each machine once"},
		{[]string{a, save("d", roster)}, "no replicas"},
		{[]string{a, t.TempDir()}, "no readable machine.json"},
	} {
		if _, _, err := LoadSurvivors(test.dirs); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("got error %v, want %q", err, test.want)
		}
	}
}
