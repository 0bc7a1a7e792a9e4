package checker

import (
	"hash/fnv"
	"strconv"
)

// Kind is the type of an Event.
type Kind string

// The kinds of events. The package comment describes them.
const (
	Send       Kind = "send"
	Ack        Kind = "ack"
	Error      Kind = "error"
	Unknown    Kind = "unknown"
	Deliver    Kind = "deliver"
	Joined     Kind = "joined"
	Redirect   Kind = "redirect"
	Disconnect Kind = "disconnect"
	Cut        Kind = "cut"
	Keeps      Kind = "keeps"
	Removed    Kind = "removed"
	End        Kind = "end"
	Final      Kind = "final"
	Read       Kind = "read"
	Reread     Kind = "reread"
	Forget     Kind = "forget"
	Fault      Kind = "fault"
	Heal       Kind = "heal"
)

// Event is one line of a history. Fields that do not apply to its kind are zero.
type Event struct {
	Time   int64 // nanoseconds since the history began
	Kind   Kind
	Room   string
	Who    string // the session's user, or a fault's name
	ID     string // client message id
	Seq    uint64
	Epoch  uint64
	Author string // the record's author
	Hash   uint64 // Hash of the content
	Due    int64  // when the message was scheduled to be sent; 0 means Time
	Owner  string // the process that serves the room
	Code   string // an error code, or a fault's target
}

// Hash returns the hash that stands for a message's content in a history.
func Hash(content string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(content))
	return h.Sum64()
}

// String returns the event's history line, without a newline.
func (e Event) String() string { return string(e.append(nil)) }

func (e Event) append(b []byte) []byte {
	b = strconv.AppendInt(b, e.Time, 10)
	b = append(b, ' ')
	b = append(b, e.Kind...)
	for _, word := range []string{e.Room, e.Who} {
		b = append(b, ' ')
		switch word {
		case "":
			b = append(b, '-')
		case "-":
			b = append(b, "%2D"...)
		default:
			b = appendEscaped(b, word)
		}
	}
	text := func(key, value string) {
		if value != "" {
			b = append(append(append(b, ' '), key...), '=')
			b = appendEscaped(b, value)
		}
	}
	number := func(key string, value uint64, base int) {
		if value != 0 {
			b = append(append(append(b, ' '), key...), '=')
			b = strconv.AppendUint(b, value, base)
		}
	}
	text("id", e.ID)
	number("seq", e.Seq, 10)
	number("epoch", e.Epoch, 10)
	text("author", e.Author)
	number("hash", e.Hash, 16)
	if e.Due != 0 {
		b = strconv.AppendInt(append(b, " due="...), e.Due, 10)
	}
	text("owner", e.Owner)
	text("code", e.Code)
	return b
}

func appendEscaped(b []byte, text string) []byte {
	const digits = "0123456789ABCDEF"
	for i := range len(text) {
		if c := text[i]; c <= ' ' || c == '%' || c >= 0x7f {
			b = append(b, '%', digits[c>>4], digits[c&15])
		} else {
			b = append(b, c)
		}
	}
	return b
}
