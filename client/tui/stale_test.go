package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestSaveWarningIsOnlyShownWhileItHolds(t *testing.T) {
	st := chatState().Update("general", func(r *state.Room) { r.Waiting = nil })
	a, s := newTestApp(t, 80, 24, st.Posted(client.Pending{Room: "general", ID: "long", Content: strings.Repeat("x", comms.MaxContent)}))
	defer s.Fini()
	a.probe().SaveRemotely()
	if _ = a.probe().Save(false); a.st.Notice != "" {
		t.Errorf("a message in flight causes %q", a.st.Notice)
	}
	a.st.Now, *a.probe().SavedAt = a.st.Now.Add(time.Minute), time.Time{}
	if _ = a.probe().Save(false); !strings.Contains(a.st.Notice, "not sent") {
		t.Errorf("an overdue message causes %q", a.st.Notice)
	}
	stored := testMessage("general", "ada", "x", 5)
	stored.ID, stored.Mine = "long", true
	a.apply(stored)
	if _ = a.probe().Save(false); a.st.Notice != "" {
		t.Errorf("a stored message leaves %q", a.st.Notice)
	}
}

func TestNewDeviceCountsUnreadDirectMessages(t *testing.T) {
	const room = "ada+bob"
	for read, want := range map[uint64]int{0: 10, 7: 3, 10: 0} {
		f := chattest.Serve(t, "go", room, comms.PersonalRoom("ada"))
		f.Past = 10
		f.Known = []comms.Fact{{Key: comms.FactInvited + room, Value: "bob"}, {Key: comms.FactRoom + room, Value: "yes"}}
		if read > 0 {
			f.Known = append(f.Known, comms.Marks{room: {Read: read}}.Facts()...)
		}
		a, until := newOfflineApp(t, "go", f.Addr())
		a.probe().LogIn(f.Addr(), "ada", true)
		until("logged in", func() bool { return a.st.Room("go").Joined })
		a.probe().ReadPersonal()
		until("in the conversation", func() bool { r := a.st.Room(room); return r != nil && r.Joined })
		if got := a.st.Room(room).ForUser(); got != want {
			t.Errorf("read up to %d of 10: %d unread, want %d", read, got, want)
		}
	}
}

func TestPastedTextIsSentUnchanged(t *testing.T) {
	paste := func(text string) (sent, notice string) {
		a, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat, User: "ada"}.Open("go"))
		defer s.Fini()
		a.input(tcell.NewEventPaste(true))
		a.typed(text)
		a.input(tcell.NewEventPaste(false))
		if a.st.Overlay == state.OverlayPreview {
			a.typed("\n")
		}
		a.typed("\n")
		for _, l := range a.st.Room("go").Waiting {
			sent += l.Content
		}
		return sent, a.st.Notice
	}
	for _, text := range []string{
		"/usr/bin/ld: cannot find -lfoo", "/usr/bin/ld: error\nmake: stopped", "/tmp is full\nagain", "/\n/bin\n/etc\n/usr\n/var",
		"// a comment", "/* a comment */", "/quit\nnow", "/help/index.html", "/swap.img",
	} {
		if sent, notice := paste(text); sent != text {
			t.Errorf("pasted %q, sent %q; notice %q", text, sent, notice)
		}
	}
	for _, command := range []string{"/mgs bob a secret", "/msg bob a\nsecret", "/join tea"} {
		if sent, _ := paste(command); sent != "" {
			t.Errorf("the pasted command %q was posted as %q", command, sent)
		}
	}
}

func TestNextUnreadShowsWhatIsForTheUser(t *testing.T) {
	for room, text := range map[string]string{"tea": "@ada please read this", "ada+bob": "please read this"} {
		st := state.State{Page: state.PageChat, User: "ada"}.Open("go").Apply(client.Joined{Room: "go"}).Apply(client.Joined{Room: room})
		st = st.Apply(testMessage(room, "bob", text, 1))
		for seq := uint64(2); seq < 100; seq++ {
			st = st.Apply(testMessage(room, "bob", fmt.Sprint("noise ", seq), seq))
		}
		a, s := newTestApp(t, 80, 24, st)
		a.draw()
		a.input(tcell.NewEventKey(tcell.KeyRune, 'a', tcell.ModAlt))
		if a.draw(); a.st.Active != room || !strings.Contains(dump(s), text) {
			t.Errorf("%s does not show %q:\n%s", room, text, dump(s))
		}
		s.Fini()
	}
}

func TestGuestsHaveNoColourInTheUserList(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Login: state.Login{HasNames: true}}.Open("go")
	st = st.Apply(client.Joined{Room: "go", Users: []string{"bob", "gus"}, Count: 2, Own: []string{"bob"}})
	a, s := newTestApp(t, 140, 24, st)
	defer s.Fini()
	a.draw()
	cells, w, _ := s.GetContents()
	x := w - a.drawn.columns.Side + 2
	if bob, gus := cells[w+x], cells[2*w+x]; bob.Style != a.view().NameStyle("bob") || gus.Style != a.theme.Guest || gus.Runes[0] != 'g' {
		t.Errorf("bob is %+v, and the guest is %+v", bob, gus)
	}
}

func TestExcerptsHaveNoMarkup(t *testing.T) {
	for text, want := range map[string]string{
		"run `make` *now*":        "run make now",
		"see\n```go\nx**2\n```":   "see x**2",
		"2*3*4 and a lone ` tick": "2*3*4 and a lone ` tick",
	} {
		to := comms.Answer{User: "bob", Seq: 5}
		reply := testMessage("general", "eve", to.Content("ok"), 6)
		reply.Fields = to.Fields()
		a, s := newTestApp(t, 80, 24, chatState().Apply(testMessage("general", "bob", text, 5)).Apply(reply))
		if a.draw(); !strings.Contains(dump(s), "↳ bob: "+want) {
			t.Errorf("the quote of %q is not %q:\n%s", text, want, dump(s))
		}
		s.Fini()
	}
}
