// Package parts splits long messages into parts and reassembles them. A stored message has at most comms.MaxContent
// bytes, so a longer text, such as a pasted log, is sent as several. Servers, and clients that do not use this
// package, treat the parts as ordinary messages. The package only handles text and does no I/O; read split_join.go first.
//
// The parts' IDs show that they belong together (see comms.Part), so nothing extra is sent or stored. They can be
// matched even if other messages or a failover come between them. Their texts alone determine how they are joined.
package parts

import (
	"fmt"

	"positivity-exchange/comms"
)

const (
	// MaxText is the maximum size of a multipart message, in bytes.
	MaxText = 256 << 10
	// maxPart is the maximum number of text bytes in one part. The rest of comms.MaxContent is reserved for what
	// split adds and for the prefix of a reply.
	maxPart = comms.MaxContent - 128
	// partSize is the maximum number of text bytes in a new part. It leaves room for edits.
	partSize = 15 << 10
)

// TooLong returns the error for a text of the given size, which exceeds MaxText.
func TooLong(bytes int) *comms.Error {
	return &comms.Error{Code: comms.CodeTooLong, Message: fmt.Sprintf("the message is too long (%d KiB, limit %d KiB); split it or send a link", (bytes+1023)>>10, MaxText>>10)}
}

// Check returns a *comms.Error if text cannot be sent, either whole or in parts.
func Check(text string) error {
	if len(text) > MaxText {
		return TooLong(len(text))
	}
	for _, part := range Cut(text) {
		if err := comms.CheckContent(part); err != nil {
			return err
		}
	}
	return nil
}
