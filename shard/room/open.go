package room

import (
	"time"

	"positivity-exchange/shard/roomlog"
)

// Past is the state from which a room is opened. It comes from the log and from the partition's previous owner.
type Past struct {
	Head         roomlog.Position     // position of the newest record
	Info         roomlog.RoomInfo     // topic, facts and oldest sequence
	Tail         []*Message           // newest records, oldest first, without a gap
	Visit        *roomlog.Record      // the record that VisitAt refers to, or nil
	Away         map[string]time.Time // until when disconnected users count as present; the Room takes ownership of the map
	UnknownUntil time.Time            // after a crash, unlisted users may return until this time; otherwise zero
}

// Open returns a Room with the given state.
func Open(name string, past Past, limits Limits) *Room {
	r := &Room{
		limits: limits, facts: StoredFacts(name, past.Info), order: order{first: past.Info.First, head: past.Head},
		recent:   recent{byID: map[messageID]*Message{}, completeAfter: past.Head.Seq},
		presence: presence{room: name, away: past.Away, unknownUntil: past.UnknownUntil, users: map[string]attendance{}, changed: map[string]change{}},
		seats:    map[*Person]*seat{},
	}
	r.presence.recent, r.presence.limits = &r.recent, &r.limits
	if past.Visit != nil {
		r.facts.visit = past.Visit.WithText("")
	}
	if len(past.Tail) > 0 {
		r.recent.completeAfter = past.Tail[0].Record.Seq - 1
	}
	for _, m := range past.Tail {
		r.order.noteEpoch(m.Record.Seq, m.Record.Epoch)
		r.recent.byID[m.id()] = m
		r.recent.add(m)
	}
	for u := range past.Away {
		r.presence.setShown(u, true)
	}
	return r
}

// Name returns the room's name.
func (r *Room) Name() string { return r.facts.Room }

// Facts returns the room's current facts. The caller must not modify them.
func (r *Room) Facts() *Facts { return &r.facts }

// Trim releases memory that the room does not need. The caller runs it periodically.
func (r *Room) Trim(now time.Time) {
	r.forgetVoices(now)
	r.recent.trim(r.order.head.Seq)
	if len(r.queue)+len(r.batch) == 0 {
		r.queue, r.batch = nil, nil
	}
}

// IsIdle reports whether the room could be closed and reopened without losing state. That includes rate limit state,
// whose loss would grant users a new burst.
func (r *Room) IsIdle() bool {
	return len(r.queue)+len(r.batch)+len(r.presence.away)+len(r.talk.voices) == 0
}
