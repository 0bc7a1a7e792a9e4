package shard

import (
	"context"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/shard/room"
)

// catchUpSource serves records from the log to sessions that have fallen behind the room's event buffer.
type catchUpSource struct {
	partition *partition
	room      string
}

// Records implements fanout.Source. It returns a HistoryCut event in place of records that retention has removed.
func (s catchUpSource) Records(ctx context.Context, after, upTo uint64, maxBytes int) ([]byte, uint64, error) {
	records, err := s.partition.server.opts.Log.Read(ctx, s.partition.id, s.room, after+1, int(min(upTo-after, 4096)), maxBytes)
	if first := s.partition.oldestSeq(s.room); err == nil && after+1 < first && (len(records) == 0 || records[0].Seq > after+1) {
		at := min(first-1, upTo)
		return comms.AppendEvent(nil, comms.HistoryCut{Room: s.room, At: at}), at, nil
	}
	if err == nil {
		records, err = s.partition.fillEditTexts(ctx, s.room, records, false)
	}
	if err != nil {
		return nil, after, err
	}
	var out []byte
	for i := range records {
		out = room.AppendRecord(out, &records[i], s.partition.server.opts.Accounts)
		after = records[i].Seq
	}
	return out, after, nil
}

// Snapshot implements fanout.Source. It returns any change of audience, and the users present. It omits their list
// while that is incomplete after the previous owner's crash; all subscribers get the list once it is complete.
func (s catchUpSource) Snapshot() []byte {
	s.partition.mu.Lock()
	defer s.partition.mu.Unlock()
	r := s.partition.rooms[s.room]
	if r == nil {
		return nil
	}
	users, count, known := r.PresenceForJoin()
	events := slices.Clone(r.audienceEvent)
	if !known {
		return events
	}
	return comms.AppendEvent(events, s.partition.server.markRegisteredUsers(comms.PresenceList{Room: s.room, Users: users, Count: count}))
}

// GiveUp implements fanout.Source. It is called when the records that a session has missed cannot be read. It removes
// the session from this room only, and the client decides whether to rejoin.
func (s catchUpSource) GiveUp(o *fanout.Writer, err error) {
	p := s.partition
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.rooms[s.room]
	if r == nil {
		return // The room has moved, and its sessions were redirected.
	}
	for sess := range r.subscribers {
		if sess.out != o {
			continue
		}
		p.server.outages.catchUp.Observe(err, "user", sess.actor.User, "room", s.room, "partition", p.id)
		r.removeWithError(&sess.actor, comms.Error{Code: comms.CodeUnreadable, Message: "cannot read further messages from storage", Retry: unreadableRetry})
		return
	}
}

// oldestSeq returns the sequence of an open room's oldest record, or 0 if no record was removed.
func (p *partition) oldestSeq(room string) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r := p.rooms[room]; r != nil {
		return r.First()
	}
	return 0
}

// unreadableRetry is how long, in milliseconds, a client should wait before it rejoins a room whose records could not
// be read.
const unreadableRetry = 3000
