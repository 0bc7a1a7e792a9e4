package top

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

var update = flag.Bool("update", false, "write the screens in testdata anew")

// screenOf returns what a view draws. A row with ^ stands below each that has reversed cells.
func screenOf(t *testing.T, v *view) string {
	t.Helper()
	screen := tcell.NewSimulationScreen("")
	if err := screen.Init(); err != nil {
		t.Fatal(err)
	}
	defer screen.Fini()
	screen.SetSize(v.width, v.height)
	draw(screen, v.lines())
	var all string
	for y := range v.height {
		var text, marks string
		for x := range v.width {
			cell, style, _ := screen.Get(x, y)
			_, _, attrs := style.Decompose()
			text, marks = text+cell, marks+map[bool]string{true: "^", false: " "}[attrs&tcell.AttrReverse != 0]
		}
		all += strings.TrimRight(text, " ") + "\n"
		if marks = strings.TrimRight(marks, " "); marks != "" {
			all += marks + "\n"
		}
	}
	return all
}

func TestScreens(t *testing.T) {
	for name, keys := range map[string]string{"cluster": "", "room": "/general Enter", "shard": "/s4 Enter d", "drained": "/s3 Enter", "person": "@bob Enter Down"} {
		for _, size := range [][2]int{{80, 24}, {160, 50}} {
			v, s := badDay(size[0], size[1])
			if press(v, keys); keys != "" {
				s.show(v)
			}
			got, file := screenOf(t, v), fmt.Sprintf("testdata/%s-%dx%d.txt", name, size[0], size[1])
			if *update {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if want, err := os.ReadFile(file); err != nil || got != string(want) {
				t.Errorf("%s: %v; go test -update writes it anew. Got:\n%s", file, err, got)
			}
		}
	}
}

func TestOutageKeepsTheLastPicture(t *testing.T) {
	v, _ := badDay(80, 24)
	v.outage = errors.New("no router answers at h:1")
	if got := screenOf(t, v); !strings.HasPrefix(got, "Last updated 12:00:03: no router answers at h:1\n") || !strings.Contains(got, "#general") {
		t.Errorf("got\n%s", got)
	}
}

// TestEachScreenFits, at any size, after any keys, and whatever servers say. The chosen row can be seen.
func TestEachScreenFits(t *testing.T) {
	keys := strings.Fields("Down Down Down Up Tab Tab Enter Enter Esc PgDn PgUp d n / # s4 漢 Backspace")
	const hostile = "\x1b[2J漢字\n\t\u202e" + "a-very-long-name-that-goes-on-and-on-and-on-and-on"
	for seed := range testlevel.Size[uint64](t, 3, 30) {
		rng := rand.New(rand.NewPCG(seed, 0))
		v, s := badDay(1+rng.IntN(200), 2+rng.IntN(60))
		badly := s.change
		s.change = func(r *comms.StatusReport) {
			badly(r)
			r.Cluster, r.Faults[0].What, r.Activity.Readers[1].From, r.Activity.Shards[0].Start = hostile, hostile, hostile, hostile
			r.Members[rng.IntN(5)].Name, r.Members[rng.IntN(5)].Unknown = hostile, true
			r.Activity.Rooms[rng.IntN(5)].Partition, r.Activity.Shards[1].Held[0].Partition = 999, 999
			r.Activity.Table = r.Activity.Table[:271*rng.IntN(4)/3]
		}
		for range 30 {
			press(v, keys[rng.IntN(len(keys))])
			if rng.IntN(4) == 0 {
				s.show(v)
			}
			lines := v.lines()
			if len(lines) != v.height || slices.ContainsFunc(lines, func(l line) bool { return l.width() > v.width || strings.ContainsAny(l.String(), "\x1b\n\t\u202e") }) {
				t.Fatalf("seed %d, %dx%d: got %q", seed, v.width, v.height, lines)
			}
			isWhole := func(l line) bool {
				return len(l) > 0 && !slices.ContainsFunc(l, func(s span) bool { return s.style != s.style.Reverse(true) })
			}
			if v.height >= 24 && v.selectedRow().id != "" && !slices.ContainsFunc(lines, isWhole) {
				t.Fatalf("seed %d: %s is not on\n%s", seed, v.selected, screenOf(t, v))
			}
		}
	}
}

func TestThePageShowsTheScreen(t *testing.T) {
	v, _ := badDay(80, 24)
	screen := ""
	for _, l := range v.lines() {
		screen += l.String() + "\n"
	}
	if page, err := os.ReadFile("../../../resources/docs/monitoring.md"); err != nil || !strings.Contains(string(page), screen) {
		t.Errorf("%v; resources/docs/monitoring.md should have\n%s", err, screen)
	}
}

func TestEveryScreenDrawsAtEverySize(t *testing.T) {
	testlevel.Sequential(t)
	screens := []string{"", "Tab Down", "/gen", "/general Enter", "/s4 Enter", "/s4 Enter d", "/s3 Enter", "@bob Enter Down", "?"}
	screen := tcell.NewSimulationScreen("")
	if err := screen.Init(); err != nil {
		t.Fatal(err)
	}
	defer screen.Fini()
	for _, keys := range testlevel.Size(t, screens[:1], screens) {
		v, s := badDay(80, 24)
		press(v, keys)
		s.show(v)
		for _, v.outage = range []error{nil, errors.New("no router responds")} {
			for _, v.width = range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 40, 200} {
				for _, v.height = range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 24} {
					lines := v.lines()
					screen.SetSize(v.width, v.height)
					draw(screen, lines)
					if slices.ContainsFunc(lines, func(l line) bool { return l.width() > max(1, v.width) }) {
						t.Fatalf("%q at %d by %d has a line that is too wide: %q", keys, v.width, v.height, lines)
					}
				}
			}
		}
	}
}
