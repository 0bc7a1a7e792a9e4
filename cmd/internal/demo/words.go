package demo

import (
	"fmt"
	"strconv"
	"time"
)

// redMark begins a message about a breach. px's client shows such a message in red.
const redMark = "🔴 "

// busyWords answer a command while too many wait.
const busyWords = "One at a time: enough commands are waiting."

// helpWords tell what people can say. here serves the demo's room.
func helpWords(here string) string {
	return fmt.Sprintf("This room is on the shard %s, a real process. Say\n`kill %[1]s`, `freeze %[1]s`, `drain %[1]s`, `add` or `status`.\n"+
		"Simulated people (%s…) talk in %d rooms, and each of their messages is checked.", here, simulatedPrefix, roomCount)
}

// figures are what the checker has found since the demo began.
type figures struct {
	Messages   int64  `json:"messages"`       // of simulated people, acknowledged
	Lost       int64  `json:"lost,omitempty"` // they are not in the room log, or a reader did not get them
	Doubled    int64  `json:"doubled,omitempty"`
	OutOfOrder int64  `json:"out_of_order,omitempty"`
	Breaches   int    `json:"breaches,omitempty"` // of all kinds
	First      string `json:"first,omitempty"`    // tells the first of them
}

func (f figures) words() string {
	text := fmt.Sprintf("%s of %s messages lost", thousands(f.Lost), thousands(f.Messages))
	if f.Doubled > 0 {
		text += ", " + thousands(f.Doubled) + " doubled"
	}
	if f.OutOfOrder > 0 {
		text += ", " + thousands(f.OutOfOrder) + " out of order"
	}
	if f.Breaches > 0 {
		return fmt.Sprintf("*%s.* px has broken a promise, first in %s.", text, f.First)
	}
	return text + "."
}

// outcome is what came of a command.
type outcome struct {
	command
	Shards    shards        `json:"shards"`               // afterwards
	WasFrozen bool          `json:"was_frozen,omitempty"` // the shard, before
	Moved     int           `json:"moved,omitempty"`      // rooms
	HereMoved bool          `json:"here_moved,omitempty"` // the demo's room is one of them
	Pause     time.Duration `json:"pause,omitempty"`      // of the demo's room; 0: it was not measured
	Figures   figures       `json:"figures"`
	Trouble   string        `json:"trouble,omitempty"` // why the command or the check did not come to its end
}

// words are the host's answer.
func (o outcome) words() string {
	if o.Trouble != "" {
		return o.failure()
	}
	text := o.deed() + o.moves() + o.Figures.words()
	if o.Figures.Breaches > 0 {
		return redMark + text
	}
	return text
}

// failure tells no figures unless they are bad: without a read-back, "0 lost" would be a guess.
func (o outcome) failure() string {
	what := string(o.Verb)
	if o.Shard != "" {
		what += " " + o.Shard
	}
	text := fmt.Sprintf("%s*%s: %s.*", redMark, what, o.Trouble)
	if o.Figures.Breaches > 0 {
		text += " " + o.Figures.words()
	}
	return text
}

// deed is the sentence about what was done, with a blank after it.
func (o outcome) deed() string {
	switch o.Verb {
	case kill:
		return fmt.Sprintf("%s killed %s. ", o.Who, o.Shard)
	case freeze:
		return fmt.Sprintf("%s froze %s. ", o.Who, o.Shard)
	case drain:
		return fmt.Sprintf("%s drained %s. ", o.Who, o.Shard)
	case add:
		return fmt.Sprintf("%s added %s. ", o.Who, o.Shard)
	case thaw:
		if o.Who == "" {
			return o.Shard + " has thawed. "
		}
		return fmt.Sprintf("%s thawed %s. ", o.Who, o.Shard)
	case ended:
		if o.WasFrozen {
			return o.Shard + " has ended while frozen: shards kill one that froze in the middle of a write. "
		}
		return o.Shard + " has ended without a command from here. "
	case status:
		text := "Running: " + list(o.Shards.Running, "and") + ". "
		if len(o.Shards.Frozen) > 0 {
			text += "Frozen: " + list(o.Shards.Frozen, "and") + ". "
		}
		return text + "This room is on " + o.Shards.Here + ". "
	}
	return ""
}

// moves is the sentence about the rooms, with a blank after it.
func (o outcome) moves() string {
	moved := fmt.Sprint(o.Moved, " rooms moved")
	if o.Moved == 1 {
		moved = "1 room moved"
	}
	switch {
	case o.Verb == status || o.Verb == check:
		return ""
	case o.Moved == 0 && o.Verb == freeze:
		return "Its rooms had to wait until it thawed. "
	case o.Moved == 0:
		return "No room moved. "
	case !o.HereMoved:
		return fmt.Sprintf("%s; this one stays on %s. ", moved, o.Shards.Here)
	case o.Pause == 0:
		return fmt.Sprintf("%s; this one is on %s now. ", moved, o.Shards.Here)
	}
	return fmt.Sprintf("%s; this one paused for %s and is on %s now. ", moved, inWords(o.Pause), o.Shards.Here)
}

// inWords writes a pause as "41 ms" or "1.4 s". It rounds up.
func inWords(d time.Duration) string {
	if ms := (d + time.Millisecond - 1).Milliseconds(); ms < 1000 {
		return fmt.Sprint(ms, " ms")
	}
	tenths := (d + 100*time.Millisecond - 1).Milliseconds() / 100
	return fmt.Sprintf("%d.%d s", tenths/10, tenths%10)
}

// thousands writes a count as "12,408".
func thousands(n int64) string {
	text := strconv.FormatInt(n, 10)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
