package tui

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"
	"pgregory.net/rapid"

	"positivity-exchange/client/state"
)

// sendSlowly passes chunks of terminal input through a keyboard and tcell's parser to the app, with a gap after each.
// It returns the background colour that the keyboard found.
func sendSlowly(t *testing.T, a *app, escapeDelay, gap time.Duration, chunks ...string) (background tcell.Color) {
	synctest.Test(t, func(*testing.T) {
		r, w := io.Pipe()
		conn := newRemoteTTY(struct {
			io.Reader
			io.Writer
		}{r, io.Discard})
		conn.Start()
		go func() {
			defer w.Close()
			for _, chunk := range chunks {
				io.WriteString(w, chunk)
				time.Sleep(gap)
			}
		}()
		k := &keyboard{Tty: conn, waitForInput: conn.waitForInput, background: func(c tcell.Color) { background = c }}
		k.escapeDelay.Store(int64(escapeDelay))
		events := make(chan tcell.Event, 1000)
		parser, b := tcell.NewInputProcessor(events), make([]byte, 128)
		for n, err := k.Read(b); err == nil; n, err = k.Read(b) {
			for parser.ScanUTF8(b[:n]); len(events) > 0; {
				a.input(<-events)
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
			a, s := showing(t, 80, 24, chat())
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
		check(200*time.Millisecond, strings.Split(c.sequence, "")...)
	}
}

func TestTextAfterEscStaysText(t *testing.T) {
	for _, text := range []string{"[x] done", "[1] see", "OK", "[", "O", "]12:30"} {
		for _, chunks := range [][]string{{text}, strings.Split(text, "")} {
			st := chat()
			st.Overlay = state.OverlayHelp
			a, s := showing(t, 80, 24, st)
			sendSlowly(t, a, 0, 150*time.Millisecond, append([]string{"\x1b"}, chunks...)...)
			if got := a.st.Current().Draft.String(); got != text || a.st.Overlay != state.OverlayNone {
				t.Errorf("Esc and %q: draft %q, overlay %d", chunks, got, a.st.Overlay)
			}
			s.Fini()
		}
	}
}

func TestSplitArrowKeyClosesNothing(t *testing.T) {
	st := chat()
	st.Overlay = state.OverlayPalette
	a, s := showing(t, 80, 24, st)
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

// framed returns what a keyboard makes of some reads. Nothing arrives while it waits.
func framed(chunks ...string) []byte {
	all, _ := io.ReadAll(&keyboard{Tty: &reads{left: chunks}})
	return all
}

func TestFramingDoesNotDependOnReadBoundaries(t *testing.T) {
	keys := rapid.SampledFrom([]string{"a", "[", "O", "ü", "\x1b[A", "\x1bOP", "\x1b[3;5~", "\x1b[200~p[\x1b[201~", "\x1b]11;rgb:0/0/0\x1b\\"})
	rapid.Check(t, func(t *rapid.T) {
		input := strings.Join(rapid.SliceOfN(keys, 2, 12).Draw(t, "keys"), "")
		at := rapid.IntRange(1, len(input)-1).Draw(t, "split")
		got := strings.NewReplacer(escapeKey+retraction, "", "\x1b\x1b[27;1;93~"+retraction, "").Replace(string(framed(input[:at], input[at:])))
		if got != input {
			t.Fatalf("%q split at %d became %q", input, at, got)
		}
	})
}

// FuzzKeyboard checks that no input makes the keyboard panic or hold back a following Ctrl-C.
func FuzzKeyboard(f *testing.F) {
	f.Add("\x1b", "]11;rgb:0/0")
	f.Add("\x1b[200~a\x1b[20", "1~\x1b[1;")
	f.Fuzz(func(t *testing.T, first, second string) {
		if len(first)+len(second) > 1000 {
			t.Skip()
		}
		if got := framed(first, second, "\x03"); !bytes.Contains(got, []byte("\x03")) {
			t.Errorf("%q, %q and Ctrl-C became %q", first, second, got)
		}
	})
}
