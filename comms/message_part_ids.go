package comms

import (
	"fmt"
	"strconv"
	"strings"
)

// A text that exceeds the message size limit is sent as several messages, called parts, whose IDs link them. Shards
// treat each part as a separate message, except that slow mode counts them as one. Package client/parts splits and
// joins the text.

// MaxParts is the maximum number of parts in a message. px clients produce at most 36.
const MaxParts = 64

// Part identifies one part of a multipart message.
type Part struct {
	Of     string // ID prefix shared by all parts
	Number int    // index of this part, starting at 1
	Count  int    // how many parts the message had when it was sent
}

// ID returns the id of the part, such as x.7..2of5.
func (p Part) ID() string { return fmt.Sprintf("%s..%dof%d", p.Of, p.Number, p.Count) }

// FindPart parses the message ID of a part. For the ID of an ordinary message, ok is false.
func FindPart(id string) (p Part, ok bool) {
	dot := strings.LastIndexByte(id, '.') // Clients ask this for every line, and LastIndex is many times slower.
	if dot < len("x.") || id[dot-1] != '.' {
		return p, false
	}
	number, count, _ := strings.Cut(id[dot+1:], "of")
	p = Part{id[:dot-1], parsePartNumber(number), parsePartNumber(count)}
	return p, 1 <= p.Number && p.Number <= p.Count && p.Count > 1
}

// parsePartNumber parses a number from 1 to MaxParts. It returns 0 for anything else.
func parsePartNumber(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > MaxParts || text[0] < '1' || text[0] > '9' {
		return 0
	}
	return n
}
