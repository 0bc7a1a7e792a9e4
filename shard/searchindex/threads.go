package searchindex

import (
	"context"
	"errors"
	"slices"
	"time"
)

// maxPartDistance is how far before a later part of a long message its first part is looked for, in records.
const maxPartDistance = 256

// ErrIndexing reports that an operation has spent its time on indexing. Repeating it continues that work.
var ErrIndexing = errors.New("the room is being indexed")

// Threads returns the replies to each message from the sequence number first to last that is no reply itself. They
// include replies to replies but not the files of replies, and are in ascending order. It may return ErrIndexing.
func (room Room) Threads(ctx context.Context, first, last uint64, deadline time.Time) (map[uint64][]uint64, error) {
	r := reader{Room: room, loadSize: maxLoadBlocks}
	links, err := r.linksFrom(ctx, first, deadline)
	isAttached := map[uint64]bool{}
	for _, b := range links.blocks {
		for _, seq := range b.files {
			isAttached[seq] = true
		}
	}
	threads := links.threads(first, last)
	for root, replies := range threads {
		threads[root] = slices.DeleteFunc(replies, func(seq uint64) bool { return isAttached[seq] })
		if len(threads[root]) == 0 { // The comment was indexed after room.Last was read.
			delete(threads, root)
		}
	}
	return threads, err
}

// links holds the replies among consecutive records.
type links struct {
	blocks      []*block // in ascending order
	first, last uint64   // the replies of blocks that count
	// older leads on from the records that are no replies but belong to a thread: from a deleted reply to its target,
	// and from a later part of a long message to the first.
	older map[uint64]uint64
}

// linksFrom returns the replies from the sequence number first on.
func (r *reader) linksFrom(ctx context.Context, first uint64, deadline time.Time) (links, error) {
	first = max(first, r.First)
	found := links{first: first, last: r.Last, older: map[uint64]uint64{}}
	firstParts := map[string]uint64{}
	start := max(first-min(first, maxPartDistance), r.First)
	for number := blockOf(start); number <= blockOf(r.Last) && r.Last >= first; number++ {
		b, err := r.block(ctx, number, forward, deadline)
		if err != nil {
			return links{}, err
		}
		for _, part := range b.parts {
			if part.isFirst {
				firstParts[part.message] = part.seq
			} else {
				found.older[part.seq] = firstParts[part.message]
			}
		}
		for _, reply := range b.replies {
			if reply.isDeleted && reply.seq >= first {
				found.older[reply.seq] = reply.target
			}
		}
		found.blocks = append(found.blocks, b)
	}
	return found, nil
}

// replies yields the replies that have not been deleted, in ascending order.
func (l links) replies(yield func(reply) bool) {
	for _, b := range l.blocks {
		for _, reply := range b.replies {
			counts := !reply.isDeleted && reply.seq >= l.first && reply.seq <= l.last
			if counts && !yield(reply) {
				return
			}
		}
	}
}

// threads returns the replies to the roots from first to last. The links must begin at first.
func (l links) threads(first, last uint64) map[uint64][]uint64 {
	threads := map[uint64][]uint64{}
	rootOf := map[uint64]uint64{} // of the replies that a later reply may need; 0 if the root is before first
	for reply := range l.replies {
		target := reply.target
		for l.older[target] != 0 {
			target = l.older[target]
		}
		root, isNested := rootOf[target]
		if !isNested && target >= first && target <= last {
			root = target
		}
		if root != 0 {
			threads[root] = append(threads[root], reply.seq)
		}
		if root != 0 || reply.seq <= last {
			rootOf[reply.seq] = root
		}
	}
	return threads
}

// block returns a block from the index or the log. A full index keeps no progress, so the deadline then does not apply.
func (r *reader) block(ctx context.Context, number uint64, to direction, deadline time.Time) (*block, error) {
	if b := r.cached(number); b != nil {
		return b, nil
	}
	isLate := r.loaded != nil && time.Now().After(deadline)
	if isLate && r.Partition.isGrowing() {
		return nil, ErrIndexing
	}
	if err := r.loadMissing(ctx, number, to); err != nil {
		return nil, err
	}
	return r.loaded[number].block, nil
}

// thread returns the root of the thread that contains a record, and its replies in ascending order.
func (r *reader) thread(ctx context.Context, seq uint64, deadline time.Time) (root uint64, replies []uint64, err error) {
	for {
		if seq >= r.First && seq <= r.Last {
			b, err := r.block(ctx, blockOf(seq), backward, deadline)
			if err != nil {
				return 0, nil, err
			}
			if i := slices.IndexFunc(b.replies, func(reply reply) bool { return reply.seq == seq }); i >= 0 {
				seq = b.replies[i].target
				continue
			}
		}
		links, err := r.linksFrom(ctx, seq, deadline)
		if links.older[seq] == 0 {
			return seq, links.threads(seq, seq)[seq], err
		}
		seq = links.older[seq]
	}
}

// Thread returns the root of the thread that contains the record seq, and its newest replies below the sequence
// number before, unless that is 0. It may return ErrIndexing.
func (room Room) Thread(ctx context.Context, seq, before uint64, limits Limits) (root uint64, found *Found, err error) {
	r := reader{Room: room}
	root, replies, err := r.thread(ctx, seq, limits.Deadline)
	if err != nil {
		return 0, nil, err
	}
	replies = slices.DeleteFunc(replies, func(seq uint64) bool { return before != 0 && seq >= before })
	found = &Found{From: 1}
	size := 0
	for _, seq := range slices.Backward(replies) {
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

// threadsOf returns the root of every message in the threads of the given replies, including that of each root itself.
// It may return ErrIndexing.
func (r *reader) threadsOf(ctx context.Context, replies []uint64, deadline time.Time) (map[uint64]uint64, error) {
	rootOf := map[uint64]uint64{}
	if len(replies) == 0 {
		return rootOf, nil
	}
	// The thread of the oldest reply usually begins first, so one pass from there finds nearly all the threads.
	slices.Sort(replies)
	first := r.Last + 1
	threads, allRoots := map[uint64][]uint64{}, map[uint64]uint64{}
	for _, seq := range replies {
		if allRoots[seq] == 0 {
			root, _, err := r.thread(ctx, seq, deadline)
			if err != nil {
				return nil, err
			}
			if root < first {
				first = root
				links, err := r.linksFrom(ctx, first, deadline)
				if err != nil {
					return nil, err
				}
				threads = links.threads(first, r.Last)
				for root, thread := range threads {
					for _, reply := range thread {
						allRoots[reply] = root
					}
				}
			}
		}
		if root := allRoots[seq]; root != 0 && rootOf[root] == 0 {
			rootOf[root] = root
			for _, reply := range threads[root] {
				rootOf[reply] = root
			}
		}
	}
	return rootOf, nil
}
