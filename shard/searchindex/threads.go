package searchindex

import (
	"context"
	"errors"
	"slices"
	"time"
)

// ErrIndexing reports that an operation has spent its time on indexing. Repeating it continues that work.
var ErrIndexing = errors.New("the room is being indexed")

// Threads returns the replies to each message from the sequence number first to last that is no reply itself. They
// include replies to replies, and are in ascending order. It may return ErrIndexing.
func (room Room) Threads(ctx context.Context, first, last uint64, deadline time.Time) (map[uint64][]uint64, error) {
	r := reader{Room: room, loadSize: maxLoadBlocks}
	return r.threads(ctx, first, last, deadline)
}

func (r *reader) threads(ctx context.Context, first, last uint64, deadline time.Time) (map[uint64][]uint64, error) {
	threads := map[uint64][]uint64{}
	rootOf := map[uint64]uint64{} // of the replies that a later reply may need; 0 if the root is before first
	for number := blockOf(max(first, r.First)); number <= blockOf(r.Last) && r.Last >= r.First; number++ {
		replies, err := r.replies(ctx, number, forward, deadline)
		if err != nil {
			return nil, err
		}
		for _, reply := range replies {
			if reply.seq < r.First || reply.seq > r.Last {
				continue
			}
			root, isNested := rootOf[reply.target]
			if !isNested && reply.target >= first && reply.target <= last {
				root = reply.target
			}
			if root != 0 {
				threads[root] = append(threads[root], reply.seq)
			}
			if root != 0 || reply.seq <= last {
				rootOf[reply.seq] = root
			}
		}
	}
	return threads, nil
}

// replies returns the replies of a block. A full index keeps no progress, so the deadline then does not apply.
func (r *reader) replies(ctx context.Context, number uint64, to direction, deadline time.Time) ([]reply, error) {
	if b := r.cached(number); b != nil {
		return b.replies, nil
	}
	isLate := r.loaded != nil && time.Now().After(deadline)
	if isLate && r.Partition.isGrowing() {
		return nil, ErrIndexing
	}
	if err := r.loadMissing(ctx, number, to); err != nil {
		return nil, err
	}
	return r.loaded[number].replies, nil
}

// rootOf returns the root of the thread that contains a record.
func (r *reader) rootOf(ctx context.Context, seq uint64, deadline time.Time) (uint64, error) {
	for seq >= r.First && seq <= r.Last {
		replies, err := r.replies(ctx, blockOf(seq), backward, deadline)
		i := slices.IndexFunc(replies, func(reply reply) bool { return reply.seq == seq })
		if i < 0 {
			return seq, err
		}
		seq = replies[i].target
	}
	return seq, nil
}

// Thread returns the root of the thread that contains the record seq, and its newest replies below the sequence
// number before, unless that is 0. It may return ErrIndexing.
func (room Room) Thread(ctx context.Context, seq, before uint64, limits Limits) (root uint64, found *Found, err error) {
	r := reader{Room: room}
	if root, err = r.rootOf(ctx, seq, limits.Deadline); err != nil {
		return 0, nil, err
	}
	if before != 0 {
		r.Last = min(r.Last, before-1)
	}
	threads, err := r.threads(ctx, root, root, limits.Deadline)
	if err != nil {
		return 0, nil, err
	}
	found = &Found{From: 1}
	size := 0
	for _, seq := range slices.Backward(threads[root]) {
		if len(found.Records) >= limits.Records || size >= limits.Bytes {
			found.From = found.Records[len(found.Records)-1].Seq
			break
		}
		entries, err := r.entries(ctx, blockOf(seq))
		if err != nil {
			return 0, nil, err
		}
		// The reply may have been deleted or have expired in the meantime.
		if i := slices.IndexFunc(entries, func(e entry) bool { return e.Seq == seq && e.Content != "" }); i >= 0 {
			record := entries[i].record(r.Name)
			found.Records, found.Time = append(found.Records, record), record.Time
			size += len(record.Content)
		}
	}
	return root, found, nil
}
