// Package textfile reads text files as people save them: editors and shells put a
// byte-order mark before the text, or write UTF-16.
//
// Open looks at the first bytes and returns a reader of plain UTF-8. What is no text in a
// Unicode encoding is refused with the number of its line. Line ends stay as they are:
// every parser here takes CR LF, and a last line without an end.
// ConvertCR and NewCRReader convert text whose lines end with CR only.
package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// EncodingError says where a text stops being Unicode.
type EncodingError struct {
	Line int
	Cut  bool // the text ends within a character: its end is missing
}

func (e *EncodingError) Error() string {
	return fmt.Sprintf("line %d is not UTF-8: save the file as UTF-8", e.Line)
}

// Read returns the text of a file.
func Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	text, err := io.ReadAll(NewReader(f))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// ReadPEM is Read for keys and certificates. Around them may stand comments in any
// encoding, which do not matter.
func ReadPEM(path string) ([]byte, error) {
	text, err := Read(path)
	var refused *EncodingError
	if errors.As(err, &refused) {
		return os.ReadFile(path)
	}
	return text, err
}

// packed has the first bytes of files that people take for the text in them. A reader must not wait for more
// bytes than that: somebody may be typing.
var packed = []struct{ start, is string }{
	{"\x1f\x8b", "is compressed with gzip: unpack it first, with gunzip"},
	{"BZh", "is compressed with bzip2: unpack it first, with bunzip2"},
	{"\xfd7z", "is compressed with xz: unpack it first, with unxz"},
	{"\x28\xb5\x2f", "is compressed with zstd: unpack it first, with unzstd"},
	{"\x04\x22\x4d", "is compressed with lz4: unpack it first, with unlz4"},
	{"PK\x03", "is a zip archive: unpack it first, with unzip"},
}

// NewReader returns a reader of r's text, in UTF-8 and without a byte-order mark.
func NewReader(r io.Reader) io.Reader {
	end := &endKeeper{r: r}
	first := bufio.NewReader(end)
	start, _ := first.Peek(3) //nolint:errcheck // a shorter file has no mark, and the next read says what is wrong
	for _, other := range packed {
		if bytes.HasPrefix(start, []byte(other.start)) {
			return failing{errors.New("the file " + other.is)}
		}
	}
	var decoder transform.Transformer = encoding.UTF8Validator
	switch {
	case bytes.HasPrefix(start, []byte("\xef\xbb\xbf")):
		first.Discard(3) //nolint:errcheck // they are in the buffer
	case bytes.HasPrefix(start, []byte("\xff\xfe")), len(start) > 1 && start[0] != 0 && start[1] == 0:
		decoder = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder()
	case bytes.HasPrefix(start, []byte("\xfe\xff")), len(start) > 1 && start[0] == 0 && start[1] != 0:
		decoder = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder()
	}
	return &reader{text: transform.NewReader(first, decoder), line: 1, end: end}
}

// failing is a reader that returns an error alone.
type failing struct{ error }

func (f failing) Read([]byte) (int, error) { return 0, f.error }

// reader counts the lines that it returns, to name the one that cannot be read.
type reader struct {
	text io.Reader
	line int
	end  *endKeeper
}

func (r *reader) Read(b []byte) (int, error) {
	n, err := r.text.Read(b)
	r.line += bytes.Count(b[:n], []byte("\n"))
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		err = &EncodingError{r.line, r.end.cut()}
	}
	return n, err
}

// endKeeper knows the last bytes of what is read through it.
type endKeeper struct {
	r    io.Reader
	last []byte // up to utf8.UTFMax
	over bool   // nothing follows
}

func (e *endKeeper) Read(b []byte) (int, error) {
	n, err := e.r.Read(b)
	e.last = append(e.last, b[max(0, n-utf8.UTFMax):n]...)
	e.last = e.last[max(0, len(e.last)-utf8.UTFMax):]
	e.over = err != nil
	return n, err
}

// cut reports whether everything was read, and the last character is not whole.
func (e *endKeeper) cut() bool {
	start := len(e.last) - 1
	for start > 0 && !utf8.RuneStart(e.last[start]) {
		start--
	}
	return e.over && start >= 0 && !utf8.FullRune(e.last[start:])
}
