package textfile

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestCREndsLinesOnlyInTextWithoutLF(t *testing.T) {
	for in, want := range map[string]string{
		"":                  "",
		"one":               "one",
		"one\rtwo\rthree":   "one\ntwo\nthree",
		"\rone\r\rtwo\r":    "\none\n\ntwo\n",
		"one\r\ntwo\r\n":    "one\r\ntwo\r\n",
		"10%\r100%\ndone\n": "10%\r100%\ndone\n",
		"start\n10%\r100%":  "start\n10%\r100%",
	} {
		if got := ConvertCR(in); got != want {
			t.Errorf("ConvertCR(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestCRReaderDecidesWithinItsLookahead(t *testing.T) {
	in := strings.Repeat("line\r", maxLookahead/4)
	never := iotest.ErrReader(io.ErrNoProgress)
	got := make([]byte, len(in))
	if _, err := io.ReadFull(NewCRReader(io.MultiReader(strings.NewReader(in), never)), got); err != nil || string(got) != ConvertCR(in) {
		t.Errorf("a long CR-only stream was not converted: %v", err)
	}
}

func FuzzCRReaderMatchesConvertCR(f *testing.F) {
	for _, seed := range []string{"", "a\rb\rc", "a\r", "a\r\nb\rc", "a\rb\n", "a\nb\r", strings.Repeat("a\r", 5000) + "\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, in string) {
		for _, split := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.HalfReader, iotest.DataErrReader} {
			if got, err := io.ReadAll(NewCRReader(split(strings.NewReader(in)))); err != nil || string(got) != ConvertCR(in) {
				t.Errorf("read %q, %v; want %q", got, err, ConvertCR(in))
			}
		}
	})
}
