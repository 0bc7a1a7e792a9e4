package canvas

import (
	"strings"
	"testing"

	"github.com/rivo/uniseg"
	"pgregory.net/rapid"

	"positivity-exchange/client/markup"
)

// TestTheLineBreaksBehindWords, and the cursor finds its place in it.
func TestTheLineBreaksBehindWords(t *testing.T) {
	for text, want := range map[string]string{
		"one two three^": "one |two |three^",
		"one two ^three": "one |two |^three",
		"one tw^o three": "one |tw^o |three",
		"fiver six^":     "fiver |six^",
		"fiver ^six":     "fiver |^six",
		"fiver^ six":     "fiver^ |six",
		"fiver ^":        "fiver ^",
		"abcdefgh^ij":    "abcde|fgh^ij",
		"a bcdefghi^":    "a |bcdef|ghi^",
		"a\n^\nb c d e":  "a|^|b c d |e",
		"a        ^":     "a     |   ^",
		"日本語です^ね":        "日本|語で|す^ね",
		"^":              "^",
	} {
		at := strings.Index(text, "^")
		lines, row, column := WrapDraft(strings.Replace(text, "^", "", 1), 5, at)
		for i, line := range lines {
			if i == row {
				to := 0
				for g := uniseg.NewGraphemes(line); to < len(line) && uniseg.StringWidth(line[:to]) < column && g.Next(); {
					_, to = g.Positions()
				}
				lines[i] = line[:to] + "^" + line[to:]
			}
		}
		if got := strings.Join(lines, "|"); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// TestNothingOfTheLineIsDropped, whatever is in it, and it stands in its columns.
func TestNothingOfTheLineIsDropped(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := markup.Clean(rapid.StringOfN(rapid.RuneFrom([]rune("ab  \n日é👍")), 0, 40, -1).Draw(t, "text"))
		width := rapid.IntRange(2, 9).Draw(t, "width")
		lines, row, column := WrapDraft(text, width, rapid.IntRange(0, len(text)).Draw(t, "at"))
		if got := strings.Join(lines, ""); got != strings.ReplaceAll(text, "\n", "") {
			t.Fatalf("%q became %q", text, got)
		}
		for _, line := range lines {
			if uniseg.StringWidth(strings.TrimSuffix(line, " ")) > width {
				t.Fatalf("%q is wider than %d", line, width)
			}
		}
		if row < 0 || row >= len(lines) || column > width+1 {
			t.Fatalf("the cursor is at %d, %d", row, column)
		}
	})
}
