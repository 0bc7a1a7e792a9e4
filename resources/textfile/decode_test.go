package textfile

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding/unicode"
)

const text = "erste Zeile: äöü\r\nsecond: 日本 👩‍👩‍👧\nlast, without an end"

// encodings returns text in each encoding that editors, shells and spreadsheets produce, by name.
func encodings(t testing.TB, text string) map[string]string {
	encode := func(order unicode.Endianness, mark unicode.BOMPolicy) string {
		s, err := unicode.UTF16(order, mark).NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	return map[string]string{
		"UTF-8":                 text,
		"UTF-8 with a mark":     "\xef\xbb\xbf" + text,
		"UTF-16, little endian": encode(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16, big endian":    encode(unicode.BigEndian, unicode.UseBOM),
	}
}

func TestTextIsTheSameInEveryEncoding(t *testing.T) {
	for _, text := range []string{text, "a", ""} {
		for name, saved := range encodings(t, text) {
			for way, r := range map[string]io.Reader{"at once": strings.NewReader(saved), "byte by byte": iotest.OneByteReader(strings.NewReader(saved))} {
				if got, err := io.ReadAll(NewReader(r)); string(got) != text || err != nil {
					t.Errorf("%s, %s: got %q, %v; want %q", name, way, got, err, text)
				}
			}
		}
	}
}

func TestDecodePrefersAMarkThenUTF8ThenTheCharset(t *testing.T) {
	for _, c := range []struct{ data, charset, want string }{
		{"\xff\xfe\xe4\x00", "latin1", "ä"},
		{"\xef\xbb\xbfä", "utf-16le", "ä"},
		{"ä\uFFFD", "latin1", "ä\uFFFD"},
		{"ä", "unknown", "ä"},
		{"\xe4", "latin1", "ä"},
		{"o\x00k\x00", "utf-16le", "ok"},
		{"\x14\x04\x30\x04", "utf-16le", "Да"},
		{"\x1b$BF|K\\\x1b(B", "iso-2022-jp", "日本"},
	} {
		if got, err := Decode([]byte(c.data), c.charset); string(got) != c.want || err != nil {
			t.Errorf("%q in %s: got %q and %v, want %q", c.data, c.charset, got, err, c.want)
		}
	}
}

func TestErrorNamesTheLineThatIsNotText(t *testing.T) {
	for saved, want := range map[string]string{
		"one\ntwo\nLatin-1: \xe4\n": "line 3 ",
		"one\n\xe6\x97":             "line 2 ",
		"one\nt\x00wo\n\xe4":        "line 2 ",
		"o\x00k\x00":                "line 1 ",
		"\x1f\x8b\x08":              "unpack it",
	} {
		_, streamed := io.ReadAll(NewReader(strings.NewReader(saved)))
		_, whole := Decode([]byte(saved), "")
		for _, err := range []error{streamed, whole} {
			if !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v, want %q", saved, err, want)
			}
		}
	}
}

func TestReaderPropagatesReadError(t *testing.T) {
	broken := errors.New("broken")
	if _, err := io.ReadAll(NewReader(iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
}

func FuzzReader(f *testing.F) {
	for _, saved := range encodings(f, text) {
		f.Add(saved)
	}
	f.Fuzz(func(t *testing.T, saved string) {
		got, err := io.ReadAll(NewReader(strings.NewReader(saved)))
		if err == nil && strings.ToValidUTF8(string(got), "") != string(got) {
			t.Errorf("%q reads as %q, which is not UTF-8", saved, got)
		}
		if whole, wholeErr := Decode([]byte(saved), ""); (err == nil) != (wholeErr == nil) || err == nil && string(whole) != string(got) {
			t.Errorf("%q: the reader returns %q and %v, but Decode %q and %v", saved, got, err, whole, wholeErr)
		}
	})
}
