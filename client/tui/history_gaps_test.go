package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

// stateWithGap returns a room of n messages with only the oldest and the newest hundred loaded, as after a long absence.
func stateWithGap(n int) state.State {
	st := room(1, 100)
	p := comms.HistoryPage{Head: uint64(n)}
	for seq := uint64(n - 99); seq <= uint64(n); seq++ {
		p.Records = append(p.Records, testMessage("go", "bob", fmt.Sprintf("message %d", seq), seq).Record)
	}
	return st.WithHistory("go", p)
}

// TestHeldPageKeySkipsNoMessage covers pages that load more slowly than the key repeats.
func TestHeldPageKeySkipsNoMessage(t *testing.T) {
	const n = 700
	f := chattest.Serve(t, "go")
	f.Past = n
	a, until := newOfflineApp(t, "go", f.Addr())
	a.st = stateWithGap(n)
	a.logIn(t, f)
	for key, done := range map[tcell.Key]string{tcell.KeyPgUp: "message 1\n", tcell.KeyPgDn: fmt.Sprintf("message %d\n", n)} {
		a.st = stateWithGap(n)
		if key == tcell.KeyPgDn {
			a.goTo("20")
		}
		a.draw()
		seen := texts(a.screen.(tcell.SimulationScreen))
		for presses := 0; !strings.Contains(seen, done); presses++ {
			for range 3 { // faster than any response
				press(a, key)
				seen += texts(a.screen.(tcell.SimulationScreen))
			}
			until("what is missing there is loaded", func() bool { return !a.st.Current().Loading })
			a.draw()
			seen += texts(a.screen.(tcell.SimulationScreen))
			if presses > n {
				t.Fatalf("%s: the end is not reached", tcell.KeyNames[key])
			}
		}
		missed := 0
		for seq := 21; seq <= n; seq++ {
			if !strings.Contains(seen, fmt.Sprintf("message %d\n", seq)) {
				missed++
			}
		}
		if missed > 0 {
			t.Errorf("%s: %d messages were jumped over", tcell.KeyNames[key], missed)
		}
	}
}

// TestScrollingPassesAnUnloadableGap covers a page that is overdue or unreadable.
func TestScrollingPassesAnUnloadableGap(t *testing.T) {
	for name, code := range map[string]string{"not now": comms.CodeStorage, "never": comms.CodeInternal} {
		t.Run(name, func(t *testing.T) {
			f := chattest.Serve(t, "go")
			f.Damage = code
			a, until := newOfflineApp(t, "go", f.Addr())
			a.st = stateWithGap(700)
			a.logIn(t, f)
			a.st = stateWithGap(700)
			a.draw()
			up := func() (screen string) {
				for range 100 {
					press(a, tcell.KeyPgUp)
				}
				return dump(a.screen.(tcell.SimulationScreen))
			}
			if got := up(); !strings.Contains(got, "message 601\n") {
				t.Fatalf("it was jumped over, asked for or not:\n%s", got)
			}
			if code == comms.CodeInternal {
				until("it is refused", func() bool { return !a.st.Current().Loading })
			} else {
				a.st.Now = a.st.Now.Add(chat.RequestTimeout)
			}
			if got := up(); !strings.Contains(got, "message 1\n") {
				t.Errorf("above it there is more, but shown is\n%s", got)
			}
		})
	}
}

func TestVisibleGapIsReported(t *testing.T) {
	a, s := newTestApp(t, 80, 24, room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8)))
	defer s.Fini()
	a.draw()
	if want := (view.SeqRange{From: 6, To: 7}); a.drawn.gap != want {
		t.Errorf("the gap is %+v, want %+v", a.drawn.gap, want)
	}
}
