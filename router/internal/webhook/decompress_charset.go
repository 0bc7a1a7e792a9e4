package webhook

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"

	"positivity-exchange/resources/textfile"
)

var errBinary = &httpError{http.StatusUnsupportedMediaType, "the body is binary, and px stores only text; if it is compressed, send Content-Encoding: gzip"}

// decodeBody returns the text of an upload in UTF-8, with up to limit bytes after decompression. A multipart body is only
// decompressed, because each of its parts has its own charset.
func decodeBody(req *http.Request, u upload, limit int64) ([]byte, error) {
	data, err := decompress(contentEncodings(req), u.data, limit)
	if err != nil {
		return nil, err
	}
	kind, params, _ := mime.ParseMediaType(req.Header.Get("Content-Type")) // An invalid header is treated as missing.
	if strings.HasPrefix(kind, "multipart/") {
		return data, nil
	}
	text, err := toUTF8(data, params["charset"], u.isLog)
	return []byte(textfile.ConvertCR(text)), err
}

// contentEncodings returns the compressions of a request, in the order in which they were applied.
func contentEncodings(req *http.Request) []string {
	names := strings.Fields(strings.ReplaceAll(strings.ToLower(strings.Join(req.Header.Values("Content-Encoding"), ",")), ",", " "))
	// Some senders confuse this header with the charset.
	return slices.DeleteFunc(names, func(name string) bool { return name == "identity" || name == "utf-8" || name == "utf8" })
}

// decompress undoes a Content-Encoding.
func decompress(encodings []string, data []byte, limit int64) ([]byte, error) {
	var r io.Reader
	var err error
	name := strings.Join(encodings, ", ")
	switch name {
	case "":
		return data, nil
	case "gzip", "x-gzip":
		r, err = gzip.NewReader(bytes.NewReader(data))
	case "deflate":
		r, err = zlib.NewReader(bytes.NewReader(data))
	default:
		return nil, &httpError{http.StatusUnsupportedMediaType, fmt.Sprintf("Content-Encoding %q is not supported; use gzip, deflate or no compression", name)}
	}
	if err == nil {
		data, err = readAtMost(r, limit)
	}
	if err != nil && !errors.Is(err, errTooLong) {
		return nil, &httpError{http.StatusBadRequest, fmt.Sprintf("cannot decompress the body with Content-Encoding %s: %v", name, err)}
	}
	return data, err
}

// toUTF8 converts text from its charset. Invalid bytes are an error, except in a log, where they stay visible: a compiler
// may quote a line of any file.
func toUTF8(data []byte, declared string, isLog bool) (string, error) {
	charset, name, err := charsetOf(data, declared)
	if err != nil {
		return "", err
	}
	valid := true
	if charset == nil {
		data = bytes.TrimPrefix(data, []byte(byteOrderMark))
		valid = utf8.Valid(data)
	} else if data, err = charset.NewDecoder().Bytes(data); err != nil || bytes.ContainsRune(data, utf8.RuneError) {
		valid = false // Decoders write U+FFFD for invalid input.
	}
	switch {
	case valid:
		return string(data), nil
	case bytes.IndexByte(data, 0) >= 0:
		return "", errBinary
	case isLog && err == nil:
		return escapeInvalid(data), nil
	}
	return "", &httpError{http.StatusBadRequest, "the body is not valid " + name + "; send UTF-8, or declare the charset, as in Content-Type: text/plain; charset=windows-1252"}
}

const byteOrderMark = "\uFEFF"

// charsetOf returns the charset of a body, nil for UTF-8, and its name. The bytes overrule the declaration where they are
// unambiguous: PowerShell writes UTF-16 without declaring it, and Java libraries declare Latin-1 for anything.
func charsetOf(data []byte, declared string) (charset encoding.Encoding, name string, err error) {
	switch {
	case bytes.HasPrefix(data, []byte(byteOrderMark)):
		return nil, "UTF-8", nil
	case bytes.HasPrefix(data, []byte("\xff\xfe")), declared == "" && startsWithASCII16(data, 0):
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16", nil
	case bytes.HasPrefix(data, []byte("\xfe\xff")), startsWithASCII16(data, 1) && !strings.EqualFold(declared, "utf-16le"):
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM), "UTF-16", nil
	case declared == "":
		return nil, "UTF-8", nil
	}
	if charset, err = htmlindex.Get(declared); err == nil {
		name, err = htmlindex.Name(charset)
	}
	switch {
	case err != nil, charset == encoding.Replacement:
		return nil, "", &httpError{http.StatusUnsupportedMediaType, fmt.Sprintf("the charset %q is not supported; send UTF-8", declared)}
	case name == "utf-8" && startsWithASCII16(data, 0):
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16", nil
	case name == "utf-8", name == "windows-1252" && utf8.Valid(data): // htmlindex also maps Latin-1 and ASCII to windows-1252
		return nil, "UTF-8", nil
	}
	return charset, declared, nil
}

// startsWithASCII16 reports whether data starts with an ASCII character encoded in UTF-16. i is the index of the
// character's non-zero byte: 0 for little-endian, 1 for big-endian.
func startsWithASCII16(data []byte, i int) bool {
	return len(data) > 1 && len(data)%2 == 0 && data[i] != 0 && data[i] < utf8.RuneSelf && data[1-i] == 0
}

// escapeInvalid writes each byte that is not UTF-8 as \xNN.
func escapeInvalid(data []byte) string {
	var text strings.Builder
	for len(data) > 0 {
		r, size := utf8.DecodeRune(data)
		if r == utf8.RuneError && size == 1 {
			fmt.Fprintf(&text, `\x%02x`, data[0])
		} else {
			text.Write(data[:size])
		}
		data = data[size:]
	}
	return text.String()
}
