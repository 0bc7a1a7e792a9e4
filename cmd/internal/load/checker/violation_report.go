package checker

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"
)

// The invariants that a Breach can name. The package comment defines them.
const (
	I1  = "I1 kept"
	I2  = "I2 once"
	I3  = "I3 gap-free"
	I4  = "I4 one order"
	I5  = "I5 real time"
	I6  = "I6 one writer"
	I7  = "I7 honest owner"
	Run = "run" // not an invariant: the test run is inconclusive, for example because it sent no messages
)

// Breach is a violation of an invariant.
type Breach struct {
	Invariant string
	Room      string
	Lines     []int // line numbers in the history, ascending
	Text      string
	Around    []string // history lines around Lines; set by Quote
}

func (b Breach) String() string {
	var s strings.Builder
	fmt.Fprintf(&s, "%s: ", b.Invariant)
	if b.Room != "" {
		fmt.Fprintf(&s, "#%s: ", b.Room)
	}
	s.WriteString(b.Text)
	if len(b.Lines) > 0 {
		fmt.Fprintf(&s, " (lines %s)", strings.Trim(fmt.Sprint(b.Lines), "[]"))
	}
	for _, line := range b.Around {
		s.WriteString("\n    " + line)
	}
	return s.String()
}

// maxLine is the maximum length of a history line in bytes.
const maxLine = 64 << 10

// maxQuotedLines is the maximum number of lines shown for a breach.
const maxQuotedLines = 20

// Quote rereads the history and sets Around for each breach: the breach's own lines, and the lines about its room or
// about faults just before and after them.
func Quote(history io.Reader, breaches []Breach) error {
	type wanted struct {
		b    *Breach
		last []string // the room's latest lines, kept as leading context
		more int      // lines of trailing context still wanted
	}
	var list []*wanted
	for i := range breaches {
		breaches[i].Around = nil
		if len(breaches[i].Lines) > 0 {
			list = append(list, &wanted{b: &breaches[i]})
		}
	}
	lines := bufio.NewScanner(history)
	lines.Buffer(nil, maxLine)
	for n := 1; lines.Scan(); n++ {
		text := lines.Text()
		_, rest, _ := strings.Cut(text, " ")
		kind, rest, _ := strings.Cut(rest, " ")
		room, _, _ := strings.Cut(rest, " ")
		for _, w := range list {
			isBreachLine := slices.Contains(w.b.Lines, n)
			if !isBreachLine && room != w.b.Room && kind != string(Fault) && kind != string(Heal) || len(w.b.Around) >= maxQuotedLines {
				continue
			}
			numbered := fmt.Sprintf("%d: %s", n, text)
			switch {
			case isBreachLine:
				w.b.Around = append(append(w.b.Around, w.last...), "> "+numbered)
				w.last, w.more = nil, 3
			case w.more > 0:
				w.b.Around = append(w.b.Around, "  "+numbered)
				w.more--
			default:
				w.last = append(w.last, "  "+numbered)
				if len(w.last) > 4 {
					w.last = w.last[1:]
				}
			}
		}
	}
	return lines.Err()
}
