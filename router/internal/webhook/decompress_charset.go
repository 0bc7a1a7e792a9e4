package webhook

import (
	"bytes"
	"cmp"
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

	"positivity-exchange/resources/textfile"
)

var errBinary = &httpError{http.StatusUnsupportedMediaType, "the body is binary, and px stores only text; " +
	"if it is compressed, send Content-Encoding: gzip; if it is UTF-16, declare the charset"}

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

// toUTF8 converts text from its charset. Stray bytes are an error, except in a log, where they stay visible: a compiler
// may quote a line of any file.
func toUTF8(data []byte, charset string, isLog bool) (string, error) {
	text, err := textfile.Decode(data, charset)
	if err == nil {
		return string(text), nil
	}
	escaped, stray := escapeStrayBytes(text)
	hasNUL := bytes.IndexByte(text, 0) >= 0
	switch {
	case hasNUL && (!isLog || 3*stray >= len(text)): // Pictures and archives have more stray bytes than that.
		return "", errBinary
	case isLog:
		return escaped, nil
	}
	return "", &httpError{http.StatusBadRequest, "px cannot read the body as " + cmp.Or(charset, "UTF-8") +
		"; send UTF-8, or declare the charset, as in Content-Type: text/plain; charset=windows-1252"}
}

// escapeStrayBytes writes NUL and each byte that is not UTF-8 as \xNN, and counts them.
func escapeStrayBytes(data []byte) (escaped string, count int) {
	var text strings.Builder
	for len(data) > 0 {
		r, size := utf8.DecodeRune(data)
		if r == 0 || r == utf8.RuneError && size == 1 {
			fmt.Fprintf(&text, `\x%02x`, data[0])
			count++
		} else {
			text.Write(data[:size])
		}
		data = data[size:]
	}
	return text.String(), count
}
