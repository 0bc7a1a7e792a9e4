package jetstreamlog

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// readPage returns the records from..to, stopping early at limit records or maxBytes of content, and skipping
// truncated ones. "to" must not exceed head.seq. A replica's reply is used only up to the first gap that individually
// stored records cannot fill; the rest is requested again, possibly from another replica.
func (s streamReader) readPage(
	ctx context.Context, p *partitionState, room string, from, to uint64, limit, maxBytes int, head streamPos,
) ([]roomlog.Record, error) {
	records, err := s.fetchPage(ctx, p, room, from, to, limit, maxBytes, head)
	if _, isGap := errors.AsType[*roomlog.GapError](err); isGap { // After a lost tail, a cached position can skip records.
		s.log.positions.forget(roomSubject(p, room))
		records, err = s.fetchPage(ctx, p, room, from, to, limit, maxBytes, head)
	}
	s.log.damage.Observe(p.number, err, func(ctx context.Context) error {
		_, err := s.log.Read(ctx, p.number, room, from, limit, maxBytes)
		return err
	})
	return records, err
}

// fetchPage implements readPage.
func (s streamReader) fetchPage(
	ctx context.Context, p *partitionState, room string, from, to uint64, limit, maxBytes int, head streamPos,
) ([]roomlog.Record, error) {
	subject := roomSubject(p, room)
	singles := singleRecords{log: s.log, partition: p, room: room, minStreamSeq: max(p.minReadSeq.Load(), head.streamSeq)}
	from, err := singles.skipRemoved(ctx, from)
	if err != nil || from > to {
		return nil, err
	}
	if span := uint64(limit); span <= to-from {
		to = from + span - 1
	}
	at, err := s.log.seekRecord(ctx, p.stream, subject, from, head)
	if err != nil {
		return nil, err
	}
	var records []roomlog.Record
	var last streamPos
	take := func(r roomlog.Record) {
		records = append(records, r)
		from++
		maxBytes -= len(r.Content)
	}
	asksLeader := false // the last reply skipped the record "from"
	for wait := time.Millisecond; from <= to && maxBytes > 0; {
		want := min(to-from+1+seekTolerance, pageMessages)
		most := min(min(maxBytes, pageBytes)*3/2+1<<10, int(want)*512+16<<10) // byte limit of the request; one message may hold many records
		var found []message
		if !asksLeader {
			request := getMessageRequest{Seq: at, NextFor: subject, Batch: int(want), MaxBytes: most}
			found, _, err = s.log.getFromReplica(ctx, p.stream, request)
		} else if found, err = s.findOnLeader(ctx, p, room, from, at); err != nil {
			return nil, err
		}
		progress := false
		for _, m := range found {
			pack, err := decodeRecords(room, m)
			if err != nil {
				return nil, err
			}
			for from < pack[0].Seq && from <= to && maxBytes > 0 { // the batch message that held these records was erased
				single, there, err := singles.find(ctx, from)
				if err != nil {
					return nil, err
				}
				if !there {
					break
				}
				take(single)
				progress = true
			}
			if pack[0].Seq > from {
				break // records are missing before this message; request them again
			}
			for _, r := range pack {
				if r.Seq != from || from > to || maxBytes <= 0 {
					continue
				}
				last = streamPos{r.Seq, m.streamSeq}
				single, there, err := singles.find(ctx, from)
				if err != nil {
					return nil, err
				}
				if there {
					r = single
				}
				take(r)
			}
			at, progress = m.streamSeq+1, true
		}
		asksLeader = !progress && len(found) > 0
		if progress {
			continue
		}
		if err == nil {
			err = errLagging
		}
		if ctx.Err() != nil || ctxtime.Sleep(ctx, wait) != nil {
			return nil, unreachableError(p.stream, err)
		}
		wait = min(2*wait, 50*time.Millisecond)
		singles.dropCache() // the missing records may meanwhile have been stored individually, or truncated
		begins, err := singles.skipRemoved(ctx, from)
		if err == nil && begins == from && len(found) > 0 && s.mayLackMarker(p, room) {
			begins, err = singles.skipPurged(ctx, from)
		}
		if err != nil || begins > from && len(records) > 0 || begins > to {
			return records, err
		}
		from, asksLeader = begins, asksLeader && begins == from
		if len(records) == 0 { // the cached position is wrong if the stream has lost its newest messages
			s.log.positions.forget(subject)
			if at, err = s.log.seekRecord(ctx, p.stream, subject, from, head); err != nil {
				return nil, err
			}
		}
	}
	if last.streamSeq > 0 {
		s.log.positions.add(subject, last)
	}
	return records, nil
}
