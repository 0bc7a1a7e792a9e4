package comms

import (
	"errors"
	"strconv"
	"strings"
)

// Position identifies the last record that a client has received in a room, by its sequence number and the epoch in
// which it was written. Seq 0 is the start of the room, before any record.
type Position struct {
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch,omitempty"` // 0 if unknown, in which case only Seq is checked
}

// String formats the position as SEQ@EPOCH, for scripts to save.
func (p Position) String() string {
	return strconv.FormatUint(p.Seq, 10) + "@" + strconv.FormatUint(p.Epoch, 10)
}

// ParsePosition parses the format of Position.String, or a bare sequence number. It returns nil for empty text.
func ParsePosition(text string) (*Position, error) {
	if text == "" {
		return nil, nil
	}
	number, epoch, both := strings.Cut(text, "@")
	seq, err := strconv.ParseInt(number, 0, 64)
	switch {
	case err == nil && seq < 0:
		return nil, errors.New("a position cannot be negative; omit it to receive only new messages")
	case err != nil && both:
		return nil, errPosition
	case err != nil:
		return nil, errors.New("use a whole number, or a message's \"pos\" field from px tail --json, such as 5@1797904596657")
	case !both:
		return &Position{Seq: uint64(seq)}, nil
	}
	e, err := strconv.ParseUint(epoch, 10, 64)
	if err != nil || e > MaxSeq {
		return nil, errPosition
	}
	return &Position{Seq: uint64(seq), Epoch: e}, nil
}

var errPosition = errors.New("use a message's \"pos\" field from px tail --json, such as 5@1797904596657")
