// Package textfile turns bytes into UTF-8 text. A byte order mark decides the encoding. Without one, valid UTF-8 is read
// as such, and anything else in the charset that its sender has declared. Text contains no NUL.
//
// Decoding preserves line ends. ConvertCR and NewCRReader convert text whose lines end with CR only, and Shorten cuts
// text to a size.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrNotText is wrapped by the errors for invalid bytes and for NUL.
var ErrNotText = errors.New("not UTF-8 text")

// Decode converts data to UTF-8. charset is the declared one, and may be empty or unknown. If the result is not text,
// Decode returns it together with the error, so that the caller can still display a log.
func Decode(data []byte, charset string) ([]byte, error) {
	declared, err := htmlindex.Get(charset)
	// ASCII bytes are no evidence of UTF-8: ISO-2022-JP has only those, and so has some UTF-16.
	isUTF8 := utf8.Valid(data) && utf8.RuneCount(data) < len(data)
	if err != nil || declared == unicode.UTF8 || isUTF8 {
		declared = encoding.Nop
	}
	if declared == encoding.Replacement { // It stands for charsets such as ISO-2022-KR, and would discard the data.
		return data, fmt.Errorf("%w, and %s is not supported", ErrNotText, charset)
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(declared.NewDecoder()), data)
	if declared != encoding.Nop && bytes.ContainsRune(text, utf8.RuneError) { // Decoders write U+FFFD instead of failing.
		return text, fmt.Errorf("%w, and not valid %s", ErrNotText, charset)
	}
	return text, Check(text, 1)
}

// Check returns an error that names the first line with invalid UTF-8 or NUL. number is that of the first line.
func Check(text []byte, number int) error {
	for line := range bytes.Lines(text) {
		if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			return lineError(number)
		}
		number++
	}
	return nil
}

func lineError(number int) error {
	return fmt.Errorf("line %d is %w, because of an invalid byte or NUL: "+
		"save the file as UTF-8, or unpack it if it is compressed", number, ErrNotText)
}

// Read returns the text of a file, as Decode does.
func Read(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := Decode(data, "")
	if err != nil {
		return text, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// NewLenientReader decodes a stream by its byte order mark, for which it waits until three bytes have arrived. It
// passes on bytes that are not text.
func NewLenientReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// NewReader is like NewLenientReader, but fails at the first byte that is not text.
func NewReader(r io.Reader) io.Reader {
	return &strictReader{valid: transform.NewReader(NewLenientReader(r), encoding.UTF8Validator), line: 1}
}

type strictReader struct {
	valid io.Reader
	line  int
	err   error
}

func (r *strictReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.valid.Read(p)
	text, _, hasNUL := bytes.Cut(p[:n], []byte{0})
	r.line += bytes.Count(text, []byte("\n"))
	if hasNUL || errors.Is(err, encoding.ErrInvalidUTF8) {
		err = lineError(r.line)
	}
	r.err = err
	return len(text), err
}
