package lineterm

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// typeKeys returns the lines that keys produce, and what the terminal shows.
func typeKeys(t *testing.T, keys string, echo bool) (lines, shown string, interrupted bool) {
	var out bytes.Buffer
	read, err := io.ReadAll(New(iotest.OneByteReader(strings.NewReader(keys)), &out, echo, func() { interrupted = true }))
	if err != nil {
		t.Fatal(err)
	}
	return string(read), out.String(), interrupted
}

func TestLineTerminalEditsLines(t *testing.T) {
	long := strings.Repeat("x", 3*maxEditableLine)
	for _, c := range []struct{ keys, lines, shown string }{
		{"a\rb\nc\r\n\r", "a\nb\nc\n\n", "a\r\nb\r\nc\r\n\r\n"},
		{"\x7fa日\x7fb\bc\r", "ac\n", "a日\b \b\b \bb\b \bc\r\n"},
		{"ab\x15c\r", "c\n", "ab\b \b\b \bc\r\n"},
		{"a b \x17c\r", "a c\n", "a b \b \b\b \bc\r\n"},
		{"a\x1b[A\x1bOB\x1b[1;5Cb\x1bc\r", "abc\n", "abc\r\n"},
		{"a\x04\r\x04b\r", "a\n", "a\r\n"},
		{"a日\x1b[Db\r", "ab日\n", "a日\b\bb日\b\b\r\n"},
		{"ab\x1bOH\x1b[D\x1b[3~\x04\x1b[4~\x1b[3~c\r", "bc\n", "ab\b\ba\b \bb \b\bbc\r\n"},
		{"\x1b[3$a\x1b[[Ab\x1b[200~c\x1b[201~\r", "abc\n", "abc\r\n"},
		{"unfinished", "", "unfinished"},
		{long + "\r", long + "\n", long + "\r\n"},
	} {
		if lines, shown, _ := typeKeys(t, c.keys, true); lines != c.lines || shown != c.shown {
			t.Errorf("%.40q: got %.40q and %.40q, want %.40q and %.40q", c.keys, lines, shown, c.lines, c.shown)
		}
	}
	if lines, shown, interrupted := typeKeys(t, "a\rb\x03c\r", false); lines != "a\n" || shown != "" || !interrupted {
		t.Errorf("Ctrl-C without echo: got %q and %q, interrupted=%v", lines, shown, interrupted)
	}
}

func FuzzLineTerminal(f *testing.F) {
	f.Add("a\x1b[1;5C日\x7f\x17\r\n")
	f.Fuzz(func(t *testing.T, keys string) {
		if lines, shown, _ := typeKeys(t, keys, true); strings.ContainsAny(lines+shown, "\x1b\x00\x7f") {
			t.Errorf("control characters in %q or %q", lines, shown)
		}
	})
}
