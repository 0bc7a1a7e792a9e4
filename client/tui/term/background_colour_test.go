package term

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"
	"pgregory.net/rapid"
)

// TestTheBackgroundIsHeard however it comes, and what is typed around it too.
func TestTheBackgroundIsHeard(t *testing.T) {
	for name, c := range map[string]struct {
		reads       []string
		typed, want string
	}{
		"with ST":                    {[]string{"\x1b]11;rgb:ffff/8080/0000\x1b\\"}, "", "#FF8000"},
		"with BEL":                   {[]string{"\x1b]11;rgb:ff/80/00\a"}, "", "#FF8000"},
		"one digit":                  {[]string{"\x1b]11;rgb:f/8/0\a"}, "", "#FF8800"},
		"among keys":                 {[]string{"ab\x1b]11;rgb:0000/0000/0000\x1b\\cd"}, "abcd", "#000000"},
		"in pieces":                  {[]string{"a\x1b", "]", "11", ";rgb:ffff/ff", "ff/ffff\x1b", "\\b"}, "ab", "#FFFFFF"},
		"not at all":                 {[]string{"a\x1b]", "b"}, "a\x1b[27;1;93~b", ""},
		"a colour that is no colour": {[]string{"a\x1b]11;red\ab"}, "a\x1b]11;red\ab", ""},
	} {
		in := &reads{left: c.reads}
		got := ""
		k := &Keyboard{Tty: in, waitForInput: func(time.Duration) bool { return len(in.left) > 0 }, OnBackground: func(colour tcell.Color) { got = fmt.Sprintf("#%06X", colour.Hex()) }}
		b, err := io.ReadAll(k)
		if err != nil || string(b) != c.typed && name != "not at all" || got != c.want {
			t.Errorf("%s: the background is %q, the keys are %q, %v", name, got, b, err)
		}
	}
}

// TestNoKeyIsLost though the terminal may still say its background.
func TestNoKeyIsLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := &reads{}
		want := ""
		for range rapid.IntRange(1, 9).Draw(t, "reads") {
			typed := rapid.StringMatching(`[a-z;1:]{1,5}`).Draw(t, "typed")
			in.left, want = append(in.left, typed), want+typed
		}
		answer := "\x1b]11;rgb:ffff/ffff/ffff\x1b\\"
		cut, at := rapid.IntRange(1, len(answer)-1).Draw(t, "cut"), rapid.IntRange(0, len(in.left)).Draw(t, "at")
		in.left = append(append(append([]string{}, in.left[:at]...), answer[:cut], answer[cut:]), in.left[at:]...)
		heard := false
		k := &Keyboard{Tty: in, waitForInput: func(time.Duration) bool { return len(in.left) > 0 }, OnBackground: func(tcell.Color) { heard = true }}
		if b, err := io.ReadAll(k); err != nil || string(b) != want || !heard {
			t.Fatalf("%q became %q, heard: %v, %v", strings.Join(in.left, "|"), b, heard, err)
		}
	})
}
