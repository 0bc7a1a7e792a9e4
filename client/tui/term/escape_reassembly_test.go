package term

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// framed returns what a keyboard makes of some reads. Nothing arrives while it waits.
func framed(chunks ...string) []byte {
	all, _ := io.ReadAll(&Keyboard{Tty: &reads{left: chunks}})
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
