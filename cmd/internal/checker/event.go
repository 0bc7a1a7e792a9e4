package checker

import (
	"hash/fnv"
	"strconv"
)

// Kind is what an event tells.
type Kind string

// Kinds of events; the package comment says what each means.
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

// Event is one line of a history. Fields that a kind has no use for are zero.
type Event struct {
	Time   int64 // nanoseconds on the driver's clock
	Kind   Kind
	Room   string
	Who    string // the session's user; a fault's name
	ID     string // client message id
	Seq    uint64
	Epoch  uint64
	Author string // of a record
	Hash   uint64 // of a content
	Due    int64  // when the message was to be sent; 0: at Time
	Owner  string // the process that serves
	Code   string // why: an error's code, a fault's target
}

// Hash is how histories name a content.
func Hash(content string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(content)) //nolint:errcheck // never fails
	return h.Sum64()
}

// String is the event's line, without its end.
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
