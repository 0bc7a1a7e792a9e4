package tui

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

// sendSlowly passes chunks of terminal input through a keyboard and tcell's parser to the app, with a gap after each.
// It returns the background colour that the keyboard found.
func sendSlowly(t *testing.T, a *app, escapeDelay, gap time.Duration, chunks ...string) (background tcell.Color) {
	return sendWithPauses(t, a, escapeDelay, func() time.Duration { return gap }, chunks...)
}

func sendWithPauses(t *testing.T, a *app, escapeDelay time.Duration, pause func() time.Duration, chunks ...string) (background tcell.Color) {
	synctest.Test(t, func(*testing.T) {
		r, w := io.Pipe()
		terminal, err := new(term.Terminals).Open(struct {
			io.Reader
			io.Writer
		}{r, io.Discard}, map[string]string{"TERM": "xterm"})
		if err != nil {
			panic(err)
		}
		k, _, _ := terminal.Keyboard() // never fails for a remote terminal
		_ = k.Start()
		go func() {
			defer w.Close()
			for _, chunk := range chunks {
				io.WriteString(w, chunk)
				time.Sleep(pause())
			}
		}()
		k.OnBackground = func(c tcell.Color) { background = c }
		k.SetEscapeDelay(escapeDelay)
		events := make(chan tcell.Event, 1000)
		parser, b := tcell.NewInputProcessor(events), make([]byte, 128)
		for n, err := k.Read(b); err == nil; n, err = k.Read(b) {
			for parser.ScanUTF8(b[:n]); len(events) > 0; {
				a.handleTerminalEvent(<-events)
			}
		}
	})
	return background
}

func TestSplitSequencesActAsWholeOnes(t *testing.T) {
	for name, c := range map[string]struct{ sequence, want string }{
		"Left":                  {"\x1b[D", "ab cXd"},
		"Left, application":     {"\x1bOD", "ab cXd"},
		"Ctrl-Left":             {"\x1b[1;5D", "ab Xcd"},
		"Home":                  {"\x1b[1~", "Xab cd"},
		"Ctrl-A, kitty":         {"\x1b[1092::97;5u", "Xab cd"},
		"focus":                 {"\x1b[I", "ab cdX"},
		"mouse release":         {"\x1b[<0;5;5m", "ab cdX"},
		"device attributes":     {"\x1b[?62;4c", "ab cdX"},
		"paste":                 {"\x1b[200~e\rf\x1b[201~", "ab cde\nfX"},
		"colour reply with ST":  {"\x1b]11;rgb:ffff/8080/0000\x1b\\", "ab cdX"},
		"colour reply with BEL": {"\x1b]11;rgb:ff/80/00\a", "ab cdX"},
	} {
		check := func(gap time.Duration, chunks ...string) {
			a, s := newTestApp(t, 80, 24, chatState())
			defer s.Fini()
			a.typed("ab cd")
			background := sendSlowly(t, a, 0, gap, append(chunks, "X")...)
			if got := a.st.Current().Draft.String(); got != c.want || a.st.Active != "general" {
				t.Errorf("%s as %q, %v apart: draft %q in #%s, want %q", name, chunks, gap, got, a.st.Active, c.want)
			}
			if strings.HasPrefix(name, "colour") && background.Hex() != 0xff8000 {
				t.Errorf("%s as %q, %v apart: background %06x", name, chunks, gap, background.Hex())
			}
		}
		for at := 1; at < len(c.sequence); at++ {
			for _, gap := range []time.Duration{10 * time.Millisecond, 200 * time.Millisecond, 3 * time.Second} {
				check(gap, c.sequence[:at], c.sequence[at:])
			}
		}
		// A single character after Esc was typed, so the second part has two.
		check(200*time.Millisecond, append([]string{c.sequence[:1], c.sequence[1:3]}, strings.Split(c.sequence[3:], "")...)...)
	}
}

func TestTextAfterEscStaysText(t *testing.T) {
	for _, text := range []string{"[x] done", "[1] see", "[Draft] one", "OK", "OAuth", "[", "O", "]12:30"} {
		for _, chunks := range [][]string{{text}, strings.Split(text, "")} {
			st := chatState()
			st.Overlay = state.OverlayHelp
			a, s := newTestApp(t, 80, 24, st)
			sendSlowly(t, a, 0, 150*time.Millisecond, append([]string{"\x1b"}, chunks...)...)
			if got := a.st.Current().Draft.String(); got != text || a.st.Overlay != state.OverlayNone {
				t.Errorf("Esc and %q: draft %q, overlay %d", chunks, got, a.st.Overlay)
			}
			s.Fini()
		}
	}
}

func TestSplitArrowKeyClosesNothing(t *testing.T) {
	st := chatState()
	st.Overlay = state.OverlayPalette
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	sendSlowly(t, a, 0, time.Second, "\x1b", "[B")
	if a.st.Overlay != state.OverlayPalette || !a.st.Palette.Query.Empty() {
		t.Errorf("overlay %d with query %q, want the palette", a.st.Overlay, a.st.Palette.Query.String())
	}

	a.st.Page = state.PageConnect
	if sendSlowly(t, a, quitDelay, quitDelay/2, "\x1b", "]11;rgb:0/0/0\a", "\x1b", "[D"); a.quitting.wanted {
		t.Error("a split sequence quits on the login page")
	}
	if sendSlowly(t, a, quitDelay, 2*quitDelay, "\x1b"); !a.quitting.wanted {
		t.Error("Esc does not quit on the login page")
	}
}
