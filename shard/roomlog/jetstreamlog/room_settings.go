package jetstreamlog

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// All settings (facts) of a room are stored in one message, which each change replaces. With one subject per setting,
// every removed setting would leave a subject behind, and servers allow at most 1,024 subjects per request.

// factsSubject returns the subject that holds a room's settings (facts) as a JSON object.
func factsSubject(p *partitionState, room string) string { return roomSubject(p, room) + ".facts" }

// decodeFacts decodes the message that holds a room's settings. The zero message yields nil.
func decodeFacts(m message) (facts map[string]string, err error) {
	if len(m.data) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(m.data, &facts); err != nil {
		return nil, damagedError(m, err)
	}
	if len(facts) == 0 {
		return nil, nil
	}
	return facts, nil
}

// factsMessages returns an updated settings message for each room whose settings (facts) are changed by records. The
// caller holds p.mu and has called prepareWrite, so the append is rejected as stale if anything is written after the
// settings are read here.
func (l *Log) factsMessages(ctx context.Context, p *partitionState, records []roomlog.Record) (msgs []*nats.Msg, err error) {
	changed, hadVisit := map[string]map[string]string{}, map[string]bool{}
	former := map[string]message{}
	for i := range records {
		r := &records[i]
		set := r.RoomFacts()
		if len(set) == 0 {
			continue
		}
		facts, known := changed[r.Room]
		if !known && p.absent != (roomAt{r.Room, p.newestSeq}) {
			newest, err := l.newestMessages(ctx, p, factsSubject(p, r.Room))
			if err != nil {
				return nil, err
			}
			former[r.Room] = newest[factsSubject(p, r.Room)]
			if facts, err = decodeFacts(former[r.Room]); err != nil {
				return nil, err
			}
			hadVisit[r.Room] = facts[comms.FactVisit] != ""
		}
		for _, fact := range set {
			facts = roomlog.WithFact(facts, fact)
		}
		changed[r.Room] = facts
	}
	for room, facts := range changed {
		m, err := encodeFacts(p, room, facts)
		if err != nil {
			return nil, err
		}
		keepsFormer := hadVisit[room]
		if comms.IsPersonal(room) && !keepsFormer {
			list, err := l.readErasureList(ctx, p)
			if err != nil {
				return nil, err
			}
			_, keepsFormer = list[room]
		}
		if keepsFormer { // old versions may contain private text, so eraseOldVersions must find them
			m.Header.Del(headerRollup)
		} else {
			l.limitRollup(p, m, former[room])
		}
		msgs = append(msgs, m)
	}
	return msgs, nil
}

// encodeFacts returns the message that replaces a room's settings (facts).
func encodeFacts(p *partitionState, room string, facts map[string]string) (m *nats.Msg, err error) {
	m = nats.NewMsg(factsSubject(p, room))
	m.Header.Set(headerRollup, "sub")
	if m.Data, err = json.Marshal(facts); err != nil {
		return nil, fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	return m, nil
}
