package textfile

import (
	"compress/gzip"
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
		"UTF-8":                                text,
		"UTF-8 with a mark":                    "\xef\xbb\xbf" + text,
		"UTF-16, little endian":                encode(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16, big endian":                   encode(unicode.BigEndian, unicode.UseBOM),
		"UTF-16, little endian without a mark": encode(unicode.LittleEndian, unicode.IgnoreBOM),
		"UTF-16, big endian without a mark":    encode(unicode.BigEndian, unicode.IgnoreBOM),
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

func TestEncodingErrorReportsLine(t *testing.T) {
	_, err := io.ReadAll(NewReader(strings.NewReader("one\ntwo\nZeile in Latin-1: \xe4\n")))
	var refused *EncodingError
	if !errors.As(err, &refused) || refused.Line != 3 {
		t.Errorf("got %v, want line 3", err)
	}
}

func TestCompressedInputErrorNamesFormat(t *testing.T) {
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for saved, want := range map[string]string{packed.String(): "compressed with gzip", "PK\x03\x04...": "zip", "BZh91AY": "bzip2"} {
		if got, err := io.ReadAll(NewReader(strings.NewReader(saved))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestEncodingErrorReportsTruncatedCharacter(t *testing.T) {
	for text, cut := range map[string]bool{"one\n\xe6\x97": true, "\xe4\n": false, "\xe6\x97\n": false} {
		_, err := io.ReadAll(NewReader(iotest.DataErrReader(strings.NewReader(text))))
		var refused *EncodingError
		if !errors.As(err, &refused) || refused.Cut != cut {
			t.Errorf("%q: got %v, want one that is cut: %v", text, err, cut)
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
	})
}
