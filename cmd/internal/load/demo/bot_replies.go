package demo

import (
	"fmt"
	"strconv"
	"time"
)

// redMark begins a message about a violated guarantee. px's client shows such a message in red.
const redMark = "🔴 "

// busyText is the reply to a command while the queue is full.
const busyText = "Too many commands are waiting. Try again in a moment."

// helpText lists the commands. here is the shard that serves Room.
func helpText(here string) string {
	return fmt.Sprintf("This room is on the shard %s, a real process. Type\n`kill %[1]s`, `freeze %[1]s`, `drain %[1]s`, `add`, `heat` or `status`.\n"+
		"Simulated users (%s…) chat in %d rooms, and each of their messages is checked.", here, simulatedPrefix, roomCount)
}

// checkResult is what the checker has found since the demo began.
type checkResult struct {
	Messages   int64  `json:"messages"`       // acknowledged messages of simulated users
	Lost       int64  `json:"lost,omitempty"` // messages that were not stored, or not received by the reader
	Doubled    int64  `json:"doubled,omitempty"`
	OutOfOrder int64  `json:"out_of_order,omitempty"`
	Breaches   int    `json:"breaches,omitempty"` // violations of all kinds
	First      string `json:"first,omitempty"`    // description of the first violation
}

func (f checkResult) text() string {
	text := fmt.Sprintf("%s of %s messages lost", formatThousands(f.Lost), formatThousands(f.Messages))
	if f.Doubled > 0 {
		text += ", " + formatThousands(f.Doubled) + " duplicated"
	}
	if f.OutOfOrder > 0 {
		text += ", " + formatThousands(f.OutOfOrder) + " out of order"
	}
	if f.Breaches > 0 {
		return fmt.Sprintf("*%s.* px violated a delivery guarantee. The first violation was in %s.", text, f.First)
	}
	return text + "."
}

// outcome is the result of a command.
type outcome struct {
	command
	Shards    clusterState  `json:"shards"`               // state after the command
	WasFrozen bool          `json:"was_frozen,omitempty"` // the shard was frozen before the command
	Moved     int           `json:"moved,omitempty"`      // number of rooms that moved
	HereMoved bool          `json:"here_moved,omitempty"` // the #demo room is among those that moved
	Pause     time.Duration `json:"pause,omitempty"`      // how long messages in #demo were delayed; 0 if not measured
	Load      loadShares    `json:"load,omitzero"`        // the effect of heat
	Figures   checkResult   `json:"figures"`
	Trouble   string        `json:"trouble,omitempty"` // why the command or the check did not complete
}

// text returns the host bot's reply.
func (o outcome) text() string {
	if o.Trouble != "" {
		return o.failureText()
	}
	text := o.actionText() + o.movesText() + o.Figures.text()
	if o.Figures.Breaches > 0 {
		return redMark + text
	}
	return text
}

// failureText describes a command that did not complete. It includes the message counts only if they show a violation,
// because the rooms have not been read back, so "0 lost" would be a guess.
func (o outcome) failureText() string {
	what := string(o.Verb)
	if o.Shard != "" {
		what += " " + o.Shard
	}
	text := fmt.Sprintf("%s*%s: %s.*", redMark, what, o.Trouble)
	if o.Figures.Breaches > 0 {
		text += " " + o.Figures.text()
	}
	return text
}

// actionText returns the sentence about the action, with a trailing space.
func (o outcome) actionText() string {
	switch o.Verb {
	case kill:
		return fmt.Sprintf("%s killed %s. ", o.Who, o.Shard)
	case freeze:
		return fmt.Sprintf("%s froze %s. ", o.Who, o.Shard)
	case drain:
		return fmt.Sprintf("%s drained %s. ", o.Who, o.Shard)
	case add:
		return fmt.Sprintf("%s added %s. ", o.Who, o.Shard)
	case heat:
		return fmt.Sprintf("%s heated %s to %.0f%% of the load. After `px rebalance`, the busiest shard has %.0f%%. ",
			o.Who, o.Shard, 100*o.Load.Before, 100*o.Load.After)
	case thaw:
		if o.Who == "" {
			return o.Shard + " has thawed. "
		}
		return fmt.Sprintf("%s thawed %s. ", o.Who, o.Shard)
	case ended:
		if o.WasFrozen {
			return o.Shard + " was killed while frozen: other shards kill a shard that freezes during a write. "
		}
		return o.Shard + " exited unexpectedly. "
	case status:
		text := "Running: " + joinNames(o.Shards.Running, "and") + ". "
		if len(o.Shards.Frozen) > 0 {
			text += "Frozen: " + joinNames(o.Shards.Frozen, "and") + ". "
		}
		return text + "This room is on " + o.Shards.Here + ". "
	}
	return ""
}

// movesText returns the sentence about the moved rooms, with a trailing space.
func (o outcome) movesText() string {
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
	return fmt.Sprintf("%s; this one paused for %s and is on %s now. ", moved, formatPause(o.Pause), o.Shards.Here)
}

// formatPause formats a pause as "41 ms" or "1.4 s", rounding up.
func formatPause(d time.Duration) string {
	if ms := (d + time.Millisecond - 1).Milliseconds(); ms < 1000 {
		return fmt.Sprint(ms, " ms")
	}
	tenths := (d + 100*time.Millisecond - 1).Milliseconds() / 100
	return fmt.Sprintf("%d.%d s", tenths/10, tenths%10)
}

// formatThousands formats a count as "12,408".
func formatThousands(n int64) string {
	text := strconv.FormatInt(n, 10)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
