package jetstreamlog

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/shard/roomlog"
)

// Each snapshot of a personal room's settings repeats the user's status and drafts, so each must be erased one day. Read
// positions change far too often for that. While a room has such text, they go to a subject of their own, whose message
// has all of them and applies while it is newer than the snapshot.
//
// Releases up to 0.10.0 read only the snapshot, so an owner stores a complete one when it releases the partition, and in
// SaveForRollback.

// savePositionsBatch is the number of snapshots in one write.
const savePositionsBatch = 200

func positionsSubject(p *partitionState, room string) string { return roomSubject(p, room) + ".reads" }

// settingsSubjects returns the subjects that mergeFacts needs.
func settingsSubjects(p *partitionState, room string) []string {
	if comms.IsPersonal(room) {
		return []string{factsSubject(p, room), positionsSubject(p, room)}
	}
	return []string{factsSubject(p, room)}
}

// hasPrivateText reports whether a room's settings include text that its user has written, and that can be erased.
func hasPrivateText(p *partitionState, room string, facts map[string]string) bool {
	if !comms.IsPersonal(room) || p.denyDelete {
		return false
	}
	keys := []string{comms.FactVisit, profiletext.StatusKey, profiletext.JobKey, comms.FactPreference + "highlight"}
	for key, value := range facts {
		isSectionName := strings.HasPrefix(key, comms.FactStar) && value != "yes"
		if isSectionName || slices.Contains(keys, key) {
			return true
		}
	}
	return false
}

func isPosition(key, _ string) bool { return roomlog.IsReadPosition(comms.Fact{Key: key}) }

// mergeFacts returns a room's settings. Either message may be zero.
func mergeFacts(snapshot, positions message) (map[string]string, error) {
	facts, err := decodeFacts(snapshot)
	if err != nil || facts == nil || positions.streamSeq <= snapshot.streamSeq {
		return facts, err
	}
	newer, err := decodeFacts(positions)
	maps.DeleteFunc(facts, isPosition)
	maps.Copy(facts, newer)
	return facts, err
}

// positionsMessage returns the successor of former, with the read positions among facts.
func (l *Log) positionsMessage(p *partitionState, room string, facts map[string]string, former message) (*nats.Msg, error) {
	positions := maps.Clone(facts)
	maps.DeleteFunc(positions, func(key, value string) bool { return !isPosition(key, value) })
	m, err := encodeFacts(p, room, positions)
	if err == nil {
		m.Subject = positionsSubject(p, room)
		l.limitRollup(p, m, former)
	}
	return m, err
}

// SaveForRollback implements roomlog.RollbackSaver.
func (l *Log) SaveForRollback(ctx context.Context, partition int, epoch uint64) error {
	p, err := l.stateOf(partition)
	if err != nil {
		return err
	}
	ctx, done, err := l.calls.begin(ctx, ownerTimeout)
	if err != nil {
		return err
	}
	defer done()
	p.mu.Lock()
	defer p.mu.Unlock()
	return l.savePositions(ctx, p, epoch)
}

// HasUnsaved implements roomlog.RollbackSaver.
func (l *Log) HasUnsaved(ctx context.Context, partition int) (bool, error) {
	owner, err := l.Owner(ctx, partition)
	if err != nil || owner.Epoch == 0 || owner.Released {
		return false, err
	}
	unsaved, err := l.settingsWithText(ctx, l.partitions[partition])
	return len(unsaved) > 0, err
}

// savePositions stores the snapshots of partitionState.unsaved. The caller holds p.mu.
func (l *Log) savePositions(ctx context.Context, p *partitionState, epoch uint64) error {
	if len(p.unsaved) == 0 && !p.hasLostUnsaved {
		return nil
	}
	if err := l.prepareWrite(ctx, p, epoch); err != nil {
		return err
	}
	if p.hasLostUnsaved {
		if err := l.findUnsaved(ctx, p); err != nil {
			return err
		}
	}
	var msgs []*nats.Msg
	for room, facts := range p.unsaved {
		m, err := l.snapshotMessage(p, room, facts, message{}, true)
		if err != nil {
			return err
		}
		msgs = append(msgs, m)
	}
	clear(p.unsaved)
	for batch := range slices.Chunk(msgs, savePositionsBatch) {
		if err := l.publishAuxiliary(ctx, p, batch...); err != nil {
			p.hasLostUnsaved = true
			return err
		}
	}
	return nil
}

// findUnsaved fills partitionState.unsaved with every room that may have newer read positions than its snapshot. The
// caller holds p.mu.
func (l *Log) findUnsaved(ctx context.Context, p *partitionState) error {
	ctx, cancel := context.WithTimeout(ctx, l.calls.scale(ownerTimeout/3)) // The release needs the rest.
	defer cancel()
	unsaved, err := l.settingsWithText(ctx, p)
	if err != nil {
		return err
	}
	p.unsaved, p.hasLostUnsaved = unsaved, false
	return nil
}

// settingsWithText returns the settings of the rooms that have private text, by room.
func (l *Log) settingsWithText(ctx context.Context, p *partitionState) (map[string]map[string]string, error) {
	settings := map[string]map[string]string{}
	for info, err := range roomlog.EachRoom(ctx, l, p.number, "") {
		if err != nil {
			return nil, err
		}
		if !info.IsClosed() && hasPrivateText(p, info.Name, info.Facts) {
			settings[info.Name] = info.Facts
		}
	}
	return settings, nil
}
