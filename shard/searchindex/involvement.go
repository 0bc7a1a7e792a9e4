package searchindex

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// names tells which users a thread may involve. Most readers are not among them, and need none of its records. An edit
// or a deletion removes no name, because the records decide.
type names struct {
	isPrivateServer bool
	seed            maphash.Seed
	spans           map[uint64]comms.Span // by the hash of a name: the first and the last message that may involve it
	missing         map[uint64]bool       // the messages whose names have yet to be added
}

// span returns the range of the messages that may involve a user. It is zero if there are none.
func (n *names) span(user string) comms.Span { return n.spans[maphash.String(n.seed, user)] }

func (n *names) add(user string, seq uint64) {
	key := maphash.String(n.seed, user)
	span := n.spans[key]
	n.spans[key] = comms.Span{min(cmp.Or(span[0], seq), seq), max(span[1], seq)}
}

// names returns the names of a complete thread. It reads only the messages that are new or have changed.
func (r *threadReader) names(ctx context.Context, root uint64, isPrivateServer bool) (*names, error) {
	thread := cmp.Or(r.table.threads[root], &thread{}) // Its only reply may have been deleted in the meantime.
	if thread.names == nil || thread.names.isPrivateServer != isPrivateServer {
		missing := map[uint64]bool{root: true}
		for _, seq := range thread.replies {
			missing[seq] = true
		}
		thread.names = &names{isPrivateServer, maphash.MakeSeed(), map[uint64]comms.Span{}, missing}
		r.table.size += threadSize
	}
	n := thread.names
	if len(n.missing) == 0 {
		return n, nil
	}
	before := len(n.spans)
	defer func() { r.table.size += int64(len(n.spans)-before) * nameSize }()
	for _, seq := range within(slices.Sorted(maps.Keys(n.missing)), comms.Span{1, r.Last}) {
		rec, err := r.message(ctx, root, seq)
		if err != nil {
			return nil, err
		}
		for _, user := range attention.MayInvolve(rec, isPrivateServer) {
			n.add(user, seq)
		}
		delete(n.missing, seq)
	}
	if len(n.missing) == 0 {
		n.missing = map[uint64]bool{} // An emptied map keeps its memory.
	}
	return n, nil
}

// message returns the root or a reply of a thread. A reply that is gone is the zero Record. A root that has expired has
// only its number, and the author whom its replies name.
func (r *threadReader) message(ctx context.Context, root, seq uint64) (comms.Record, error) {
	rec, err := r.record(ctx, seq)
	switch {
	case seq != root && rec.Content == "":
		return comms.Record{}, err
	case rec.Seq != 0 || err != nil:
		return rec, err
	}
	for _, seq := range r.replies(root) {
		reply, err := r.record(ctx, seq)
		if to, _, _ := reply.Answer(); to.Seq == root || err != nil {
			return comms.Record{Seq: root, User: to.User}, err
		}
	}
	return comms.Record{Seq: root}, nil
}

// candidates returns the messages of a complete thread that may involve a user, in ascending order.
func (r *threadReader) candidates(n *names, root uint64, user string) []uint64 {
	span := n.span(user)
	replies := within(r.replies(root), span)
	if span[0] == root {
		return append([]uint64{root}, replies...)
	}
	return replies
}

// following applies attention.Following to any of a thread's replies, in ascending order, without reading the others.
type following struct {
	*attention.Following
	// involving has the messages that decide whether the reader follows the thread, until they have been added: the
	// first that involves the reader, and the first after the reader's choice.
	involving []comms.Record
}

// following returns the state before the first message of a complete thread.
func (r *threadReader) following(
	ctx context.Context, root uint64, reader attention.Reader, choice comms.ThreadChoice,
) (*following, error) {
	n, err := r.names(ctx, root, reader.IsPrivateServer)
	if err != nil {
		return nil, err
	}
	f := &following{Following: reader.Following(choice)}
	for candidates := r.candidates(n, root, reader.User); len(candidates) > 0; {
		rec, err := r.message(ctx, root, candidates[0])
		if err != nil {
			return nil, err
		}
		candidates = candidates[1:]
		if !reader.IsInvolvedBy(rec) {
			continue
		}
		f.involving = append(f.involving, rec)
		if rec.Seq > choice.After || choice.Follows {
			break
		}
		candidates = within(candidates, comms.Span{choice.After + 1, r.Last})
	}
	return f, nil
}

// addresses reports whether a reply addresses the reader as a follower.
func (f *following) addresses(reply comms.Record) bool {
	f.skipTo(reply.Seq)
	mayFollow := f.IsOn() || len(f.involving) > 0 // Most readers do not, and then the reply need not be parsed.
	return mayFollow && f.Add(reply)
}

// skipTo passes over the thread's messages before seq.
func (f *following) skipTo(seq uint64) {
	for len(f.involving) > 0 && f.involving[0].Seq < seq {
		f.Add(f.involving[0])
		f.involving = f.involving[1:]
	}
}
