package comms

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// FactRead is the PersonalRoom key that holds the user's read positions, as formatted by Marks.String. Clients also
// broadcast it to the user's other clients without storing it; see SetFact.Live. Two marks for the same room are
// merged with Mark.With. Marks that exceed MaxContent continue under the keys "read.2" to "read.9".
const FactRead = "read"

// maxReadFacts is the maximum number of keys under which a user's read positions are stored. It is enough for 1,800
// rooms with the longest names and no unseen ranges.
const maxReadFacts = 9

// TellsRead reports whether the key is FactRead or one of its continuation keys.
func (f Fact) TellsRead() bool {
	number, more := strings.CutPrefix(f.Key, FactRead+".")
	return f.Key == FactRead || more && len(number) == 1 && number >= "2" && number <= strconv.Itoa(maxReadFacts)
}

// Mark is a user's read position in a room, across all devices.
type Mark struct {
	Read   uint64 // records after this sequence number are unread
	Unseen Spans  // records up to Read that were never displayed, such as replies in a thread that the user follows
}

// Seen returns the records that count as displayed.
func (m Mark) Seen() Spans { return Spans{}.Union(Span{1, m.Read}).Without(m.Unseen...) }

// With merges two marks. A record counts as displayed if either mark says so.
func (m Mark) With(other Mark) Mark {
	read := max(m.Read, other.Read)
	return Mark{read, m.Unseen.Union(Span{m.Read + 1, read}).Common(other.Unseen.Union(Span{other.Read + 1, read}))}
}

// Covers reports whether merging other into m would leave m unchanged.
func (m Mark) Covers(other Mark) bool {
	both := m.With(other)
	return both.Read == m.Read && slices.Equal(both.Unseen, m.Unseen)
}

// String formats the mark as "900", or as "900!41-60!700" if records 41 to 60 and 700 were never displayed.
func (m Mark) String() string {
	text := strconv.FormatUint(m.Read, 10)
	for _, span := range m.Unseen {
		text += "!" + strconv.FormatUint(span[0], 10)
		if span[1] > span[0] {
			text += "-" + strconv.FormatUint(span[1], 10)
		}
	}
	return text
}

// parseMark parses the format of Mark.String.
func parseMark(text string) (m Mark, ok bool) {
	words := strings.Split(text, "!")
	at, err := strconv.ParseUint(words[0], 10, 64)
	if err != nil || at > MaxSeq {
		return m, false
	}
	m.Read = at
	for _, word := range words[1:] {
		from, to, isRange := strings.Cut(word, "-")
		if !isRange {
			to = from
		}
		first, err := strconv.ParseUint(from, 10, 64)
		last, err2 := strconv.ParseUint(to, 10, 64)
		if err != nil || err2 != nil || first < 1 || first > last || last > at {
			return m, false
		}
		m.Unseen = m.Unseen.Add(first, last)
	}
	return m, true
}

// Marks holds a user's read positions by room.
type Marks map[string]Mark

// String returns the marks as "general:900!700 go:12", sorted by room.
func (m Marks) String() string {
	var b strings.Builder
	for _, room := range slices.Sorted(maps.Keys(m)) {
		if b.Len() > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(room + ":" + m[room].String())
	}
	return b.String()
}

// Facts returns the key-value entries that store the read positions in the user's PersonalRoom. If they do not fit, it
// merges unseen ranges, so that displayed messages may count as unseen again, before it omits any room.
func (m Marks) Facts() []Fact {
	facts, isComplete := m.facts()
	for limit := maxSpans / 2; !isComplete && limit > 0; limit /= 2 {
		coarser := Marks{}
		for room, mark := range m {
			coarser[room] = Mark{mark.Read, mark.Unseen.Limited(limit)}
		}
		facts, isComplete = coarser.facts()
	}
	return facts
}

// facts returns the entries for as many rooms as fit.
func (m Marks) facts() (facts []Fact, isComplete bool) {
	facts = []Fact{{Key: FactRead}}
	for word := range strings.FieldsSeq(m.String()) {
		last := &facts[len(facts)-1]
		switch {
		case last.Value == "":
			last.Value = word
		case len(last.Value)+1+len(word) <= MaxContent:
			last.Value += " " + word
		case len(facts) == maxReadFacts:
			return facts, false
		default:
			facts = append(facts, Fact{Key: FactRead + "." + strconv.Itoa(len(facts)+1), Value: word})
		}
	}
	return facts, true
}

// ParseMarks parses the format of Marks.String. The error has CodeBadField.
func ParseMarks(text string) (Marks, error) {
	m := Marks{}
	for _, word := range strings.Fields(text) {
		room, text, _ := strings.Cut(word, ":")
		mark, ok := parseMark(text)
		if CheckRoomName(room) != nil || !ok {
			return nil, errorf(CodeBadField, "%q is not a valid read position", truncateForError(word))
		}
		m[room] = m[room].With(mark)
	}
	return m, nil
}
