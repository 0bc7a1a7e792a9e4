package jetstreamlog

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// All settings (facts) of a room are stored in one message, the snapshot, which each change replaces. With one subject
// per setting, every removed setting would leave a subject behind, and servers allow at most 1,024 subjects per request.
// Read positions are an exception; see read_positions.go.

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

// factsMessages returns an updated settings message for each room whose settings (facts) are changed by records, and
// the entries for partitionState.unsaved once they are stored. The caller holds p.mu and has called prepareWrite, so
// the append is rejected as stale if anything is written after the settings are read here.
func (l *Log) factsMessages(
	ctx context.Context, p *partitionState, records []roomlog.Record,
) (msgs []*nats.Msg, unsaved map[string]map[string]string, err error) {
	changes, needsSnapshot := map[string][]comms.Fact{}, map[string]bool{}
	for i := range records {
		r := &records[i]
		for _, fact := range r.RoomFacts() {
			changes[r.Room] = append(changes[r.Room], fact)
			needsSnapshot[r.Room] = needsSnapshot[r.Room] || r.IsStateOnly() || !roomlog.IsReadPosition(fact)
		}
	}
	for room, set := range changes {
		facts, newest, err := l.factsForWrite(ctx, p, room, needsSnapshot[room])
		if err != nil {
			return nil, nil, err
		}
		hadText := hasPrivateText(p, room, facts)
		for _, fact := range set {
			facts = roomlog.WithFact(facts, fact)
		}
		var m *nats.Msg
		if hadText && !needsSnapshot[room] {
			if unsaved == nil {
				unsaved = map[string]map[string]string{}
			}
			unsaved[room] = facts
			m, err = l.positionsMessage(p, room, facts, newest[positionsSubject(p, room)])
		} else {
			m, err = l.snapshotMessage(p, room, facts, newest[factsSubject(p, room)], hadText)
		}
		if err != nil {
			return nil, nil, err
		}
		msgs = append(msgs, m)
	}
	return msgs, unsaved, nil
}

// factsForWrite returns a room's settings, and the messages that a change of them replaces.
func (l *Log) factsForWrite(
	ctx context.Context, p *partitionState, room string, needsSnapshot bool,
) (facts map[string]string, newest map[string]message, err error) {
	facts = p.unsaved[room]
	delete(p.unsaved, room)
	switch {
	case p.absent == (roomAt{room, p.newestSeq}):
		return nil, nil, nil
	case facts != nil && !needsSnapshot: // The snapshot may be old, so reading it would load a block.
		newest, err = l.newestMessages(ctx, p, positionsSubject(p, room))
		return facts, newest, err
	}
	if newest, err = l.newestMessages(ctx, p, settingsSubjects(p, room)...); err != nil {
		return nil, nil, err
	}
	facts, err = mergeFacts(newest[factsSubject(p, room)], newest[positionsSubject(p, room)])
	return facts, newest, err
}

// snapshotMessage returns the successor of former, the message with all of a room's settings. A message with private text
// stays in the stream, because eraseOldVersions could not overwrite it after its removal.
func (l *Log) snapshotMessage(p *partitionState, room string, facts map[string]string, former message, hadText bool) (*nats.Msg, error) {
	m, err := encodeFacts(p, room, facts)
	mayFollowText := comms.IsPersonal(room) && !p.denyDelete && former.streamSeq > 0 && former.header.Get(headerRollup) == ""
	switch {
	case err != nil:
	case hadText:
		m.Header.Del(headerRollup)
	case mayFollowText:
		replaceOnly(m, former)
	default:
		l.limitRollup(p, m, former)
	}
	return m, err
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
