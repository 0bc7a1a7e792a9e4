package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/parts"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/testkit/testlevel"
)

// steps is a log that needs many records.
var steps = func() string {
	var lines []string
	for i := range 6000 {
		lines = append(lines, fmt.Sprintf("step %d of the long log is done", i+1))
	}
	return strings.Join(lines, "\n")
}()

// pastedBy applies a long message from a user.
func pastedBy(st state.State, user, text string) state.State {
	inParts(st, user, text, func(m client.Message) { st = st.Apply(m) })
	return st
}

// inParts passes the parts of a user's message to tell. bob posts after the first part.
func inParts(st state.State, user, text string, tell func(client.Message)) {
	seq := st.Room("general").Last + 1
	for i, part := range parts.Cut(text) {
		m := testMessage("general", user, part, seq)
		m.ID, m.Time, m.Own, m.Mine = comms.Part{Of: user, Number: i + 1, Count: len(parts.Cut(text))}.ID(), noon.Add(5*time.Minute).UnixMilli(), true, user == st.User
		tell(m)
		if seq++; i == 0 {
			tell(testMessage("general", "bob", "what a log", seq))
			seq++
		}
	}
}

// TestMultipartMessageIsShownAsOne has other users' messages between the parts.
func TestMultipartMessageIsShownAsOne(t *testing.T) {
	testlevel.Sequential(t)
	a, s := newTestApp(t, 80, 24, pastedBy(chatState(), "ada", steps))
	defer s.Fini()
	shows := func(want ...string) {
		t.Helper()
		a.draw()
		for _, text := range want {
			if !strings.Contains(dump(s), text) {
				t.Fatalf("no %q on\n%s", text, dump(s))
			}
		}
	}
	shows("ada step 1 of the long log is done", "… 5994 more lines", "bob what a log")
	if n := strings.Count(dump(s), "step "); n != 6 {
		t.Fatalf("%d lines of it are on\n%s", n, dump(s))
	}
	for range 3 {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	}
	shows("Enter opens")
	press(a, tcell.KeyEnter)
	shows("step 1 of", "step 19 of")
	for range 400 {
		press(a, tcell.KeyPgDn)
	}
	shows("step 6000 of the long log is done", "bob what a log")
	if !a.st.Current().AtEnd() {
		t.Error("below it is more than bob's message")
	}
	press(a, tcell.KeyEnter)
	if got := a.st.Current().Draft.String(); got != "/edit #5 "+steps {
		t.Errorf("Enter on the open message writes %.60q, %d bytes", got, len(got))
	}
	press(a, tcell.KeyEscape)
	if a.st.Search = "step 4321 of"; true {
		a.Show("general", 5)
		shows("step 4321 of")
	}
}

// TestALongTextIsPostedInParts also checks that the parts fail and are retried together.
func TestALongTextIsPostedInParts(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(steps) })
	press(a, tcell.KeyEnter)
	waiting := a.st.Current().Unposted()
	if len(waiting) != len(parts.Cut(steps)) || !a.st.Current().Draft.Empty() {
		t.Fatalf("%d messages wait; the line has %d bytes", len(waiting), len(a.st.Current().Draft.String()))
	}
	for _, l := range waiting {
		if len(l.Content) > comms.MaxContent {
			t.Errorf("one has %d bytes", len(l.Content))
		}
		a.st = a.st.Apply(client.SendFailed{Room: "general", ID: l.ID, Err: &client.RefusedError{Message: "not here"}})
	}
	a.draw()
	for _, want := range []string{"· step 1 of", "more lines", "(not here; Alt-Y resends", "1 failed"} {
		if strings.Count(dump(s), want) != 1 {
			t.Errorf("%q is not there once:\n%s", want, dump(s))
		}
	}
	a.chat.Retry()
	for i, l := range a.st.Current().Unposted() {
		if l.ID != waiting[i].ID {
			t.Errorf("part %d is sent again as %s, and was %s", i+1, l.ID, waiting[i].ID)
		}
	}
}

func TestPartsAndScreenAgreeOnCodeFences(t *testing.T) {
	line := strings.Repeat("x", 99) + "\n"
	for _, text := range []string{
		"```\n", "```go\n", "``` go \n", "```x = 1\n", "```go\n```\n", "```x = 1```\n", " ```\n", "see ```\n", "```\nx```\n", "```\n``` \n```\n", "```" + strings.Repeat("c", 40) + "\n",
	} {
		second := parts.Cut(text + strings.Repeat(line, 200))[1]
		code := textformat.Parse(text + line).Block
		if isCode := code[len(text)+50]; strings.HasPrefix(second, "```") != isCode {
			t.Errorf("after %q, code is %t, and the next part begins with %.9q", text, isCode, second)
		}
	}
}

func TestMultipartMentionAlertsOnce(t *testing.T) {
	for text, want := range map[string]int{
		steps:                               0,
		"ada: see\n" + steps:                1,
		steps + "\nwhat now, ada?":          1,
		"ada: see\n" + steps + "\nada?":     1,
		steps[:20_000] + "\nada?\n" + steps: 1,
	} {
		st := chatState().Open("go")
		a, s := newTestApp(t, 80, 24, st)
		rung := 0
		inParts(st, "eve", text, func(m client.Message) {
			if a.rings(m) {
				rung++
			}
		})
		if r := a.st.Room("general"); rung != want || r.Mentions() != want || r.Unread() != 2 {
			t.Errorf("%.20q: rung %d times for %d mentions, want %d; %d unread", text, rung, r.Mentions(), want, r.Unread())
		}
		s.Fini()
	}
}

// TestMultipartMessageIsFoundOnce also checks that the matching part is shown.
func TestMultipartMessageIsFoundOnce(t *testing.T) {
	a, s := newTestApp(t, 80, 24, pastedBy(chatState(), "eve", steps))
	defer s.Fini()
	a.draw()
	a.typed("/search 99 of the long\n")
	if n := len(a.results().Found); n != 1 {
		t.Errorf("it is found %d times", n)
	}
	press(a, tcell.KeyEnter)
	if a.st.Chosen != 5 || !strings.Contains(dump(s), "step 99 of the long log") {
		t.Errorf("#%d is chosen on\n%s", a.st.Chosen, dump(s))
	}
}

// TestIncompleteMultipartMessageIsMarked expects the mark only after the rest has had time to arrive.
func TestIncompleteMultipartMessageIsMarked(t *testing.T) {
	st := chatState()
	inParts(st, "eve", steps, func(m client.Message) {
		if m.Seq < 8 {
			st = st.Apply(m)
		}
	})
	for after, want := range map[time.Duration]bool{time.Second: false, time.Minute: true} {
		st.Now = noon.Add(5*time.Minute + after)
		a, s := newTestApp(t, 80, 24, st)
		if a.draw(); strings.Contains(dump(s), "… the rest has not arrived") != want {
			t.Errorf("after %s:\n%s", after, dump(s))
		}
		s.Fini()
	}
}

// BenchmarkLongPaste scrolls through an expanded message, and types below it.
func BenchmarkLongPaste(b *testing.B) {
	a, s := newTestApp(b, 120, 35, pastedBy(chatState(), "eve", strings.Repeat(steps[:50_000]+"\n", 5)))
	defer s.Fini()
	a.draw()
	b.Run("folded", func(b *testing.B) {
		for b.Loop() {
			a.insert("x")
			a.draw()
		}
	})
	b.Run("typed", func(b *testing.B) {
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(steps) })
		for b.Loop() {
			a.insert("x")
			a.draw()
		}
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	})
	b.Run("open", func(b *testing.B) {
		a.chat.Selection().Select(5)
		a.expandSelected()
		for b.Loop() {
			a.scrollRows(-1)
			a.draw()
		}
	})
}
