package term

import (
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"
)

// reads is a terminal that has these to read, one after the other.
type reads struct {
	tcell.Tty
	left []string
}

func (r *reads) Read(b []byte) (int, error) {
	if len(r.left) == 0 {
		return 0, io.EOF
	}
	n := copy(b, r.left[0])
	r.left = r.left[1:]
	return n, nil
}

// keysIn returns the names of the keys that a terminal sends in some reads, and parentheses around pastes. It takes
// EscOrAltRune for Alt.
func keysIn(t *testing.T, sent ...string) string {
	var got []string
	synctest.Test(t, func(t *testing.T) { // else the library takes an ESC for the key if the next read comes 50 ms later
		events := make(chan tcell.Event, 100)
		tty := &reads{left: sent}
		in, k := tcell.NewInputProcessor(events), &Keyboard{Tty: tty, waitForInput: func(time.Duration) bool { return len(tty.left) > 0 }}
		b := make([]byte, 128)
		for n, err := k.Read(b); err == nil; n, err = k.Read(b) {
			in.ScanUTF8(slices.Clone(b[:n]))
		}
		close(events)
		for e := range events {
			switch e := e.(type) {
			case *tcell.EventPaste:
				got = append(got, map[bool]string{true: "(", false: ")"}[e.Start()])
			case *tcell.EventKey:
				if e.Rune() == EscOrAltRune || e.Rune() == EscOrAltInTextRune {
					next := (<-events).(*tcell.EventKey)
					e = tcell.NewEventKey(next.Key(), next.Rune(), next.Modifiers()|tcell.ModAlt)
				}
				if name := KeyName(ToLatinKey(e)); name != "" {
					got = append(got, name)
				} else {
					got = append(got, string(e.Rune()))
				}
			}
		}
	})
	return strings.Join(got, " ")
}

// TestNoKeyOrPasteMakesTheClientDeaf: what comes after it is heard.
func TestNoKeyOrPasteMakesTheClientDeaf(t *testing.T) {
	for name, c := range map[string]struct {
		reads []string
		want  string
	}{
		"Alt with each of them":           {[]string{"\x1b_", "\x1b]", "\x1b^", "\x1bX", "a"}, "Alt-_ Alt-] Alt-^ Alt-X a"},
		"with what was typed behind it":   {[]string{"\x1b_hello"}, "Alt-_ h e l l o"},
		"in two reads":                    {[]string{"\x1b", "_", "a"}, "Alt-_ a"},
		"the character alone":             {[]string{"]_^X"}, "] _ ^ X"},
		"other keys":                      {[]string{"\x1b[A", "\x1bx", "\x1b[27;3;95~", "\x1bOP"}, "Up Alt-X Alt-_ F1"},
		"a terminal's answer":             {[]string{"\x1b]11;rgb:1e1e/1e1e/1e1e\x1b\\", "\x1b]11;rgb:0/0/0\aa"}, "a"},
		"a paste with a string's start":   {[]string{"\x1b[200~a\x1b]0;b", "c\x1b[201~d"}, "( a ] 0 ; b c ) d"},
		"a paste with a whole string":     {[]string{"\x1b[200~a\x1b]0;b\ac\x1b[201~d"}, "( a ] 0 ; b Ctrl-G c ) d"},
		"a paste that ends with ESC":      {[]string{"\x1b[200~a\x1b\x1b[201~b"}, "( a ) b"},
		"a paste that ends with SS2":      {[]string{"\x1b[200~a\x1bN\x1b[201~b"}, "( a N ) b"},
		"a paste with most of its end":    {[]string{"\x1b[200~\x1b[201\x1b[20", "1~b"}, "( [ 2 0 1 ) b"},
		"marks of a paste, byte for byte": {strings.Split("\x1b[200~a\x1b_\x1b[201~b", ""), "( a _ ) b"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := keysIn(t, c.reads...); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// TestBurstsAreToldApartByContent writes BurstRune as "?", EscOrAltRune as "^", and EscOrAltInTextRune as "~".
func TestBurstsAreToldApartByContent(t *testing.T) {
	long := strings.Repeat("line\r", 50)
	for name, c := range map[string]struct {
		reads []string
		want  string
	}{
		"at once":                   {[]string{"alpha\r\tbeta\rgamma\r"}, "?alpha\r\tbeta\rgamma\r"},
		"with line feeds":           {[]string{"one\n\ntwo"}, "?one\n\ntwo"},
		"in pieces":                 {[]string{"one\r", "two", "\r", "three"}, "?one\rtwo\rthree"},
		"letters of many bytes":     {[]string{"ja\rüber\r日本"}, "?ja\rüber\r日本"},
		"with colours":              {[]string{"one\rtwo \x1b[31mred\x1b[m"}, "?one\rtwo \x1b[31mred\x1b[m"},
		"with Backspace":            {[]string{"5\x7f", "6\rtwo"}, "5\x7f6\rtwo"},
		"with a shortcut":           {[]string{"\x1bk", "bob\rhi"}, "~kbob\rhi"},
		"a shortcut, but no text":   {[]string{"a\x1bk\x0e"}, "a^k\x0e"},
		"after a marked paste":      {[]string{"\x1b[200~x", "\x1b[201~", "a\rb"}, "(x)?a\rb"},
		"split before a newline":    {[]string{"one", "\r", "two"}, "one?\rtwo"},
		"many lines":                {[]string{long}, "(" + long + ")"},
		"many with Backspace":       {[]string{"\b" + long}, "?\b" + long},
		"Esc before a paste":        {[]string{"\x1b\x1b[200~a\x1b[201~"}, escapeKey + "(a)"},
		"a pasted Ctrl-C":           {[]string{"\x1b[200~a\x03", "\r\x1b[201~"}, "(a\x03\r)"},
		"a line that was typed":     {[]string{"hello\r"}, "hello\r"},
		"Enter, then the next line": {[]string{"\rhello"}, "\rhello"},
		"keys after a line":         {[]string{"hello\r\x1b[A\x0e"}, "hello\r\x1b[A\x0e"},
		"Enter held down":           {[]string{"\r\r\r", "\r"}, "\r\r\r\r"},
		"a marked one":              {[]string{"a\r", "\x1b[200~one\rtwo\x1b[201~"}, "a\r(one\rtwo)"},
	} {
		in := &reads{left: c.reads}
		k := &Keyboard{Tty: in, waitForInput: func(time.Duration) bool { return len(in.left) > 0 }}
		var b []byte
		var err error
		synctest.Test(t, func(*testing.T) { b, err = io.ReadAll(k) })
		marks := strings.NewReplacer(pasteBegins, "(", pasteEnds, ")", string(BurstRune), "?", string(EscOrAltRune), "^", string(EscOrAltInTextRune), "~")
		if got := marks.Replace(string(b)); got != c.want || err != nil {
			t.Errorf("%s: %q, %v, want %q", name, got, err, c.want)
		}
	}
}

// TestTheWheelRecallsNoInput, though the terminal sends arrow keys for it. Keys that are pressed, and what
// is pasted, stay as they are.
func TestTheWheelRecallsNoInput(t *testing.T) {
	const up, down = "\x1bOA", "\x1b[B"
	for name, c := range map[string]struct {
		reads []string
		turns string // of the wheel
		want  string
	}{
		"a notch":             {[]string{up + up + up}, "up", ""},
		"down, in pieces":     {[]string{down, down + down, down}, "down", ""},
		"two notches at once": {[]string{strings.Repeat(up, 6)}, "up up", ""},
		"a key":               {[]string{up}, "", up},
		"a key twice":         {[]string{up + up}, "", up + up},
		"there and back":      {[]string{up + up + down + down}, "", up + up + down + down},
		"with what is typed":  {[]string{up + up + up + "a"}, "", up + up + up + "a"},
		"in a paste":          {[]string{"\x1b[200~", up + up + up, "\x1b[201~"}, "", "\x1b[200~OAOAOA\x1b[201~"},
	} {
		in := &reads{left: c.reads}
		var turns []string
		k := &Keyboard{Tty: in, waitForInput: func(time.Duration) bool { return len(in.left) > 0 }, wheel: func(button tcell.ButtonMask) {
			turns = append(turns, map[tcell.ButtonMask]string{tcell.WheelUp: "up", tcell.WheelDown: "down"}[button])
		}}
		got, err := io.ReadAll(k)
		if string(got) != c.want || strings.Join(turns, " ") != c.turns || err != nil {
			t.Errorf("%s: %q, %v, and the wheel turns %q; want %q, %q", name, got, err, turns, c.want, c.turns)
		}
	}
}
