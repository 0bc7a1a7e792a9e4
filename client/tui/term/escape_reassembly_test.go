package term

import (
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gdamore/tcell/v2"
)

// framed returns what a keyboard makes of some reads. Nothing arrives while it waits.
func framed(chunks ...string) []byte {
	all, _ := io.ReadAll(&Keyboard{Tty: &reads{left: chunks}})
	return all
}

func TestFramingDoesNotDependOnReadBoundaries(t *testing.T) {
	keys := rapid.SampledFrom([]string{"a", "[", "O", "ü", "\x1b[A", "\x1bOP", "\x1b[3;5~", "\x1b[200~p[\x1b[201~", "\x1b]11;rgb:0/0/0\x1b\\"})
	looksTyped := regexp.MustCompile(`^(\[A|OP)[^\x1b]`)
	rapid.Check(t, func(t *rapid.T) {
		input := strings.Join(rapid.SliceOfN(keys, 2, 12).Draw(t, "keys"), "")
		at := rapid.IntRange(1, len(input)-1).Draw(t, "split")
		if input[at-1] == '\x1b' && looksTyped.MatchString(input[at:]) {
			t.Skip("this is Esc and a word")
		}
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
		if got := framed(first, second, "\x03"); !bytes.Contains(got, []byte("\x03")) && !bytes.HasSuffix(got, []byte(pasteEnds)) {
			t.Errorf("%q, %q and Ctrl-C became %q", first, second, got)
		}
	})
}

// FuzzInputParser checks tcell's parser, whose goroutine no session can protect, with what the keyboard passes on.
func FuzzInputParser(f *testing.F) {
	for _, seed := range []string{
		"\x1b[<0;1;1M", "\x1b[M", "\x1b[27;5;13~", "\x1b[97;5u", "\x1b[65;30;97;1;0;1_", "\x1b]52;c;YQ==\x07", "\x1bP>|x\x1b\\",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		if len(input) > 1000 {
			t.Skip()
		}
		parser := tcell.NewInputProcessor(make(chan tcell.Event, 4*len(input)+16))
		parser.ScanUTF8(framed(input, "\x03"))
	})
}

func TestCtrlCEndsAnUnfinishedPaste(t *testing.T) {
	for _, ctrlC := range []string{"\x03", "\x1b[99;5u", "\x1b[1089::99;133u", "\x1b[27;5;99~", "\x1b[67;46;3;1;8;1_"} {
		got := string(framed(pasteBegins+"a", "\rb", ctrlC, "c\r"+pasteEnds+"d"))
		if want := pasteBegins + "a\rb" + pasteEnds + pasteBegins + "c\r" + pasteEnds + "d"; got != want {
			t.Errorf("%q: got %q, want %q", ctrlC, got, want)
		}
	}
}
