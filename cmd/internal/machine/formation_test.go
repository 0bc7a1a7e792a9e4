package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParsePeers(t *testing.T) {
	for list, want := range map[string]string{
		"a":                   "[a:8080]",
		"b:9000, a:8080,::1":  "[b:9000 a:8080 [::1]:8080]",
		"":                    "use HOST",
		"a,,c":                "two machines",
		"a,,":                 "empty entries",
		"a b  c,":             "[a:8080 b:8080 c:8080]",
		"a,https://b,c":       "without https://",
		"a,b,B.":              "listed twice",
		"a,::1,0::1":          "listed twice",
		"a,b":                 "two machines",
		"a,b,a:8080":          "listed twice",
		"b,c,d":               "--machine",
		"a,b,c,d,e,f,g,h,i,j": "at most 9",
	} {
		if got := fmt.Sprint(ParsePeers(strings.Split(list, ","), "a:8080")); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", list, got, want)
		}
	}
}

func FuzzParsePeers(f *testing.F) {
	f.Add("a,b:1,[::1]")
	f.Fuzz(func(t *testing.T, list string) {
		if peers, err := ParsePeers(strings.Split(list, ","), "a:8080"); err == nil && !slices.Contains(peers, "a:8080") {
			t.Errorf("accepted %v, which lacks the machine itself", peers)
		}
	})
}

func TestDecide(t *testing.T) {
	list := []Addr{"a", "b", "c"}
	backupOf := func(roster string, fromReplicas bool, second int64) Peer {
		return Peer{HasBackups: true, WantsRestore: true, Restores: Backup{Ends: time.Unix(second, 0), RosterID: roster, FromReplicas: fromReplicas}}
	}
	backup := func(second int64) Peer { return backupOf("x", true, second) }
	withoutRestore := Peer{HasBackups: true, Restores: backup(2).Restores}
	outdated, restored := backupOf("x", false, 9), backupOf("y", false, 9)
	ofClusters := func(origins ...string) Peer {
		p := backup(1)
		p.Restores.Origins = origins
		return p
	}
	server := NewRoster("b", "b")
	unreplicated := NewRoster("old", "a").With(Member{Name: "b", Addr: "b", Order: 2})
	for name, test := range map[string]struct {
		a, b, c        Peer
		ignoresBackups bool
		want           Action
		reason         string
	}{
		"all empty":                 {want: Found},
		"a list of one":             {a: Peer{Peers: []Addr{"a"}}, want: Found},
		"another order":             {b: Peer{Peers: []Addr{"b", "a", "c"}}, reason: "b has another list"},
		"rooms elsewhere":           {c: Peer{HasRooms: true}, reason: "c has rooms"},
		"rooms here":                {a: Peer{HasRooms: true, HasBackups: true}, want: Found},
		"rooms and a cluster":       {a: Peer{HasRooms: true}, b: Peer{Roster: server}, reason: "different rooms"},
		"backups elsewhere":         {c: Peer{HasBackups: true}, reason: "there are backups"},
		"a restore":                 {a: Peer{HasBackups: true}, ignoresBackups: true, want: Found},
		"a newer backup elsewhere":  {a: backup(1), b: backup(3), c: backup(2), ignoresBackups: true, reason: "b has a newer backup"},
		"one without --restore":     {a: backup(1), b: withoutRestore, ignoresBackups: true, reason: "b has a newer"},
		"a new cluster":             {a: Peer{Restores: backup(1).Restores}, b: Peer{Restores: backup(2).Restores}, ignoresBackups: true, want: Found},
		"no newer backup":           {a: backup(2), b: backup(2), c: backup(1), ignoresBackups: true, want: Found},
		"an outdated copy's backup": {a: outdated, b: backup(1), ignoresBackups: true, reason: "b has a newer backup"},
		"the same on another peer":  {a: backup(1), b: outdated, ignoresBackups: true, want: Found},
		"a later cluster's backup":  {a: restored, b: backup(1), ignoresBackups: true, want: Found},
		"another cluster's backup":  {a: ofClusters("x"), b: ofClusters("x", "y"), ignoresBackups: true, reason: "unrelated clusters"},
		"the same cluster's backup": {a: ofClusters("x"), b: ofClusters("x"), c: backup(1), ignoresBackups: true, want: Found},
		"a chosen cluster":          {a: Peer{WantsRestore: true}, b: ofClusters("x", "y"), ignoresBackups: true, want: Found},
		"a chosen export":           {a: Peer{WantsRestore: true}, b: backup(2), ignoresBackups: true, want: Found},
		"a restore and a cluster":   {b: Peer{Roster: server}, ignoresBackups: true, want: Join},
		"a server with an old list": {b: Peer{Roster: server, Peers: []Addr{"b"}}, want: Join},
		"a later peer's restore":    {b: backup(1), reason: "b has --restore"},
		"a later peer's export":     {a: backup(1), c: Peer{WantsRestore: true}, ignoresBackups: true, reason: "c has --restore"},
		"rooms and a restore":       {a: Peer{HasRooms: true}, b: backup(1), reason: "remove --restore"},
		"an interrupted restore":    {a: Peer{HasRooms: true, WantsRestore: true, IsRestoring: true}, want: Found},
		"an unused restore":         {a: backup(1), b: Peer{Roster: server}, reason: "remove --restore"},
		"two clusters":              {b: Peer{Roster: server}, c: Peer{Roster: NewRoster("c", "c")}, reason: "different clusters"},
		"the only copy is lost":     {b: Peer{Roster: unreplicated}, reason: "only copy"},
		"a server loses a peer":     {a: Peer{Roster: NewRoster("a", "a").With(Member{Name: "old", Addr: "b", Order: 2})}},
	} {
		for i, p := range []*Peer{&test.a, &test.b, &test.c} {
			p.Name, p.Addr = string(list[i]), list[i]
			if p.Peers == nil {
				p.Peers = list
			}
		}
		answers := Answers{"b": test.b, "c": test.c}
		if got := Decide(test.a, answers, answers, test.ignoresBackups); got.Action != test.want || !strings.Contains(got.Reason, test.reason) {
			t.Errorf("%s: got %+v, want action %d and the reason %q", name, got, test.want, test.reason)
		}
	}
}
