package searchindex

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// FollowedQuery describes what Followed looks for; see comms.SearchRoom.Followed.
type FollowedQuery struct {
	Reader   attention.Reader
	Choices  map[uint64]comms.ThreadChoice // by root
	Before   uint64                        // only threads whose newest reply is older; 0 means all
	Since    int64                         // the page ends with the first thread whose newest reply is older than this
	Limit    int
	Deadline time.Time
}

// Followed returns a page of the threads that a reader follows, by their newest reply. It may return ErrIndexing.
func (room Room) Followed(ctx context.Context, q FollowedQuery) (comms.SearchPage, error) {
	page := comms.SearchPage{Room: room.Name, Records: []comms.Record{}}
	r := room.threadReader(q.Deadline)
	defer r.close()
	for reply, err := range r.repliesUpTo(ctx, min(room.Last, cmp.Or(q.Before, comms.MaxSeq)-1), q.Deadline) {
		if err != nil {
			return page, err
		}
		root, err := r.root(ctx, reply.seq)
		if err != nil {
			return page, err
		}
		if replies := r.replies(root); len(replies) == 0 || replies[len(replies)-1] != reply.seq {
			continue
		}
		isFull := len(page.Followed) >= q.Limit || page.Time < q.Since || time.Now().After(q.Deadline)
		if isFull && page.From != 0 {
			last, err := r.record(ctx, page.From)
			page.Time = cmp.Or(last.Time, page.Time)
			return page, err
		}
		thread, err := r.followed(ctx, root, q)
		if err != nil {
			return page, err
		}
		page.From, page.Time = reply.seq, reply.notAfter
		if thread.Replies > 0 {
			page.Followed = append(page.Followed, thread)
		}
	}
	page.From = 1
	return page, nil
}

// datedReply is a reply whose record has not been read.
type datedReply struct {
	seq      uint64
	notAfter int64 // the time of the newest record in its block
}

// repliesUpTo yields the replies up to the sequence number last, newest first.
func (r *reader) repliesUpTo(ctx context.Context, last uint64, deadline time.Time) iter.Seq2[datedReply, error] {
	return func(yield func(datedReply, error) bool) {
		for ; last >= r.First; last = max(firstOf(blockOf(last)), 1) - 1 {
			b, err := r.block(ctx, blockOf(last), backward, deadline)
			if err != nil {
				yield(datedReply{}, err)
				return
			}
			for _, reply := range slices.Backward(b.replies) {
				if !reply.isDeleted && reply.seq <= last && !yield(datedReply{reply.seq, b.newest}, nil) {
					return
				}
			}
		}
	}
}

// followed summarizes a complete thread. The result has no replies if the reader does not follow the thread.
func (r *threadReader) followed(ctx context.Context, root uint64, q FollowedQuery) (thread comms.FollowedThread, err error) {
	following, err := r.following(ctx, root, q.Reader, q.Choices[root])
	if err != nil {
		return thread, err
	}
	following.skipTo(comms.MaxSeq)
	if !following.IsOn() {
		return thread, nil
	}
	replies, err := r.heededReplies(ctx, root, q.Reader)
	if err != nil || len(replies) == 0 {
		return thread, err
	}
	if thread.Root, err = r.message(ctx, root, root); err != nil {
		return thread, err
	}
	thread.Replies = len(replies)
	thread.Newest, err = r.record(ctx, replies[len(replies)-1])
	return thread, err
}

// heededReplies returns the replies of a complete thread, without files and the replies of ignored users.
func (r *threadReader) heededReplies(ctx context.Context, root uint64, reader attention.Reader) ([]uint64, error) {
	names, err := r.names(ctx, root, reader.IsPrivateServer)
	if err != nil {
		return nil, err
	}
	isIgnored := map[uint64]bool{}
	for _, user := range reader.Ignored {
		for _, seq := range r.candidates(names, root, user) {
			rec, err := r.record(ctx, seq)
			if err != nil {
				return nil, err
			}
			isIgnored[seq] = isIgnored[seq] || rec.User == user
		}
	}
	return slices.DeleteFunc(r.withoutFiles(r.replies(root)), func(seq uint64) bool { return isIgnored[seq] }), nil
}
