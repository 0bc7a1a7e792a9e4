package sqlitelog

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
)

// Append stores all records in one transaction, or none.
func (l *Log) Append(_ context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	p := l.fileOf(partition)
	var found map[string]int64 // room IDs looked up or created here; cached only after the commit
	failpoint.Hit("roomlog.append.beforeBegin")
	if failpoint.Fails("roomlog.append.refuse") {
		return fmt.Errorf("%w: a failpoint", roomlog.ErrRefused)
	}
	if p.lostTail.Load() {
		return fmt.Errorf("append to partition %d: %w: %w", partition, roomlog.ErrRefused, roomlog.ErrLostTail)
	}
	// With roomlog.SyncNormal, a power failure may lose messages and reactions, but no rooms, permissions or deletions.
	isReaction := roomlog.IsReactionOnly(records)
	needsSync := !isReaction && slices.ContainsFunc(records, func(r roomlog.Record) bool { return r.NeedsSync() })
	mayRemoveText := !isReaction // A reaction replaces its message too, but with the same text.
	outcomeKnown, err := p.appendTx(l.sync == roomlog.SyncFull || needsSync, func(w *writer) error {
		if err := w.checkOwner(epoch); err != nil {
			return err
		}
		for i := range records {
			r := &records[i]
			if err := p.checkStorable(r); err != nil {
				return err
			}
			room, isCached := p.roomIDs[r.Room]
			if !isCached || r.Kind == roomlog.KindCreated {
				if found == nil {
					found = map[string]int64{}
				}
				var err error
				if room, err = w.findOrCreateRoom(found, r); err != nil {
					return err
				}
			}
			if err := w.storeRecord(room, epoch, r, mayRemoveText); err != nil {
				return err
			}
		}
		failpoint.Hit("roomlog.append.inTx")
		return nil
	})
	if err != nil {
		return l.writeError("append to", partition, outcomeKnown, err)
	}
	failpoint.Hit("roomlog.append.afterCommit")
	if failpoint.Fails("roomlog.append.lose") {
		return fmt.Errorf("%w: a failpoint", roomlog.ErrUnknown)
	}
	if found != nil {
		p.writeMu.Lock()
		maps.Copy(p.roomIDs, found)
		p.writeMu.Unlock()
	}
	return nil
}

// storeRecord writes a record, and applies it to its room's topic and settings. If mayRemoveText is true, the text that a
// changed message replaces is marked for erasure.
func (w *writer) storeRecord(room int64, epoch uint64, r *roomlog.Record, mayRemoveText bool) error {
	if r.Seq > maxSeq {
		return fmt.Errorf("%w: sequence %d", roomlog.ErrRefused, r.Seq)
	}
	if r.Kind == roomlog.KindChanged {
		return w.replaceRecord(room, epoch, r, mayRemoveText)
	}
	if !r.IsStateOnly() {
		if err := w.insertRecord(room, epoch, r); err != nil {
			return err
		}
	}
	if r.Kind == roomlog.KindTopic {
		if err := w.setDescription(room, r.Content); err != nil {
			return err
		}
	}
	for _, fact := range r.RoomFacts() {
		if err := w.setFact(room, fact); err != nil {
			return err
		}
	}
	return nil
}

// findOrCreateRoom returns the ID of r's room and adds it to found. If r is a creation record, it creates the room.
func (w *writer) findOrCreateRoom(found map[string]int64, r *roomlog.Record) (id int64, err error) {
	if id, ok := found[r.Room]; ok && r.Kind != roomlog.KindCreated {
		return id, nil
	}
	switch id, err = w.roomID(r.Room); {
	case err != nil:
		return 0, err
	case r.Kind == roomlog.KindCreated && id != 0:
		return 0, fmt.Errorf("%w: %s", roomlog.ErrRoomExists, r.Room)
	case r.Kind == roomlog.KindCreated:
		id, err = w.createRoom(r.Room, r.Content)
	case id == 0:
		return 0, fmt.Errorf("%w: %s", roomlog.ErrNoRoom, r.Room)
	}
	found[r.Room] = id
	return id, err
}
