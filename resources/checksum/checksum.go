// Package checksum detects damage in px's small state files. Every package may import it.
//
// The checksum has a line of its own at the beginning of a file. Earlier releases ignore that line, and drop it when
// they rewrite a JSON file, so a file without it is valid.
package checksum

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
)

// The text that precedes the checksum.
const (
	jsonHeader = "{\n  \"checksum\": \"crc32:"
	textHeader = "checksum=crc32:"
)

// ErrMismatch means that a file has changed since its checksum was computed.
var ErrMismatch = errors.New("its checksum does not match its content")

// AddToJSON returns a JSON object, which must have a member, with its checksum as the first member.
func AddToJSON(object []byte) []byte {
	members := bytes.TrimSpace(object[1:])
	return fmt.Appendf(nil, "%s%08x\",\n  %s\n", jsonHeader, crc32.ChecksumIEEE(members), members)
}

// VerifyJSON returns ErrMismatch if a file has a checksum, and differs from what AddToJSON returned.
func VerifyJSON(file []byte) error {
	_, members, _ := bytes.Cut(file, []byte(",\n"))
	if hasHeader(file, jsonHeader) && !bytes.Equal(file, AddToJSON(append([]byte("{"), members...))) {
		return ErrMismatch
	}
	return nil
}

// AddToText returns lines of text with their checksum.
func AddToText(text []byte) []byte {
	return fmt.Appendf(nil, "%s%08x\n%s", textHeader, crc32.ChecksumIEEE(text), text)
}

// VerifyText returns the lines of a file without their checksum, or ErrMismatch. The file must have a complete line.
func VerifyText(file []byte) ([]byte, error) {
	_, text, hasLine := bytes.Cut(file, []byte("\n"))
	if hasLine && !hasHeader(file, textHeader) {
		return file, nil
	}
	if !bytes.Equal(file, AddToText(text)) {
		return nil, ErrMismatch
	}
	return text, nil
}

// hasHeader reports whether a file begins with most of header, so that damage there does not disable the check.
func hasHeader(file []byte, header string) bool {
	same := 0
	for i := range min(len(file), len(header)) {
		if file[i] == header[i] {
			same++
		}
	}
	return same > len(header)*2/3
}
