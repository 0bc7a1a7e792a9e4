package tui

import (
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

func TestPasteDropsTrailingNewline(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.handleTerminalEvent(tcell.NewEventPaste(true))
	a.typed("one\ntwo\n")
	a.handleTerminalEvent(tcell.NewEventPaste(false))
	if got := a.st.Current().Draft.String(); got != "one\ntwo" {
		t.Errorf("the line is %q", got)
	}
}

// TestSecondQuestionMarkIsTyped checks that the first opens the help.
func TestSecondQuestionMarkIsTyped(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	for typed, want := range map[string]string{"?": "", "??": "?", "???": "??", "?x?": ""} {
		a.st.Overlay = state.OverlayNone
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("") })
		a.typed(typed)
		if got, help := a.st.Current().Draft.String(), a.st.Overlay == state.OverlayHelp; got != want || help != (want == "") {
			t.Errorf("%q: the line is %q, the help is shown: %v", typed, got, help)
		}
	}
	a.st.Overlay = state.OverlayNone
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("so") })
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyF1, 0, tcell.ModNone))
	a.typed("?")
	if got := a.st.Current().Draft.String(); got != "so?" {
		t.Errorf("the line is %q", got)
	}
}

func TestPastedSoftLineBreaksStayBreaks(t *testing.T) {
	a, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat, User: "ada"}.Open("go"))
	defer s.Fini()
	a.handleTerminalEvent(tcell.NewEventPaste(true))
	a.typed("12\u202834")
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyCtrlK, 0, tcell.ModCtrl))
	a.typed("56")
	a.handleTerminalEvent(tcell.NewEventPaste(false))
	if got, want := a.st.Draft().String(), "12\n34\n56"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPastedTextIsSentUnchanged(t *testing.T) {
	const postAsText = 2 // the answer, if the paste asks
	paste := func(text string, answer int) (sent, notice string) {
		a, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat, User: "ada"}.Open("go"))
		defer s.Fini()
		a.handleTerminalEvent(tcell.NewEventPaste(true))
		a.typed(text)
		a.handleTerminalEvent(tcell.NewEventPaste(false))
		if a.st.Overlay == state.OverlayPreview {
			a.typed("\n")
		}
		a.typed("\n")
		a.chat.Input().Pick(answer)
		a.chat.Input().Answer()
		for _, l := range a.st.Room("go").Waiting {
			sent += l.Content
		}
		return sent, a.st.Notice
	}
	for _, text := range []string{
		"/usr/bin/ld: cannot find -lfoo", "/usr/bin/ld: error\nmake: stopped", "/tmp is full\nagain", "/\n/bin\n/etc\n/usr\n/var",
		"// a comment", "/* a comment */", "/quit\nnow", "/help/index.html", "/swap.img",
	} {
		if sent, notice := paste(text, postAsText); sent != text {
			t.Errorf("pasted %q, sent %q; notice %q", text, sent, notice)
		}
	}
	for _, command := range []string{"/mgs bob a secret", "/msg bob a\nsecret", "/join tea"} {
		if sent, _ := paste(command, 0); sent != "" {
			t.Errorf("the pasted command %q was posted as %q", command, sent)
		}
	}
}
