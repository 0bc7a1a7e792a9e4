package top

import (
	"fmt"
	"time"

	"positivity-exchange/comms"
)

// recentMoveTime is how long a room's move to another shard counts as a possible cause of the room being slow.
const recentMoveTime = 30 * time.Second

// slowReason is one cause of delays in a room.
type slowReason struct {
	short string // brief text for a table column
	long  string // full sentences, with advice
}

// slowReasons returns why a room is slow, most serious first.
func (p *model) slowReasons(r comms.RoomActivity) (all []slowReason) {
	add := func(short, format string, args ...any) {
		all = append(all, slowReason{short, fmt.Sprintf(format, args...)})
	}
	m, isMember := p.member(r.Shard)
	switch {
	case !isMember:
		add("no shard", "No shard serves it: start one.")
	case m.Unknown:
		add(m.Name+" does not answer", "Its shard %s does not answer. If that is frozen or cut off, others take over within seconds.", m.Name)
	case m.Cut || m.Stuck || r.Flow.Refused > 0:
		add("the store refuses", "The store does not take what %s writes. Clients keep their messages, and repeat them until it does.", m.Name)
	}
	if r.Waited > comms.SlowStore {
		add("waits for the store", "The store has not answered for %s, with %s waiting. %s", formatDuration(r.Waited), countNoun(r.Waiting, "message"), p.slowStoreAdvice(r))
	} else if r.Flow.P99 > comms.SlowStore {
		add("the store is slow", "Storing is slow: 99 of 100 messages take %s. %s", formatLatency(r.Flow.P99), p.slowStoreAdvice(r))
	}
	if len(r.Slowed) > 0 {
		names := abbreviateNames(r.Slowed, len(r.Slowed))
		add("too fast: "+names, "Messages of %s come faster than the room allows, and are stored later. Nobody else waits. px room %s shows a pause that its owners have set; else it is --talk-rate.", names, r.Room)
	}
	if r.Behind > 0 {
		add(countNoun(r.Behind, "reader")+" behind", "It is slow for %s, whose network or program does not take what is sent. Nobody else waits, and nothing is lost.", countNoun(r.Behind, "reader"))
	}
	return all
}

// slowStoreAdvice suggests where to look if storing a room's messages is slow.
func (p *model) slowStoreAdvice(r comms.RoomActivity) string {
	if h := p.ownerOf(r.Partition); p.at.Sub(h.movedAt) < recentMoveTime && r.Waited <= comms.SlowStore {
		return "The room has just moved from " + h.from + ": that passes."
	}
	var own comms.Flow
	slow, quick := 0, 0 // numbers of other shards that store slowly and quickly
	for _, m := range p.report.Members {
		switch a := p.activityOf(m); {
		case a == nil:
		case m.Name == r.Shard:
			own = a.Flow
		case a.Flow.P99 > comms.SlowStore:
			slow++
		case a.Flow.P99 > 0:
			quick++
		}
	}
	const busy = 1000 * 60 // messages per minute below which a room cannot overload a shard
	for _, other := range p.report.Activity.Rooms {
		if other.Shard == r.Shard && other.Flow.Messages >= busy && 2*other.Flow.Messages > own.Messages {
			return fmt.Sprintf("%s keeps %s busy, with %s messages a second.", roomName(other.Room), r.Shard, perSecond(other.Flow.Messages))
		}
	}
	if quick > slow {
		return "Other shards store quickly: look at the machine of " + r.Shard + "."
	}
	return "Look at the disk that has the rooms, or at the NATS servers."
}

// describeHealthy describes a room for which there is no reason to be slow.
func (p *model) describeHealthy(r comms.RoomActivity) string {
	m, _ := p.member(r.Shard)
	switch h := p.ownerOf(r.Partition); {
	case p.activityOf(m) == nil:
		return "Its shard " + r.Shard + " runs an earlier px, which does not tell how its rooms are."
	case r.Closed:
		return "Nobody is in it. " + r.Shard + " opens it for the first who comes."
	case p.at.Sub(h.movedAt) < recentMoveTime:
		return "Nothing is slow now. It has moved from " + h.from + " at " + h.movedAt.Format(time.TimeOnly) + ", which people may have noticed."
	case r.Flow.P99 == 0:
		return "Nothing is slow: nothing waits, and all readers have all that was said."
	}
	return "Nothing is slow: messages are stored in " + formatLatency(r.Flow.P99) + ", and all readers have them."
}
