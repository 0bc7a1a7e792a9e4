package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
)

func TestThreadReplacesTheTimeline(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 900
	a, until := newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("the end of the room is loaded", func() bool { return a.st.Current().Joined && a.st.Current().Has(900) })
	to := comms.Answer{User: "bob", Seq: 898}
	for i, user := range []string{"eve", "zoe"} {
		reply := testMessage("go", user, to.Content("answer of "+user), uint64(901+i))
		reply.Fields = to.Fields()
		a.applySessionEvent(reply)
	}
	a.st = a.st.Focus(true)
	expect := func(text string, want bool) {
		t.Helper()
		a.draw()
		screen := dump(a.screen.(tcell.SimulationScreen))
		if strings.Contains(strings.Join(strings.Fields(strings.ReplaceAll(screen, "│", " ")), " "), text) != want {
			t.Errorf("want %q on the screen: %v\n%s", text, want, screen)
		}
	}
	press := func(key tcell.Key, r rune, mod tcell.ModMask) { a.handleTerminalEvent(tcell.NewEventKey(key, r, mod)) }
	expect("message 898 (2 replies · eve, zoe)", true)
	expect("zoe ↳ answer of zoe", true)
	root, _ := a.st.Current().MessageOf(898)
	kept := later.Entry{Room: "go", Seq: root.Seq, Sent: root.Time}
	a.st = a.st.WithFact(comms.Fact{Key: kept.Key(), Value: kept.Value()})
	expect("message 898 (kept for later)", true)

	press(tcell.KeyEscape, 0, 0) // out of habit, before a word that starts with the key for threads
	a.typed("the")
	expect("ada ▸ the", true)
	expect("Thread in #go", false)
	press(tcell.KeyCtrlU, 0, tcell.ModCtrl)

	press(tcell.KeyRune, 't', tcell.ModAlt)
	expect("Thread in #go", true)
	expect("eve answer of eve", true)
	expect("message 899", false)
	a.applySessionEvent(testMessage("go", "bob", "elsewhere", 903))
	expect("elsewhere", false)
	if n := a.st.Current().Unread(); n != 1 {
		t.Errorf("%d messages are unread, want the one outside the thread", n)
	}

	a.typed("in the thread\n")
	expect("ada in the thread", true)
	until("it is sent", func() bool { return len(f.Texts()) == 1 })
	if got := f.Texts()[0]; got != "bob #898: in the thread" {
		t.Errorf("sent is %q", got)
	}

	a.typed("unfinished")
	press(tcell.KeyEscape, 0, 0)
	expect("unfinished", false)
	expect("· draft)", true)
	expect("elsewhere", true)
	press(tcell.KeyRune, 't', tcell.ModAlt)
	expect("ada ▸ unfinished", true)
}

func TestOnlyOpeningAThreadSearches(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 900
	a, until := newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("the end of the room is loaded", func() bool { return a.st.Current().Joined && a.st.Current().Has(900) })
	to := comms.Answer{User: "bob", Seq: 1}
	reply := testMessage("go", "eve", to.Content("a late answer"), 901)
	reply.Fields = to.Fields()
	a.applySessionEvent(reply)
	searches := func() int {
		f.Mu.Lock()
		defer f.Mu.Unlock()
		return f.Searches
	}
	frame := func() {
		a.draw()
		a.chat.Maintain()
	}
	until("scrolling has loaded older pages", func() bool {
		for !a.st.Current().Loading && !a.st.Current().Has(500) {
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyPgUp, 0, 0))
			frame()
		}
		return a.st.Current().Has(500)
	})
	if n := searches(); n != 0 {
		t.Errorf("scrolling has sent %d searches", n)
	}
	a.st = a.st.OpenThread(to.Seq)
	frame()
	until("the thread is searched", func() bool { return searches() > 0 })
}

func TestEscClosesAThreadDespiteANotice(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.st = a.st.OpenThread(1)
	a.Say("a notice")
	press(a, tcell.KeyEscape)
	if a.inThread() || a.st.Notice != "" {
		t.Errorf("in the thread: %t, with the notice %q; want neither", a.inThread(), a.st.Notice)
	}
}
