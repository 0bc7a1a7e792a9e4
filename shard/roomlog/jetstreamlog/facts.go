package jetstreamlog

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// All facts about a room are one message, which each change replaces. A subject for each
// would leave one behind for every fact that was taken away, and servers answer a question
// about 1,024 subjects at most.

// factsSubject has a room's facts, a JSON object.
func factsSubject(p *partitionState, room string) string { return roomSubject(p, room) + ".facts" }

// decodeFacts reads a message of facts; one that is zero has none.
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

// factsMessages makes the messages that replace the facts of the rooms about which records
// set some. The caller holds p.mu and has called prepareWrite: if anybody writes after the
// facts were read here, the append is stale.
func (l *Log) factsMessages(ctx context.Context, p *partitionState, records []roomlog.Record) (msgs []*nats.Msg, err error) {
	changed, hadVisit := map[string]map[string]string{}, map[string]bool{}
	for i := range records {
		r := &records[i]
		set := r.RoomFacts()
		if len(set) == 0 {
			continue
		}
		facts, known := changed[r.Room]
		if !known {
			newest, err := l.newestMessages(ctx, p, factsSubject(p, r.Room))
			if err != nil {
				return nil, err
			}
			if facts, err = decodeFacts(newest[factsSubject(p, r.Room)]); err != nil {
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
			list, err := l.readUnerased(ctx, p)
			if err != nil {
				return nil, err
			}
			_, keepsFormer = list[room]
		}
		if keepsFormer { // for eraseFormer, as descriptions: people have left private texts there
			m.Header.Del(headerRollup)
		}
		msgs = append(msgs, m)
	}
	return msgs, nil
}

// encodeFacts makes the message that replaces the facts of a room.
func encodeFacts(p *partitionState, room string, facts map[string]string) (m *nats.Msg, err error) {
	m = nats.NewMsg(factsSubject(p, room))
	m.Header.Set(headerRollup, "sub")
	if m.Data, err = json.Marshal(facts); err != nil {
		return nil, fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	return m, nil
}
