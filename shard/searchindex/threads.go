package searchindex

import (
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// maxPartDistance is how far before a later part of a long message its first part is looked for, in records.
const maxPartDistance = 256

// ErrIndexing reports that an operation has spent its time on indexing. Repeating it continues that work.
var ErrIndexing = errors.New("the room is being indexed")

// Threads returns the replies to each message from the sequence number first to last that is no reply itself. They
// include replies to replies but not the files of replies, and are in ascending order. It may return ErrIndexing.
func (room Room) Threads(ctx context.Context, first, last uint64, deadline time.Time) (map[uint64][]uint64, error) {
	r := room.threadReader(deadline)
	defer r.close()
	if err := r.cover(ctx, first); err != nil {
		return nil, err
	}
	threads := map[uint64][]uint64{}
	for root := first; root <= min(last, room.Last); root++ {
		if replies := r.withoutFiles(r.replies(root)); len(replies) > 0 {
			threads[root] = replies
		}
	}
	return threads, nil
}

// ReplyAfter returns reply number n, counted from 0, among those above the sequence number after in the thread that
// contains the record seq. It returns 0 if there are fewer. It may return ErrIndexing.
func (room Room) ReplyAfter(ctx context.Context, seq, after uint64, n int, deadline time.Time) (uint64, error) {
	r := room.threadReader(deadline)
	defer r.close()
	root, err := r.root(ctx, seq)
	if err != nil {
		return 0, err
	}
	if replies := within(r.replies(root), comms.Span{after + 1, room.Last}); n < len(replies) {
		return replies[n], nil
	}
	return 0, nil
}

// Thread returns the root of the thread that contains the record seq, and its newest replies below the sequence
// number before, unless that is 0. It may return ErrIndexing.
func (room Room) Thread(ctx context.Context, seq, before uint64, limits Limits) (root uint64, found *Found, err error) {
	r := room.threadReader(limits.Deadline)
	defer r.close()
	if root, err = r.root(ctx, seq); err != nil {
		return 0, nil, err
	}
	replies := r.replies(root)
	if before != 0 {
		replies = within(replies, comms.Span{1, before - 1})
	}
	found = &Found{From: 1}
	size := 0
	for _, seq := range slices.Backward(replies) {
		if len(found.Records) >= limits.Records || size >= limits.Bytes {
			found.From = found.Records[len(found.Records)-1].Seq
			break
		}
		e, err := r.entry(ctx, seq)
		if err != nil {
			return 0, nil, err
		}
		if e.Content != "" { // The reply may have been deleted or have expired in the meantime.
			record := e.record(r.Name)
			found.Records, found.Time = append(found.Records, record), record.Time
			size += len(record.Content)
		}
	}
	return root, found, nil
}

// threadReader provides a room's threads to one operation, which must close it.
type threadReader struct {
	recordReader
	table *cachedTable // nil until the first call of cover
}

func (room Room) threadReader(deadline time.Time) *threadReader {
	return &threadReader{recordReader: recordReader{reader: reader{Room: room}, deadline: deadline}}
}

func (r *threadReader) close() {
	if r.table != nil {
		r.Partition.index.tables.release(r.table)
	}
}

// cover completes the threads whose roots are seq or later.
func (r *threadReader) cover(ctx context.Context, seq uint64) (err error) {
	if r.table == nil {
		if r.table, err = r.Partition.index.tables.acquire(ctx, tableKey{r.Partition, r.Name}); err != nil {
			return err
		}
	}
	needed := max(min(seq-min(seq, maxPartDistance), r.Last), r.First)
	table := r.table.threadTable
	if needed < table.first || needed > table.last {
		// A new table reaches back twice as far as needed, so that a user who scrolls back causes few of them.
		margin := r.Last - min(needed, r.Last)
		table = newThreadTable(max(needed-min(needed, margin), r.First))
	}
	for table.last < r.Last {
		blocks, err := r.blocksFrom(ctx, max(table.first, table.last+1, r.First))
		if err != nil {
			return err
		}
		if !table.extend(blocks, r.Last) {
			table = newThreadTable(table.first)
		}
		r.table.threadTable = table
	}
	return nil
}

// blocksFrom returns the blocks with the records from first on.
func (r *threadReader) blocksFrom(ctx context.Context, first uint64) (blocks []*block, err error) {
	for number := blockOf(first); number <= blockOf(r.Last); number++ {
		b, err := r.block(ctx, number, forward, r.deadline)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
	return blocks, nil
}

// root returns the root of the thread that contains a record, and completes that thread.
func (r *threadReader) root(ctx context.Context, seq uint64) (uint64, error) {
	for {
		if err := r.cover(ctx, seq); err != nil {
			return 0, err
		}
		older := r.table.root(seq)
		if older == seq {
			return seq, nil
		}
		seq = older
	}
}

// replies returns the replies of a complete thread. The caller must not modify them.
func (r *threadReader) replies(root uint64) []uint64 {
	if thread := r.table.threads[root]; thread != nil {
		return within(thread.replies, comms.Span{r.First, r.Last})
	}
	return nil
}

// withoutFiles returns a copy of replies without the files that are attached to other replies.
func (r *threadReader) withoutFiles(replies []uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(replies), r.table.isAttached)
}

// within returns the part of ascending sequence numbers that is in a range.
func within(seqs []uint64, span comms.Span) []uint64 {
	from, _ := slices.BinarySearch(seqs, span[0])
	to, _ := slices.BinarySearch(seqs, span[1]+1)
	return seqs[min(from, to):to]
}
