package profile

import (
	"errors"
	"os"
	"strings"
	"testing"

	"positivity-exchange/client/state"
)

func TestPlaceFollowsCluster(t *testing.T) {
	useTempHome(t)
	place := func(want string, routers []string, cluster string) {
		t.Helper()
		got := LastPlace(routers) // before any router has responded
		if cluster != "" {
			got = Place("ada", routers, cluster)
		}
		if got != want {
			t.Errorf("%v of %q: %q, want %q", routers, cluster, got, want)
		}
	}
	both := []string{"10.0.0.1:8080", "10.0.0.2:8080"}
	place("127.0.0.1:8080", []string{"localhost:8080"}, "")
	place("10.0.0.1:8080", both[:1], "")
	for range 2 {
		if err := SetPlace("10.0.0.1:8080", both[:1], "C"); err != nil {
			t.Fatal(err)
		}
	}
	place("10.0.0.1:8080", both, "")
	place("10.0.0.1:8080", []string{" 10.0.0.1:8080"}, "")
	place("10.0.0.2:8080", both[1:], "")
	place("10.0.0.2:8080", both[1:], "another")
	place("10.0.0.1:8080", both[1:], "C")
	if err := SetPlace("10.0.0.1:8080", both[1:], "C"); err != nil {
		t.Fatal(err)
	}
	place("10.0.0.1:8080", both[1:], "")
	place("10.0.0.3:8080", []string{"10.0.0.3:8080"}, "")

	// The address now leads to a different cluster, which must not get the first cluster's data.
	place("10.0.0.1:8080 another", both[:1], "another")
	if err := SetPlace("10.0.0.1:8080", []string{"10.0.0.1:8080", "10.1.0.1:8080", ""}, "another"); err != nil {
		t.Fatal(err)
	}
	place("10.1.0.2:8080", []string{"10.1.0.2:8080"}, "another")
	place("10.1.0.1:8080", []string{"10.1.0.1:8080"}, "")
	place("10.0.0.1:8080", both[:1], "C")

	// A profile saved under the router's address takes precedence over the cluster's place.
	p, err := Open("ada@10.0.0.3:8080")
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	place("10.0.0.1:8080", []string{"10.0.0.3:8080"}, "C")
	if err := p.Save(state.Saved{Active: "go"}); err != nil {
		t.Fatal(err)
	}
	place("10.0.0.3:8080", []string{"10.0.0.3:8080"}, "C")
}

// This holds for every user. The cluster that responded last is displayed first.
func TestClustersAtOneAddressHaveSeparatePlaces(t *testing.T) {
	useTempHome(t)
	addr := []string{"localhost:8080"}
	visit := func(user, cluster, want string) {
		t.Helper()
		got := Place(user, addr, cluster)
		if got != want {
			t.Errorf("%s beside %q: %q, want %q", user, cluster, got, want)
		}
		p, err := Open(user + "@" + got)
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		if _, err := p.Load(); err != nil {
			t.Fatal(err)
		}
		p.SetCluster(cluster)
		if err := errors.Join(p.Save(state.Saved{Active: "go"}), SetPlace(got, addr, cluster)); err != nil {
			t.Fatal(err)
		}
		if last := LastPlace(addr); last != want {
			t.Errorf("then %q is shown first, want %q", last, want)
		}
	}
	const ofA, ofB, ofNone = "127.0.0.1:8080", "127.0.0.1:8080 B", "127.0.0.1:8080 unnamed"
	for range 2 {
		visit("ada", "A", ofA)
		visit("ada", "B", ofB)
		visit("zoe", "B", ofB)
		visit("ada", "", ofNone) // an older cluster without an ID
		visit("zoe", "A", ofA)
		visit("zoe", "", ofNone)
	}

	// If the server list is lost, the profile itself identifies its cluster.
	if err := os.Remove(serversPath()); err != nil {
		t.Fatal(err)
	}
	visit("ada", "B", ofB)
	visit("ada", "A", ofA)
}

// A profile from an older version belongs to the cluster recorded for its place, or else to the first cluster that
// responds there.
func TestLegacyProfileIsAssignedToCluster(t *testing.T) {
	useTempHome(t)
	addr := []string{"127.0.0.1:8080"}
	p, err := Open("ada@127.0.0.1:8080")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(p.Save(state.Saved{Active: "go"}), p.Close()); err != nil {
		t.Fatal(err)
	}
	if got := Place("ada", addr, "B"); got != addr[0] {
		t.Errorf("unassigned profile: %q", got)
	}
	if err := SetPlace(addr[0], addr, "A"); err != nil { // as that version did
		t.Fatal(err)
	}
	if got := Place("ada", addr, "B"); got != "127.0.0.1:8080 B" {
		t.Errorf("A's: B is at %q", got)
	}
	if got := Place("ada", addr, "A"); got != addr[0] {
		t.Errorf("A's: A is at %q", got)
	}
}

func TestCorruptServerListIsNotOverwritten(t *testing.T) {
	useTempHome(t)
	if err := SetPlace("a:1", []string{"a:1"}, "C"); err != nil {
		t.Fatal(err)
	}
	broken := []byte("{\n \"places\": 3\n}")
	if err := os.WriteFile(serversPath(), broken, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := Place("ada", []string{"b:1"}, "C"); got != "b:1" {
		t.Errorf("got %q", got)
	}
	if err := SetPlace("b:1", []string{"b:1"}, "C"); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("got %v", err)
	}
	if b, err := os.ReadFile(serversPath()); err != nil || string(b) != string(broken) {
		t.Errorf("%s, %v", b, err)
	}
}

func TestLastRoutersAreSaved(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	if routers, trust := LastRouters(""); routers != "" || trust != "" {
		t.Errorf("at first: %q, %q", routers, trust)
	}
	for _, want := range []string{"", TrustSystem, "/etc/a place/ca.pem"} {
		if err := SaveRouters("", []string{"one:8080", "[::1]:2"}, want); err != nil {
			t.Fatal(err)
		}
		if routers, trust := LastRouters(""); routers != "one:8080,[::1]:2" || trust != want {
			t.Errorf("%q, %q", routers, trust)
		}
	}
}
