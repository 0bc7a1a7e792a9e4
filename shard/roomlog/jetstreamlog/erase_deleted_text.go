package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/shard/roomlog"
)

// Erasing one message takes a server 5 to 50 ms, because it rewrites the whole block file of up to 8 MiB. Erase therefore
// works in turns of one block; see roomlog.Pacer. Between turns it holds no lock, and no time limit runs.

const (
	eraseBurst          = 40 * time.Millisecond  // how long a turn may block appends to search for old text
	eraseStepTimeout    = 5 * time.Second        // longest that appends are blocked if servers do not respond
	eraseRetryDelay     = 100 * time.Millisecond // delay between attempts to erase a message
	replicaPollInterval = 10 * time.Millisecond  // interval for polling the replicas
	eraseMaxLag         = 100                    // operations that a replica may lag, since other partitions keep writing
)

// erasure is one attempt to erase everything in a partition.
type erasure struct {
	*Log
	p     *partitionState
	epoch uint64

	listed   roomlog.Backlog // of the erasure list, as last read
	unlisted roomlog.Backlog // of the closed rooms

	scans     map[string]*versionScan // by subject
	purgesDue map[string]uint64       // by room: the sequence below which it stays listed only for a purge
	purged    map[string]uint64       // by room: the sequence below which it was purged

	blocks   int       // that the current turn has rewritten
	deadline time.Time // of the current turn's search
}

// Erase makes the servers overwrite the old text of replaced records and the text of closed rooms. Streams created by
// px's first release forbid erasing messages. In those streams, old text is only hidden from reads, and stays on disk
// until the log is exported and imported into new streams.
func (l *Log) Erase(ctx context.Context, partition int, epoch uint64) error {
	err := l.attemptErasure(ctx, partition, epoch, (*erasure).eraseAll)
	if isFull(err) {
		if err = l.purgeListed(ctx, l.partitions[partition]); err == nil {
			err = l.attemptErasure(ctx, partition, epoch, (*erasure).eraseAll)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot erase the text of deleted messages in partition %d: %w", partition, err)
	}
	return nil
}

// attemptErasure calls attempt, and starts over whenever an earlier write that timed out was stored late.
func (l *Log) attemptErasure(ctx context.Context, partition int, epoch uint64, attempt func(*erasure, context.Context) error) error {
	p, err := l.stateOf(partition)
	if err != nil {
		return err
	}
	for err = errStale; errors.Is(err, errStale); {
		err = attempt(&erasure{
			Log: l, p: p, epoch: epoch, unlisted: roomlog.Backlog{Since: time.Now()},
			scans: map[string]*versionScan{}, purgesDue: map[string]uint64{}, purged: map[string]uint64{},
		}, ctx)
	}
	return err
}

func (e *erasure) eraseAll(ctx context.Context) error {
	closed, err := e.closedRooms(ctx, e.p)
	if err != nil {
		return err
	}
	for _, room := range closed {
		if err := e.blankRoom(ctx, room); err != nil && !isFull(err) { // In a full stream, erasing makes room for the rest.
			return err
		}
	}
	for _, room := range closed {
		if err := e.eraseRoom(ctx, room); err != nil {
			return err
		}
	}
	if err := e.eraseListed(ctx); err != nil || len(e.purgesDue) == 0 {
		return err
	}
	// Purge last, for two reasons: the text of a purged message can no longer be overwritten, and a missing NATS
	// permission to purge must not prevent the erasures above.
	if err := e.purgeDue(ctx); err != nil {
		return err
	}
	return e.eraseListed(ctx) // removes the purged rooms from the erasure list
}

// inTurn calls work in the partition's next turn.
func (e *erasure) inTurn(ctx context.Context, work func(context.Context) error) error {
	backlog := e.listed
	backlog.IsUrgent = e.p.urgent.isWaiting
	backlog.Count += max(e.unlisted.Count, 0)
	if e.unlisted.Count > 0 && e.unlisted.Since.Before(backlog.Since) {
		backlog.Since = e.unlisted.Since
	}
	for _, scan := range e.scans {
		backlog.Count += scan.left
	}
	return e.takeTurn(ctx, e.p.stream, backlog, func(ctx context.Context) (int, error) {
		e.blocks = 0
		err := work(ctx)
		return e.blocks, err
	})
}

// takeTurn waits for a turn, and then calls work, which returns how many blocks of a stream it has rewritten.
func (l *Log) takeTurn(ctx context.Context, stream string, backlog roomlog.Backlog, work func(context.Context) (int, error)) error {
	fullest := l.disks.current().fullest()
	backlog.LacksSpace = backlog.LacksSpace || fullest.Free < fullest.Size/10 || l.isNearlyFull(ctx, stream)
	end, err := roomlog.AwaitTurn(ctx, backlog)
	if err != nil {
		return err
	}
	var blocks int
	defer func() { end(blocks) }()
	ctx, done, err := l.calls.begin(ctx, eraseTimeout)
	if err != nil {
		return err
	}
	defer done()
	blocks, err = work(ctx)
	return err
}

// overwrite erases one message, which uses up the turn.
func (e *erasure) overwrite(ctx context.Context, streamSeq uint64) error {
	e.blocks++
	return e.eraseMessage(ctx, e.p.stream, streamSeq)
}

// locked calls work while appends to the partition are blocked, for at most eraseStepTimeout. The reads of work see
// everything that precedes the next write.
func (e *erasure) locked(ctx context.Context, work func(context.Context) error) error {
	e.p.mu.Lock()
	defer e.p.mu.Unlock()
	ctx, done, err := e.calls.begin(ctx, eraseStepTimeout)
	if err != nil {
		return err
	}
	defer done()
	if err := e.prepareWrite(ctx, e.p, e.epoch); err != nil {
		return err
	}
	return work(ctx)
}

// onAllReplicas is like locked, but fails if a replica would miss an erasure.
func (e *erasure) onAllReplicas(ctx context.Context, work func(context.Context) error) error {
	return e.locked(ctx, func(ctx context.Context) error {
		if err := e.requireReplicas(ctx); err != nil {
			return err
		}
		return work(ctx)
	})
}

func (e *erasure) requireReplicas(ctx context.Context) error {
	info, err := e.awaitInfo(ctx, e.p.stream, "", 0)
	if err != nil {
		return err
	}
	return info.checkReplicas(eraseMaxLag)
}

// HasUnerased reports whether the servers' files may contain text that should be erased.
func (l *Log) HasUnerased(ctx context.Context, partition int) (bool, error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return false, err
	}
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return false, err
	}
	defer done()
	if list, err := l.readErasureList(ctx, p); err != nil || len(list) > 0 {
		return err == nil, err
	}
	closed, err := l.closedRooms(ctx, p)
	return len(closed) > 0, err
}

// eraseListed erases the old text of every record on the partition's erasure list. It adds truncated rooms that need
// a purge to purgesDue.
func (e *erasure) eraseListed(ctx context.Context) error {
	var hasWork bool
	err := e.locked(ctx, func(ctx context.Context) error {
		list, _, err := e.readList(ctx)
		hasWork = e.nextRoom(list) != ""
		return err
	})
	for hasWork && err == nil {
		err = e.inTurn(ctx, func(ctx context.Context) error {
			return e.onAllReplicas(ctx, func(ctx context.Context) (err error) {
				hasWork, err = e.eraseBatch(ctx)
				return err
			})
		})
	}
	return err
}

// readList returns the erasure list with its message, and updates the backlog.
func (e *erasure) readList(ctx context.Context) (erasureList, message, error) {
	newest, err := e.newestMessages(ctx, e.p, unerasedSubject(e.p))
	if err != nil {
		return nil, message{}, err
	}
	m := newest[unerasedSubject(e.p)]
	list, err := decodeErasureList(m)
	e.listed = roomlog.Backlog{Count: list.size(), Since: listedSince(m), LacksSpace: len(m.data) > longListBytes}
	return list, m, err
}

// eraseBatch works on the erasure list for one turn, and reports whether work remains.
func (e *erasure) eraseBatch(ctx context.Context) (hasWork bool, err error) {
	list, former, err := e.readList(ctx)
	if err != nil {
		return false, err
	}
	before := list.size()
	e.deadline = time.Now().Add(eraseBurst)
	for room := e.nextRoom(list); room != ""; room = e.nextRoom(list) {
		if err := e.advance(ctx, list, room); err != nil {
			return false, err
		}
		if e.blocks > 0 || time.Now().After(e.deadline) {
			break
		}
	}
	e.p.urgent.charge(e.blocks)
	hasWork = e.nextRoom(list) != ""
	if err := e.awaitReplicas(ctx, e.p.stream, 0); err != nil || list.size() == before {
		return hasWork, err
	}
	m, err := e.erasureListMessage(e.p, list, former)
	if err != nil {
		return false, err
	}
	return hasWork, e.publishAuxiliary(ctx, e.p, m)
}

// nextRoom returns the room of the most urgent record, which it moves to the front. Without one, it returns the room
// with the least work, or "" if only purges remain.
func (e *erasure) nextRoom(list erasureList) (next string) {
	if room, i, ok := e.p.urgent.next(list); ok {
		list[room][0], list[room][i] = list[room][i], list[room][0]
		return room
	}
	for room, seqs := range list {
		hasWork := len(seqs) > 0 || e.purgesDue[room] == 0
		if hasWork && (next == "" || len(seqs) < len(list[next])) {
			next = room
		}
	}
	return next
}

// advance works on the first listed record of a room, and after the last one on the room itself. It removes from the list
// what it has finished.
func (e *erasure) advance(ctx context.Context, list erasureList, room string) error {
	delete(e.purgesDue, room)
	if seqs := list[room]; len(seqs) > 0 {
		if finished, err := e.eraseRecord(ctx, room, seqs[0]); err != nil || !finished {
			return err
		}
		if list[room] = slices.Delete(seqs, 0, 1); len(seqs) > 1 {
			return nil
		}
	}
	if !e.p.denyDelete {
		// A changed record may have set the topic or a room setting, which are also stored in these subjects.
		for _, subject := range []string{topicSubject(e.p, room), factsSubject(e.p, room), markerSubject(e.p, room)} {
			if finished, err := e.eraseOldVersions(ctx, subject); err != nil || !finished {
				return err
			}
		}
	}
	switch first, err := e.readFirstSeq(ctx, e.p, room); {
	case err != nil:
		return err
	case first == e.purged[room]: // already purged, or never truncated (both 0)
		delete(list, room)
	default:
		e.purgesDue[room] = first // A later Cut may remove records that await erasure.
	}
	return nil
}
