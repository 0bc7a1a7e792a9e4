package textio

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
)

// outageAfter is how long an outage must last to be reported. Room moves and shard failovers finish sooner.
const outageAfter = 3 * time.Second

// Outage detects that a session has been without a router, or without a room's shard, for too long. It is for
// line-oriented commands; the full-screen client uses its status line. The zero value is ready to use.
type Outage struct {
	// Due fires when Lines should be printed. It fires once per outage.
	Due <-chan time.Time

	noRouter bool              // no router is reachable
	noShard  bool              // the last room event reported a cluster without shards
	expired  error             // client.ErrSignOnExpired with the server's advice, or nil
	unserved map[string]string // by room, the reason why no shard serves it
}

// Observe updates the outage from a session event.
func (o *Outage) Observe(e client.Event) {
	switch e := e.(type) {
	case client.RouterLink:
		o.noRouter = !e.Up
		if e.Up {
			o.expired = nil
		} else if errors.Is(e.Err, client.ErrSignOnExpired) && o.expired == nil {
			o.expired, o.Due = e.Err, nil // Report it even if an outage has already been reported.
		}
	case client.Left:
		delete(o.unserved, e.Room)
	case client.RoomLink:
		o.noShard = refusal.Code(e.Err) == comms.CodeNoShard
		delete(o.unserved, e.Room)
		if reason := unservedReason(e); reason != "" {
			if o.unserved == nil {
				o.unserved = map[string]string{}
			}
			o.unserved[e.Room] = reason
		}
	default:
		return
	}
	if o.IsOver() {
		o.Due = nil
	} else if o.Due == nil {
		o.Due = time.After(outageAfter)
	}
}

// unservedReason returns why no shard serves a room, or "" if one does. It also returns "" if the reason is a record
// that the shard cannot read: the session then rejoins repeatedly, and every rejoin would report a new outage.
func unservedReason(link client.RoomLink) string {
	var refused *client.RefusedError
	switch errors.As(link.Err, &refused); {
	case link.State != client.LinkReconnecting, refused != nil && refused.Code == comms.CodeUnreadable:
		return ""
	case refused != nil:
		return strings.TrimSuffix(refused.Message, "; try again") // the session retries by itself
	}
	return "no shard is available"
}

// IsOver reports whether the session has a router, and a shard for each of its rooms.
func (o *Outage) IsOver() bool { return !o.noRouter && len(o.unserved) == 0 }

// LacksShards reports whether the cause is a cluster without shards.
func (o *Outage) LacksShards() bool { return o.noShard && !o.noRouter }

// Lines describes the outage, with one line per reason. If no router is reachable, it reports only that.
func (o *Outage) Lines() []string {
	return o.LabeledLines(func(room string) string { return "#" + room })
}

// LabeledLines is like Lines, but names each room with label.
func (o *Outage) LabeledLines(label func(room string) string) (lines []string) {
	if o.expired != nil {
		return []string{o.expired.Error()}
	}
	if o.noRouter {
		return []string{"no router is reachable"}
	}
	rooms := map[string][]string{}
	for _, room := range slices.Sorted(maps.Keys(o.unserved)) {
		reason := o.unserved[room]
		rooms[reason] = append(rooms[reason], label(room))
	}
	for _, reason := range slices.Sorted(maps.Keys(rooms)) {
		lines = append(lines, strings.Join(rooms[reason], ", ")+": "+reason)
	}
	return lines
}
