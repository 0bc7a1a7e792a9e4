package shard

import (
	"context"

	"positivity-exchange/comms"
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

// findDuplicateInLog looks for rec's ID among the room's records with a sequence after seen and up to upTo. It
// returns nil if there is no such record. Only the reader goroutine of the actor's session calls it.
func (a *actor) findDuplicateInLog(ctx context.Context, p *partition, rec roomlog.Record, seen, upTo uint64) (*roomlog.Record, error) {
	log, known := p.server.opts.Log, a.dedup
	if known == nil || known.partition != p || known.room != rec.Room || known.after > seen || len(known.seqs) > maxDedupCache {
		known = &dedupCache{partition: p, room: rec.Room, after: seen, upTo: seen, seqs: map[string]uint64{}}
		a.dedup = known
	}
	for known.upTo < upTo && known.seqs[rec.ID] == 0 {
		page, err := log.Read(ctx, p.id, rec.Room, known.upTo+1, 1000, 1<<20)
		if err != nil {
			return nil, err
		}
		if len(page) == 0 {
			break
		}
		for i := range page {
			if page[i].User == rec.User {
				known.seqs[page[i].ID] = page[i].Seq
			}
		}
		known.upTo = page[len(page)-1].Seq
	}
	seq, found := known.seqs[rec.ID]
	if !found {
		return nil, nil
	}
	return p.readRecord(ctx, rec.Room, seq)
}
