package relay

import (
	"context"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
)

// legacyMessage formats a message for legacy clients, on one line. They do not display line feeds, so adjacent words
// would run together.
func (a *Room) legacyMessage(user, content string) comms.UserMessage {
	return comms.UserMessage{Room: a.room, User: user, Content: strings.ReplaceAll(content, "\n", " / ")}
}

// Records implements fanout.Source for legacy clients.
func (a *Room) Records(ctx context.Context, after, upTo uint64, maxBytes int) (events []byte, last uint64, err error) {
	sequence := func(number uint64) uint64 {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.seqs.sequence(number)
	}
	for last = after; last < upTo && len(events) < maxBytes; {
		records, err := a.cache.recordsFrom(ctx, sequence(last+1))
		if err != nil && last == after {
			return nil, last, err
		}
		if err != nil {
			break
		}
		if first := records[0].Seq; last == after && sequence(last+1) < first {
			for last < upTo && sequence(last+1) < first {
				last++
			}
			return comms.AppendEvent(nil, a.legacyMessage(comms.NoticeUser, "the messages that you missed have expired")), last, nil
		}
		for _, r := range records {
			if last == upTo || len(events) >= maxBytes || sequence(last+1) != r.Seq {
				break
			}
			events = comms.AppendEvent(events, a.legacyMessage(r.User, r.Content))
			last++
		}
	}
	return events, last, nil
}

// Snapshot implements fanout.Source. The legacy protocol cannot replace a user list, so the snapshot repeats the join
// of every present user.
func (a *Room) Snapshot() (events []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for u := range a.present {
		events = comms.AppendEvent(events, comms.RoomParticipation{Room: a.room, User: u, Status: "joined"})
	}
	return events
}

// GiveUp implements fanout.Source. It closes the connection, because the client cannot be told that it has missed
// records.
func (a *Room) GiveUp(o *fanout.Writer, err error) {
	room, why := redactRoom(a.room, err)
	a.relay.opts.Logger.Warn("disconnected a slow client: cannot fetch its missed messages from the shard", "room", room, "err", why)
	o.Close(nil, 0)
}

// recordSource is the fanout.Source for px clients. It supplies older records, which are no longer in the room's ring
// buffer.
type recordSource struct{ *Room }

// Records implements fanout.Source.
func (s recordSource) Records(ctx context.Context, after, upTo uint64, maxBytes int) (events []byte, last uint64, err error) {
	encode := func(to []byte, r comms.Record) []byte { return comms.AppendEvent(to, r.Event(s.room)) }
	removed := func(upTo uint64) []byte { return comms.AppendEvent(nil, comms.HistoryCut{Room: s.room, At: upTo}) }
	return s.cache.encodeRange(ctx, after, upTo, maxBytes, encode, removed)
}

// Snapshot implements fanout.Source.
func (s recordSource) Snapshot() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	users, count := s.userList("")
	present := comms.PresenceList{Room: s.room, Users: users, Count: count, Own: s.relay.opts.Names.Registered(s.room, users)}
	return comms.AppendEvent(slices.Clone(s.audience), present)
}
