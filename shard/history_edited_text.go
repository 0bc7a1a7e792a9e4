package shard

import (
	"context"
	"time"

	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// maxEditTextBytes is the approximate limit on the text that is added to one page's edit records.
const maxEditTextBytes = 64 << 10

// readRecord reads the record of a room with the given sequence. It returns nil if that record is missing, unlike
// Log.Read, which would return the next record.
func (p *partition) readRecord(ctx context.Context, name string, seq uint64) (*roomlog.Record, error) {
	found, err := p.server.opts.Log.Read(ctx, p.id, name, seq, 1, 1)
	if err != nil || len(found) == 0 || found[0].Seq != seq {
		return nil, err
	}
	return &found[0], nil
}

// fillEditTexts adds the current text of the edited message to each edit record in a page. Each message outside the
// page requires a read. If that takes too long or the page becomes too large, its last records are dropped, or its first
// records if backward is true.
func (p *partition) fillEditTexts(ctx context.Context, name string, page []roomlog.Record, backward bool) ([]roomlog.Record, error) {
	deadline := time.Now().Add(p.server.timing.commandTimeout) // Clients soon give up waiting, and ask again.
	var failed error
	older := map[uint64]roomlog.Record{} // caches messages outside the page, since a bot may edit one repeatedly
	updated := updateTextsWithinLimit(page, backward, deadline, func(r *roomlog.Record) bool {
		seq, ok := room.ChangedMessage(r)
		if !ok || failed != nil {
			return false
		}
		message, known := older[seq]
		if first := page[0].Seq; seq >= first {
			message = page[seq-first]
		} else if !known {
			found, err := p.readRecord(ctx, name, seq)
			if failed = err; found == nil { // The message has expired, or the log has lost it.
				return false
			}
			message = *found
			older[seq] = message
		}
		*r = room.WithText(r, &message)
		return true
	})
	return updated, failed
}

// updateTextsWithinLimit calls update on each record of a page; update reports whether it changed the text. If the page
// becomes too large or the deadline passes, its last records are dropped, or its first records if backward is true. A
// zero deadline never passes.
func updateTextsWithinLimit(
	page []roomlog.Record, backward bool, deadline time.Time, update func(*roomlog.Record) (updated bool),
) []roomlog.Record {
	updated := 0
	for n := range page {
		i := n
		if backward {
			i = len(page) - 1 - n
		}
		if update(&page[i]) {
			updated += len(page[i].Content)
		}
		isLate := !deadline.IsZero() && time.Now().After(deadline)
		switch {
		case updated < maxEditTextBytes && !isLate:
		case backward:
			return page[i:]
		default:
			return page[:i+1]
		}
	}
	return page
}
