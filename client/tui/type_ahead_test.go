package tui

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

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
			for a.runWaitingInput(a.handleTerminalEvent) {
				a.draw()
				a.ahead.isDrawn = true
			}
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
