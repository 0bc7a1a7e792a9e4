package textio

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"positivity-exchange/comms"
)

// readAll returns all lines of an input.
func readAll(t testing.TB, from io.Reader) (all []InputLine, err error) {
	lines, ended := make(chan InputLine), make(chan error, 1)
	go func() {
		ended <- ReadLines(t.Context(), from, lines)
		close(lines)
	}()
	for line := range lines {
		all = append(all, line)
	}
	return all, <-ended
}

// Each line is read as a terminal would display it.
func TestReadLinesInterpretsControlSequences(t *testing.T) {
	for name, c := range map[string]struct{ input, want string }{
		"plain":                          {"one\n\n\ttwo \nthree", "one||\ttwo |three"},
		"nothing":                        {"", ""},
		"an end of Windows":              {"one\r\ntwo\r\n", "one|two"},
		"colours":                        {"\x1b[1;32mok\x1b[0m step\n\x1b[38;5;9mred\x1b[m\n\x1b[38:2::1:2:3mrgb\x1b[39m", "ok step|red|rgb"},
		"tput sgr0":                      {"\x1b[1mbold\x1b(B\x1b[m\n\x1b[7mlinux\x1b[m\x0f\n", "bold|linux"},
		"a link":                         {"see \x1b]8;;https://example.org/\x1b\\here\x1b]8;;\x1b\\ or \x1b]8;;x\x07there\x1b]8;;\x07\n", "see here or there"},
		"a title":                        {"\x1b]0;make: all\x07start\n\x1bkmake\x1b\\on\n", "start|on"},
		"a picture":                      {"\x1bPq#0;2;0;0;0~~\x1b\\below\n", "below"},
		"sequences in one character":     {"\u009b31mred\u009b0m\n\u009d0;title\u009cback\n", "red|back"},
		"a sequence without an end":      {"\x1b[31\nnext\n\x1b]0;title\nnext\n\x1b\nnext\x1b[", "|next|0;title|next||next"},
		"a sequence in a sequence":       {"\x1b[3\x1b[31mred\n", "red"},
		"CR-only line ends":              {"one\rtwo\r\x1b[1mthree\r", "one|two|three"},
		"CR-only, last line unended":     {"one\rtwo", "one|two"},
		"progress":                       {" 10%\r 50%\r100%\n", "100%"},
		"progress with an end":           {" 10%\r100%\r\n 10%\r100%\r", "100%|100%"},
		"progress that is erased":        {"load 10%\r\x1b[Kload 99%\r\x1b[2Kdone\nload\r\x1b[K", "done"},
		"progress under blanks":          {"loading 10%\rdone       \nloading\r       \r\n", "done|"},
		"progress by a column":           {"load 10%\x1b[1G\x1b[0Kdone\n", "done"},
		"progress backwards":             {"at 10%\b\b\b20%\b\b\b100%\n|\b/\b-\b\n", "at 100%|-"},
		"a state at the right":           {"start\x1b[10G[ ok ]\nstart\r\x1b[9C[ ok ]\n", "start    [ ok ]|start    [ ok ]"},
		"bold by overstriking":           {"N\bNA\bAM\bME\bE _\bx_\by é\bé\n", "NAME xy é"},
		"NUL after CR":                   {"o\x00k\x00\r\x00\n", "o�k��"},
		"bytes that are no text":         {"caf\xe9\n\xff\xfe\xfd!\n\xc3", "caf�|���!|�"},
		"control characters":             {"a\x00b\a\x7f\u0085c\n", "a�b���c"},
		"a saved cursor":                 {"\x1b7\x1b[?25l\x1b83 packages\n", "3 packages"},
		"a form feed":                    {"\fpage 2\n", " page 2"},
		"a mark":                         {"\ufeffone\ntwo\n\ufeffthree of the next file\n", "one|two|three of the next file"},
		"a replacement character itself": {"a�b\n", "a�b"},
	} {
		t.Run(name, func(t *testing.T) {
			got := strings.TrimSuffix(Displayed(c.input), "\n")
			if want := strings.ReplaceAll(c.want, "|", "\n"); utf8.ValidString(c.input) && got != want {
				t.Errorf("as one text: got %q, want %q", got, want)
			}
			for way, from := range map[string]io.Reader{"at once": strings.NewReader(c.input), "byte by byte": iotest.OneByteReader(strings.NewReader(c.input))} {
				lines, err := readAll(t, from)
				var got []string
				for i, line := range lines {
					got = append(got, line.Text)
					if line.Number != i+1 || line.Part != 0 || line.More {
						t.Errorf("%s: line %d is %+v", way, i+1, line)
					}
				}
				if strings.Join(got, "|") != c.want || err != nil {
					t.Errorf("%s: got %q, %v; want %q", way, strings.Join(got, "|"), err, c.want)
				}
			}
		})
	}
}

func TestLinesInUTF16AreRead(t *testing.T) {
	for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
		input, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String("hello äöü 👩‍👩‍👧\r\nsecond\r\n")
		if err != nil {
			t.Fatal(err)
		}
		lines, err := readAll(t, iotest.OneByteReader(strings.NewReader(input)))
		if err != nil || len(lines) != 2 || lines[0].Text != "hello äöü 👩‍👩‍👧" || lines[1].Text != "second" {
			t.Errorf("got %+v, %v", lines, err)
		}
	}
}

// A cut never splits a character, and splits a word only if it must.
func TestOverlongLinesAreCut(t *testing.T) {
	const limit = comms.MaxContent
	for name, c := range map[string]struct {
		line  string
		parts int
		end   string // of all parts but the last
	}{
		"the longest that is whole": {strings.Repeat("x", limit), 1, ""},
		"a byte more":               {strings.Repeat("x", limit+1), 2, "x"},
		"words":                     {strings.Repeat("some words ", limit/4), 3, " "},
		"one word behind another":   {"key: " + strings.Repeat("x", 2*limit), 3, "x"},
		"letters of three bytes":    {strings.Repeat("語", limit), 4, "語"},
		"letters with marks":        {strings.Repeat("e\u0301\u0323", limit/2), 3, "e\u0301\u0323"},
		"families":                  {strings.Repeat("👩‍👩‍👧", limit/12), 2, "👩‍👩‍👧"},
		"flags":                     {"x" + strings.Repeat("🇩🇪", limit/5), 2, "🇩🇪"},
		"one letter with its marks": {"e" + strings.Repeat("\u0301", limit), 3, "\u0301"},
	} {
		lines, err := readAll(t, strings.NewReader(c.line+"\r\nnext\n"))
		if err != nil || len(lines) != c.parts+1 || lines[c.parts] != (InputLine{Number: 2, Text: "next", At: lines[c.parts].At}) {
			t.Fatalf("%s: %d lines, %v", name, len(lines), err)
		}
		var whole strings.Builder
		for i, line := range lines[:c.parts] {
			whole.WriteString(line.Text)
			last := i == c.parts-1
			if line.Number != 1 || line.Part != i || line.More == last || comms.CheckContent(line.Text) != nil || !last && !strings.HasSuffix(line.Text, c.end) {
				t.Errorf("%s: part %d of line %d has %d bytes, more: %v", name, line.Part, line.Number, len(line.Text), line.More)
			}
		}
		if whole.String() != c.line {
			t.Errorf("%s: the parts are not the line", name)
		}
	}
}

func TestReadLinesReturnsReadAndContextErrors(t *testing.T) {
	broken := errors.New("broken")
	if _, err := readAll(t, io.MultiReader(strings.NewReader("one\n"), iotest.ErrReader(broken))); !errors.Is(err, broken) || !strings.Contains(err.Error(), "line 2 of the input: ") {
		t.Errorf("with its input: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := ReadLines(ctx, strings.NewReader("one\n"), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("with its context: %v", err)
	}
}

func FuzzReadLines(f *testing.F) {
	f.Add("a\r\nb\x1b[31mc\x1b]0;t\a\b\b\x1b[2Kd\xff\n", 3)
	f.Add("\xff\xfea\x00\n\x00", 1)
	f.Add("\x1b[9C\x1b[3G\x1b[D\u009b1G\x1bP\n", 9000)
	f.Fuzz(func(t *testing.T, input string, times int) {
		lines, err := readAll(t, strings.NewReader(strings.Repeat(input, min(max(times, 1), 40_000/(len(input)+1)+1))))
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range lines {
			if !comms.IsBlank(line.Text) && comms.CheckContent(line.Text) != nil || !utf8.ValidString(line.Text) {
				t.Errorf("%+v cannot be sent: %v", line, comms.CheckContent(line.Text))
			}
		}
	})
}
