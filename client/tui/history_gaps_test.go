package tui

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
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
	a.probe().LogIn(f.Addr(), "ada", true)
	until("connected", func() bool { return a.chat.Session() != nil })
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
			a.probe().LogIn(f.Addr(), "ada", true)
			until("connected", func() bool { return a.chat.Session() != nil })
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

// TestLostRecordsAreDetectedAtTheRightPosition has three cached messages, of which the storage lost two before it
// continued. A page that began at the last one would put the break there.
func TestLostRecordsAreDetectedAtTheRightPosition(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 4
	a, until := newOfflineApp(t, "go", f.Addr())
	page := comms.HistoryPage{Head: 3}
	for seq, user := range []string{"bob", "eve", "eve"} {
		page.Records = append(page.Records, testMessage("go", user, "as it was", uint64(seq+1)).Record)
	}
	a.st = a.st.WithHistory("go", page)
	a.probe().LogIn(f.Addr(), "ada", true)
	until("joined", func() bool { return a.st.Current().Joined })
	a.probe().FillHole() // as after each frame
	until("all is there", func() bool { return a.st.Current().Has(4) && !a.probe().FillingHole["go"] })
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if len(f.Asked) != 1 {
		t.Errorf("asked for %+v, of which any may come first", f.Asked)
	}
	if l := a.st.Current().Lines[1]; l.Kind != state.LineCut || l.After != 1 {
		t.Errorf("behind the first message stands %+v", l)
	}
}

// TestAGapIsFilledInItsOwnRoom switches rooms before the next frame.
func TestAGapIsFilledInItsOwnRoom(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	a, until := newOfflineApp(t, "go", f.Addr())
	a.probe().LogIn(f.Addr(), "ada", true)
	until("connected", func() bool { return a.chat.Session() != nil })
	a.st = room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8)).Apply(client.Joined{Room: "tea"}).Apply(testMessage("tea", "bob", "all of it", 1))
	if a.draw(); a.drawn.gap != (view.SeqRange{From: 6, To: 7}) {
		t.Fatalf("the gap is %+v", a.drawn.gap)
	}
	a.st = a.st.Open("tea")
	if a.probe().FillHole(); a.probe().FillingHole["tea"] {
		t.Error("#tea is asked for what #go lacks")
	}
}

// TestUnreadablePageIsRetriedSlowly covers a damaged record in the storage.
func TestUnreadablePageIsRetriedSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Damage = comms.CodeInternal
		a, until := newOfflineApp(t, "go", f.Addr())
		a.opts.Dial = f.Dial
		a.probe().LogIn(f.Addr(), "ada", true)
		until("in the room", func() bool { return a.st.Current().Joined && !a.probe().FillingHole["go"] })
		a.st = room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8))
		a.probe().FillHole()
		until("refused", func() bool { return a.st.Notice != "" })
		refused := time.Now()
		until("asked again", func() bool { return !a.probe().FillingHole["go"] })
		if pause := time.Since(refused); pause < 10*time.Second {
			t.Errorf("it is asked again after %s", pause)
		}
	})
}

func TestCaughtUpNoticeFollowsOnlyLongGaps(t *testing.T) {
	for missing, want := range map[time.Duration]string{time.Second: "", 3 * time.Second: "all missing messages are loaded"} {
		a, s := newTestApp(t, 80, 24, room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8)))
		defer s.Fini()
		a.probe().ReportCaughtUp()
		a.st.Now = a.st.Now.Add(missing)
		if a.probe().ReportCaughtUp(); a.st.Notice != "" {
			t.Errorf("with a gap: %q", a.st.Notice)
		}
		a.st = a.st.WithHistory("go", comms.HistoryPage{Head: 8, Records: []comms.Record{testMessage("go", "bob", "six", 6).Record, testMessage("go", "bob", "seven", 7).Record}})
		if a.probe().ReportCaughtUp(); a.st.Notice != want {
			t.Errorf("after %s: %q, want %q", missing, a.st.Notice, want)
		}
	}
}
