package machine

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// rosterOf returns a roster with the machines m1, m2 and so on, at 10.0.0.1 and so on. Each letter is a machine: s has a
// store, n has none, l is leaving and r was removed.
func rosterOf(replicated bool, machines string) Roster {
	r := Roster{Replicated: replicated}
	for i, kind := range machines {
		r = r.With(Member{
			Name: fmt.Sprint("m", i+1), Addr: Addr(fmt.Sprintf("10.0.0.%d:8080", i+1)), Order: i + 1, NoStore: kind == 'n',
			Stage: map[rune]Stage{'l': Leaving, 'r': Removed}[kind],
		})
	}
	return r
}

func checkError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got error %v, want %q", what, err, want)
	}
}

func TestRostersConvergeInAnyOrder(t *testing.T) {
	member := rapid.Custom(func(t *rapid.T) Member {
		small := rapid.IntRange(0, 2)
		return Member{
			Name: fmt.Sprint("m", small.Draw(t, "name")), Addr: Addr(fmt.Sprint(small.Draw(t, "addr"))), RaftID: fmt.Sprint(small.Draw(t, "id")),
			Order: small.Draw(t, "order"), Version: small.Draw(t, "version"), Stage: Stage(small.Draw(t, "stage")),
		}
	})
	roster := rapid.Custom(func(t *rapid.T) Roster {
		return Roster{Replicated: rapid.Bool().Draw(t, "replicated")}.With(rapid.SliceOfN(member, 1, 4).Draw(t, "members")...)
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := roster.Draw(t, "a"), roster.Draw(t, "b"), roster.Draw(t, "c")
		merged := a.Merge(b).Merge(c)
		if other := c.Merge(b.Merge(a)).Merge(b); !reflect.DeepEqual(merged, other) {
			t.Fatalf("got %v in one order and %v in another", merged, other)
		}
		for _, m := range b.Members {
			if now, _ := merged.Find(m.Name); now.Stage < m.Stage {
				t.Fatalf("the stage of %s went back from %d to %d", m.Name, m.Stage, now.Stage)
			}
		}
	})
}

func TestRunningStores(t *testing.T) {
	for _, test := range []struct {
		replicated     bool
		machines, want string
	}{
		{false, "s", ""}, {false, "ssn", ""}, {false, "ssr", ""},
		{false, "snss", "m1 m3 m4 "}, {false, "sssss", "m1 m2 m3 "}, {false, "srsss", "m1 m3 m4 "},
		{true, "rslsns", "m2 m3 m4 m6 "},
	} {
		got := ""
		for _, m := range rosterOf(test.replicated, test.machines).RunningStores() {
			got += m.Name + " "
		}
		if got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestCheckJoin(t *testing.T) {
	fresh, atSecond := Member{Name: "new", Addr: "10.0.0.99:8080"}, Member{Name: "new", Addr: "10.0.0.2:8080"}
	noStore := Member{Name: "new", Addr: fresh.Addr, NoStore: true}
	for _, test := range []struct {
		roster         Roster
		m              Member
		replaces, want string
	}{
		{rosterOf(false, "s"), fresh, "", ""},
		{rosterOf(false, "sss"), fresh, "m1", "only copy"},
		{rosterOf(false, "sss"), fresh, "m2", ""},
		{rosterOf(true, "sss"), fresh, "m1", ""},
		{rosterOf(true, "sss"), fresh, "m7", "no machine named"},
		{rosterOf(true, "sss"), noStore, "m1", "omit --no-store"},
		{rosterOf(true, "sss"), atSecond, "", "add --replaces m2"},
		{rosterOf(true, "sss"), atSecond, "m2", ""},
		{rosterOf(true, "srss"), atSecond, "", ""},
		{rosterOf(true, "srss"), Member{Name: "m2", Addr: fresh.Addr}, "", "in use"},
		{rosterOf(true, "sssssssss"), fresh, "", "maximum of 9"},
		{rosterOf(true, "sssssssss"), fresh, "m9", ""},
		{rosterOf(true, "sssssssss"), noStore, "", ""},
	} {
		checkError(t, fmt.Sprintf("%+v", test), test.roster.CheckJoin(test.m, test.replaces), test.want)
	}
}

func TestCheckRemove(t *testing.T) {
	for _, test := range []struct {
		replicated           bool
		machines, name, want string
	}{
		{false, "ss", "m1", "only copy"},
		{false, "ss", "m2", ""},
		{true, "sss", "m1", "needs at least 3 machines"},
		{true, "sssn", "m1", "needs at least 3 machines"},
		{true, "sssl", "m1", "needs at least 3 machines"},
		{true, "ssll", "m1", "needs at least 3 machines"},
		{true, "sssl", "m4", ""},
		{true, "sssn", "m4", ""},
		{true, "ssss", "m1", ""},
		{true, "ssss", "m5", "no machine named"},
	} {
		_, err := rosterOf(test.replicated, test.machines).CheckRemove(test.name)
		checkError(t, fmt.Sprintf("%+v", test), err, test.want)
	}
}

func TestParseAddr(t *testing.T) {
	for text, want := range map[string]Addr{
		"10.0.0.1": "10.0.0.1:8080", "10.0.0.1:9000": "10.0.0.1:9000", "chat.example.org": "chat.example.org:8080",
		"fd00::1": "[fd00::1]:8080", "[fd00::1]": "[fd00::1]:8080", "[fd00::1]:65520": "[fd00::1]:65520",
		"": "", ":8080": "", "0.0.0.0": "", "::": "", "10.0.0.1:0": "", "10.0.0.1:65521": "", "10.0.0.1:http": "", "a b": "", "nats://a": "", "a,b": "",
	} {
		if got, err := ParseAddr(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}
