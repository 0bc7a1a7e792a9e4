package tui

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
)

// runFrames runs the waiting input as the event loop does.
func (a *app) runFrames() {
	for a.runWaitingInput(a.handleTerminalEvent) {
		if a.chat.Input().Progress() != chat.UpToDate { // Only tests in a synctest bubble have a session.
			time.Sleep(maxCatchUp / 4)
		}
		a.draw()
		a.ahead.isDrawn = true
	}
}

// receiveKeys passes what a terminal sends to the client.
func (a *app) receiveKeys(keys string) {
	events := make(chan tcell.Event, 100)
	tcell.NewInputProcessor(events).ScanUTF8([]byte(keys))
	for len(events) > 0 {
		a.receive(<-events)
		a.runFrames()
	}
}

// In these cases, the client applies no response until the test calls settle.
func TestKeysActDuringAStall(t *testing.T) {
	const shiftUp, left, esc = "\x1b[1;2A", "\x1b[D", "\x1b[27u"
	for name, c := range map[string]struct{ keys, during, after string }{
		"select the last message":   {"two\r" + shiftUp + "\r", "/reply #? ", "/reply #? "},
		"select an older one":       {"two\r" + shiftUp + shiftUp + "\r", "/reply #1 ", "/reply #1 "},
		"cancel a reply":            {"two\r" + shiftUp + "\rno" + esc, "no", "no"},
		"complete an edit":          {"two\r/edit \t", "/edit two", "/edit two"},
		"complete a second edit":    {"two\r/edit three\r/edit \t", "/edit three", "/edit three"},
		"complete after a deletion": {"two\r/delete\r/edit \t", "/edit #1 one", "/edit #1 one"},
		"complete a topic":          {"/topic two\r/topic \t", "/topic two", "/topic two"},
		"complete a name":           {"ask @zo\t", "ask @zo ", "ask @zoe "},
		"second Tab":                {"@zo\t\tnow", "@zo now", "@zoltan now"},
		"two names":                 {"@zo\t@zol\tnow", "@zo @zol now", "@zoe @zoltan now"},
		"type on":                   {"ask @zo\tnow", "ask @zo now", "ask @zoe now"},
		"change the name":           {"ask @zo\t" + left + "o", "ask @zoo ", "ask @zoo "},
		"send the name":             {"ask @zo\t\rask @zo ", "ask @zo ", "ask @zo "},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				f.Override = func(command comms.Command) comms.Event {
					if list, ok := command.(comms.ListPeople); ok {
						return comms.PeopleList{Tag: list.Tag, People: []comms.Profile{{User: "zoe"}, {User: "zoltan"}}}
					}
					return nil
				}
				a, until := newOfflineApp(t, "go", f.Addr())
				a.logIn(t, f)
				until("in the room", func() bool { return a.st.Current().Joined })
				a.typed("one\n")
				a.settle()
				a.receiveKeys(c.keys)
				if got := a.st.Draft().String(); got != c.during {
					t.Errorf("during the stall: got the draft %q, want %q", got, c.during)
				}
				for range 3 { // The search for the whole name follows that for its start.
					a.settle()
					a.draw()
				}
				if got := a.st.Draft().String(); got != c.after {
					t.Errorf("afterwards: got the draft %q, want %q", got, c.after)
				}
			})
		})
	}
}

func TestEscAndAWordAfterASelectionAsk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, _ := newAccountApp(t)
		a.typed("see you\n")
		a.settle()
		a.receiveKeys("\x1b[1;2A\r" + string(term.EscOrAltRune) + "bye\r") // Alt-B would move the cursor.
		if got := a.st.Draft().String(); got != "/reply #1 " || !a.ahead.question.isOpen() {
			t.Errorf("got the draft %q and the question %v, want the unchanged command and a question", got, a.ahead.question)
		}
	})
}

func TestOnlyLinesFromBeforeAQuestionWaitBehindIt(t *testing.T) {
	a, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat, User: "ada"}.Open("go"))
	defer s.Fini()
	a.receiveKeys("/topic #tea\rbefore\r")
	a.receiveKeys("y\r")
	a.draw()
	if want := "answer the question first"; !strings.Contains(dump(s), want) {
		t.Errorf("want %q in:\n%s", want, dump(s))
	}
	a.receiveKeys("\x1b[27u")
	if waiting := a.st.Current().Waiting; len(waiting) != 1 || waiting[0].Content != "before" || a.st.Draft().String() != "y" {
		t.Errorf("got the messages %+v and the draft %q, want only the earlier line, and the draft y", waiting, a.st.Draft().String())
	}
}

func TestBurstsLoseNoText(t *testing.T) {
	const (
		lines, escOrAlt = string(term.BurstRune) + "a\rb", string(term.EscOrAltRune)
		down, esc, undo = "\x1b[B", "\x1b[27u", "\x1f"
		text            = "1\n2\n3\n4\n5"
		paste           = "\x1b[200~" + text + "\x1b[201~"
	)
	for name, c := range map[string]struct{ input, sent, draft, notSent string }{ // "|" is a pause.
		"typed":                  {lines + "|c|" + down + "\r", "a", "bc", ""},
		"pasted":                 {lines + "|cx\x7f|" + down + down + "\r", "", "a\nbc", ""},
		"typing on is no answer": {lines + down + "\r|\r|c\r", "", "a\nb\n\nc", ""},
		"a reply is not posted":  {lines + "\r|typed\r|" + down + "\r", "ab", "typed\n", ""},
		"a paste is no answer":   {lines + "|" + down + "\x1b[200~\r\x03c\x1b[201~", "", "a\nb\nc", ""},
		"cancelled":              {"x " + lines + "|" + esc + "c", "", "x a\nbc", ""},
		"interrupted":            {lines + "\x03", "", "a\nb", ""},
		"cancelled, with a room": {lines + "\r/dm bob\rc|" + esc + "\r", "", "", "a\nb\n/dm bob\nc"},
		"Alt and a digit":        {string(term.EscOrAltInTextRune) + "1hi\r|" + down + down + "\r", "hi", "", ""},
		"Esc and a digit":        {string(term.EscOrAltInTextRune) + "1st\r|" + down + "\r", "1st", "", ""},
		"Esc, and no finder":     {string(term.EscOrAltInTextRune) + "good\r|" + down + "\r", "good", "", ""},
		"Esc ends the burst":     {"x\r" + escOrAlt + "a| b|" + down + "\r", "x", "a b", ""},
		"Alt":                    {"b" + escOrAlt + "ba", "", "ab", ""},
		"Esc before text":        {escOrAlt + "ok\r", "ok", "", ""},
		"Esc before a word":      {string(term.EscOrAltInTextRune) + "hello\r", "", "hello", ""},
		"Esc within a draft":     {"a " + string(term.EscOrAltInTextRune) + "bit\r", "", "a bit", ""},
		"Esc before a command":   {escOrAlt + "/dm bob x\r", "", "", "/dm bob x\n"},
		"Alt-K with a list open": {"\x1bk" + escOrAlt + "k\rx\r", "", "", "k\nx\n"},
		"preview accepted":       {paste + " ox\x7fk\r", "", text + " ok", ""},
		"preview cancelled":      {paste + "ok" + esc, "", "ok", ""},
		"preview and a paste":    {paste + paste + "\r", "", text + text, ""},
		"preview and a shortcut": {paste + "\x1bkbob", "", text, ""},
		"undo in another room":   {"x\x15/join tea\r" + undo + undo, "", "", ""},
		"reply during an edit":   {"x\x1bk/edit\rnew\x1bk/reply\r", "", "/reply ", "/edit new"},
	} {
		a, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat, User: "ada"}.Open("go"))
		events := make(chan tcell.Event, 100)
		synctest.Test(t, func(*testing.T) {
			for burst := range strings.SplitSeq(c.input, "|") {
				tcell.NewInputProcessor(events).ScanUTF8([]byte(burst))
				time.Sleep(time.Second)
			}
		})
		for len(events) > 0 {
			a.receive(<-events)
			a.runFrames()
		}
		a.keepInputAtExit()
		got := c
		got.sent, got.draft, got.notSent = "", a.st.Current().Draft.String(), ""
		for _, l := range a.st.Room("go").Waiting {
			got.sent += l.Content
		}
		for _, one := range a.st.Save().NotSent {
			got.notSent += one.Line
		}
		if got != c {
			t.Errorf("%s: got %q, want %q", name, got, c)
		}
		s.Fini()
	}
}
