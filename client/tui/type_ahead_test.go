package tui

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
)

// runFrames runs the waiting input as the event loop does.
func (a *app) runFrames() {
	for a.runWaitingInput(a.handleTerminalEvent) {
		if a.chat.AwaitsResponse() { // Only tests in a synctest bubble have a session.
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
func TestKeysOutlastALongStall(t *testing.T) {
	const shiftUp, goOn = "\x1b[1;2A", "\x1b[B\r"
	for name, c := range map[string]struct{ keys, answer, draft string }{
		"select the last message":   {"two\r" + shiftUp + "\r", "", "/reply #2 "},
		"select an older one":       {"two\r" + shiftUp, goOn + "\r", "/reply #1 "},
		"typing ahead is no answer": {"two\r" + shiftUp + "\r", goOn[:3], "/reply #2 "},
		"nor is Shift-Up":           {"two\r" + shiftUp, shiftUp + "\r", "/reply #1 "},
		"complete an edit":          {"two\r/edit \t", "", "/edit #2 two"},
		"complete a name":           {"ask @zo\t", "", "ask @zoe "},
		"give up on a name":         {"ask @zo\t", goOn, "ask @zo"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				f.Override = func(command comms.Command) comms.Event {
					if list, ok := command.(comms.ListPeople); ok {
						return comms.PeopleList{Tag: list.Tag, People: []comms.Profile{{User: "zoe"}}}
					}
					return nil
				}
				a, until := newOfflineApp(t, "go", f.Addr())
				a.logIn(t, f)
				until("in the room", func() bool { return a.st.Current().Joined })
				a.typed("one\n")
				a.settle()
				for _, keys := range []string{c.keys, c.answer} {
					a.receiveKeys(keys)
					time.Sleep(2 * maxCatchUp)
					a.runFrames()
				}
				a.settle()
				a.runFrames()
				if got := a.st.Draft().String(); got != c.draft || a.ahead.question.isOpen() {
					t.Errorf("got the draft %q and the question %v, want %q and none", got, a.ahead.question, c.draft)
				}
			})
		})
	}
}

func TestKeysWaitForEveryKindOfChange(t *testing.T) {
	for _, change := range []string{"two\r", "/edit #1 two\r", "/delete #1\r", "/topic two\r"} {
		for _, keys := range []string{
			"\x1b[1;2A", "/edit \t", "/topic \t", "/edit three\r", "/delete\r", "/pin\r", "/later\r", "/share #go\r", "/thread\r",
		} {
			synctest.Test(t, func(t *testing.T) {
				_, a, _ := newAccountApp(t)
				a.typed("one\n")
				a.settle()
				a.receiveKeys(change + keys)
				if a.ahead.question.awaited == "" {
					t.Errorf("%q has not waited for %q", keys, change)
				}
			})
		}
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
		"typing on is no answer": {lines + down + "\r|\r|c\r", "", "", "abc"},
		"a paste is no answer":   {lines + "|" + down + "\x1b[200~\r\x03c\x1b[201~", "", "", "abc"},
		"cancelled":              {lines + "|" + esc + "c\r", "", "", "abc"},
		"interrupted":            {lines + "\x03", "", "", "ab"},
		"Alt":                    {"b" + escOrAlt + "ba", "", "ab", ""},
		"Esc before text":        {escOrAlt + "ok\r", "ok", "", ""},
		"Esc before a word":      {string(term.EscOrAltInTextRune) + "hello\r", "", "", "hello"},
		"Esc within a draft":     {"a " + string(term.EscOrAltInTextRune) + "bit\r", "", "a ", "bit"},
		"Esc before a command":   {escOrAlt + "/dm bob x\r", "", "", "/dm bob x"},
		"Alt-K with a list open": {"\x1bk" + escOrAlt + "k\rx\r", "", "", "kx"},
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
		for _, one := range a.st.NotSent {
			got.notSent += one.Line
		}
		if got != c {
			t.Errorf("%s: got %q, want %q", name, got, c)
		}
		s.Fini()
	}
}
