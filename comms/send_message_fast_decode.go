package comms

import (
	"math/bits"
	"strconv"
	"unicode/utf8"

	"positivity-exchange/resources/contain"
)

// SendView is a zero-copy view of an encoded SendMessage, validated in the same way. Its slices are valid only as
// long as the line is.
type SendView struct {
	Room, ID, Content []byte
	Again, Literal    bool
	Seen              uint64
	Seat              uint64 // if a router relayed the command: identifies the sender's membership of the room; see Person
}

// ViewSend is the allocation-free fast path for decoding a SendMessage. It returns false if the line is another
// command, is invalid, contains escapes or unknown fields, or has no ID. The caller must then use DecodeCommand.
func ViewSend(line []byte) (v SendView, ok bool) {
	defer contain.Recover(nil)
	contain.Inject("command", line)
	var scratch [8]jsonMember
	members, err := scanObject(line, scratch[:0])
	if err != nil || len(members) > len(scratch) || !utf8.Valid(line) {
		return v, false
	}
	named, seen := false, uint(0)
	for _, m := range members {
		var text []byte
		if n := len(m.value); n >= 2 && m.value[0] == '"' {
			text = m.value[1 : n-1]
		}
		switch string(m.key) {
		case "_ct":
			named = string(text) == "send_message"
			seen |= 1
		case "r":
			v.Room = text
			seen |= 2
		case "id":
			v.ID = text
			seen |= 4
		case "c":
			v.Content = text
			seen |= 8
		case "again":
			v.Again = string(m.value) == "true"
			if !v.Again {
				return v, false
			}
			seen |= 16
		case "seen":
			n, err := strconv.ParseUint(string(m.value), 10, 64)
			if err != nil || n > MaxSeq {
				return v, false
			}
			v.Seen = n
			seen |= 32
		case "seat":
			n, err := strconv.ParseUint(string(m.value), 10, 64)
			if err != nil || n > MaxSeq {
				return v, false
			}
			v.Seat = n
			seen |= 64
		case flagLiteral:
			v.Literal = string(m.value) == "true"
			if !v.Literal {
				return v, false
			}
			seen |= 128
		default:
			return v, false
		}
	}
	twice := len(members) != bits.OnesCount(seen)
	return v, named && !twice && isValidRoomName(v.Room) && isValidID(v.ID) && isUnescapedContent(v.Content)
}

// isUnescapedContent reports whether b, which must be valid UTF-8, is valid message content without escapes.
func isUnescapedContent(b []byte) bool {
	if len(b) == 0 || len(b) > MaxContent {
		return false
	}
	for i, c := range b {
		switch {
		case c < 0x20, c == 0x7f, c == '\\':
			return false
		case c == 0xc2 && b[i+1] < 0xa0: // C1 control character
			return false
		}
	}
	return true
}
