// Package textfile reads text files in the encodings that editors and shells produce: UTF-8 or UTF-16, with or
// without a byte-order mark.
//
// NewReader detects the encoding and returns plain UTF-8. Invalid text is reported with its line number. Line endings
// are preserved, because all of px's parsers accept CR LF and an unterminated last line. ConvertCR and NewCRReader
// convert text whose lines end with CR only. Shorten cuts UTF-8 to a size.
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

// EncodingError reports the line at which a text is not valid UTF-8.
type EncodingError struct {
	Line int
	Cut  bool // the text is truncated in the middle of a character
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
	defer f.Close()
	text, err := io.ReadAll(NewReader(f))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// ReadPEM is like Read, but tolerates invalid UTF-8, because PEM blocks may be surrounded by comments in any
// encoding.
func ReadPEM(path string) ([]byte, error) {
	text, err := Read(path)
	if _, ok := errors.AsType[*EncodingError](err); ok {
		return os.ReadFile(path)
	}
	return text, err
}

// compressedFormats lists the signatures of compressed files that users may pass by mistake. Signatures have at most
// three bytes, because waiting for more could block on interactive input.
var compressedFormats = []struct{ start, is string }{
	{"\x1f\x8b", "is compressed with gzip: unpack it first, with gunzip"},
	{"BZh", "is compressed with bzip2: unpack it first, with bunzip2"},
	{"\xfd7z", "is compressed with xz: unpack it first, with unxz"},
	{"\x28\xb5\x2f", "is compressed with zstd: unpack it first, with unzstd"},
	{"\x04\x22\x4d", "is compressed with lz4: unpack it first, with unlz4"},
	{"PK\x03", "is a zip archive: unpack it first, with unzip"},
}

// NewReader returns a reader of r's text, in UTF-8 and without a byte-order mark.
func NewReader(r io.Reader) io.Reader {
	end := &tailReader{r: r}
	first := bufio.NewReader(end)
	start, _ := first.Peek(3) // a shorter file has no byte-order mark, and the next read reports any error
	for _, other := range compressedFormats {
		if bytes.HasPrefix(start, []byte(other.start)) {
			return errorReader{errors.New("the file " + other.is)}
		}
	}
	var decoder transform.Transformer = encoding.UTF8Validator
	switch {
	case bytes.HasPrefix(start, []byte("\xef\xbb\xbf")):
		first.Discard(3) //nolint:errcheck // the bytes are already buffered
	case bytes.HasPrefix(start, []byte("\xff\xfe")), len(start) > 1 && start[0] != 0 && start[1] == 0:
		decoder = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder()
	case bytes.HasPrefix(start, []byte("\xfe\xff")), len(start) > 1 && start[0] == 0 && start[1] != 0:
		decoder = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder()
	}
	return &lineCounter{text: transform.NewReader(first, decoder), line: 1, end: end}
}

// errorReader is a reader that always fails.
type errorReader struct{ error }

func (f errorReader) Read([]byte) (int, error) { return 0, f.error }

// lineCounter counts the lines read, so that an EncodingError can name its line.
type lineCounter struct {
	text io.Reader
	line int
	end  *tailReader
}

func (r *lineCounter) Read(b []byte) (int, error) {
	n, err := r.text.Read(b)
	r.line += bytes.Count(b[:n], []byte("\n"))
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		err = &EncodingError{r.line, r.end.truncated()}
	}
	return n, err
}

// tailReader remembers the last bytes read through it.
type tailReader struct {
	r    io.Reader
	last []byte // at most utf8.UTFMax bytes
	eof  bool   // the input has ended
}

func (e *tailReader) Read(b []byte) (int, error) {
	n, err := e.r.Read(b)
	e.last = append(e.last, b[max(0, n-utf8.UTFMax):n]...)
	e.last = e.last[max(0, len(e.last)-utf8.UTFMax):]
	e.eof = err != nil
	return n, err
}

// truncated reports whether the input ended in the middle of a character.
func (e *tailReader) truncated() bool {
	start := len(e.last) - 1
	for start > 0 && !utf8.RuneStart(e.last[start]) {
		start--
	}
	return e.eof && start >= 0 && !utf8.FullRune(e.last[start:])
}
