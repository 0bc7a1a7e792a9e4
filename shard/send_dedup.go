package shard

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// dedupCache indexes one actor's records in a range of a room's log by message ID, in order to detect duplicates. A
// reconnecting client resends many messages. Without the index, each of them would need its own scan of that range.
// In a busy room the range could grow faster than the scans finish, and the client would never catch up.
type dedupCache struct {
	partition *partition // the room's partition when the log was read
	room      string
	after     uint64            // the indexed records start after this sequence
	upTo      uint64            // sequence of the last indexed record
	seqs      map[string]uint64 // sequences of the actor's records, by message ID
}

// maxDedupCache is the number of entries above which an actor's dedupCache is discarded.
const maxDedupCache = 10_000

// errTooOld rejects a resent message whose original may have been stored and has since expired.
var errTooOld = &comms.Error{Code: comms.CodeBadRange, Message: "this resent message was rejected because it may be a duplicate: retention has removed the history in which px would find the original. To post it anyway, send it as a new message"}

// copySearch is a search of a room's log for the first copy of a resent message.
type copySearch struct {
	partition *partition
	room      *openRoom
	read      *pendingRead // collects the edits that are stored during the search
	upTo      uint64       // the room itself remembers the messages after this sequence
}

// copyOutcome is the result of a copySearch.
type copyOutcome int

const (
	copySettled copyOutcome = iota // the sender has an acknowledgement or a rejection
	copyAbsent                     // the log has no copy up to copySearch.upTo
	copyUnknown                    // the partition has moved, and its new owner may have edited what the search has found
)

// searchForFirstCopy runs a search. It acknowledges the message if the log has it, and rejects it if that cannot be
// determined. The caller must not hold the partition's lock.
func (a *actor) searchForFirstCopy(search copySearch, rec roomlog.Record, attempt room.Attempt) copyOutcome {
	p, r := search.partition, search.room
	a.session.flushAndDelegate()
	found, err := a.findDuplicateInLog(a.session.ctx, p, rec, attempt.Seen, search.upTo)

	p.mu.Lock()
	p.endRead(search.read)
	hasMoved := p.ended
	mayHaveExpired := attempt.Seen+1 < r.First()
	if !hasMoved && err == nil && found != nil {
		search.read.update(found)
		r.HandleFound(&p.effects, &a.Person, &rec, found)
		p.applyEffects(r)
	}
	p.mu.Unlock()

	switch {
	case hasMoved:
		return copyUnknown
	case err != nil:
		a.rejectUnqueued(storageError(err, rec.Room), rec, attempt.Again)
	case found != nil: // HandleFound has responded.
	case mayHaveExpired:
		a.reject(errTooOld, rec.Room, rec.ID)
	default:
		return copyAbsent
	}
	return copySettled
}

// findDuplicateInLog looks for rec's ID among the room's records with a sequence after seen and up to upTo. It
// returns nil if there is no such record. Only the reader goroutine of the actor's session calls it.
func (a *actor) findDuplicateInLog(ctx context.Context, p *partition, rec roomlog.Record, seen, upTo uint64) (*roomlog.Record, error) {
	known := a.dedup
	isForRoom := known != nil && known.partition == p && known.room == rec.Room
	if !isForRoom || known.after > seen || len(known.seqs) > maxDedupCache {
		known = &dedupCache{partition: p, room: rec.Room, after: seen, upTo: seen, seqs: map[string]uint64{}}
		a.dedup = known
	}
	for known.upTo < upTo && known.seqs[rec.ID] == 0 {
		page, err := p.server.opts.Log.Read(ctx, p.id, rec.Room, known.upTo+1, 1000, 1<<20)
		if err != nil {
			return nil, err
		}
		if len(page) == 0 {
			break
		}
		for i := range page {
			if header := page[i].Header(); header.User == rec.User {
				known.seqs[header.ID] = page[i].Seq
			}
		}
		known.upTo = page[len(page)-1].Seq
	}
	seq, found := known.seqs[rec.ID]
	if !found {
		return nil, nil
	}
	first, err := p.readRecord(ctx, rec.Room, seq)
	if first != nil && first.IsDamaged() { // The sender has the text that storage has lost.
		first = new(*first.Remains)
		first.Kind, first.Content = rec.Kind, rec.Content
	}
	return first, err
}
