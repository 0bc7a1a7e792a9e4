package chat

import (
	"context"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

const (
	// maxFetchedReplies limits the replies that opening a thread fetches.
	maxFetchedReplies = 1000
	// clockSkew is how much older than its root a reply may appear, if different shards stored them.
	clockSkew = time.Minute
)

// threadRequest identifies a fetch of the missing replies of a thread.
type threadRequest struct {
	room   string
	root   uint64
	opened time.Time // Opening the thread again retries a failed request.
	seqs   comms.Span
}

// threadLoader fetches the replies that are in a gap of the loaded records: those of the open thread, and the counts for
// the messages on the screen.
type threadLoader struct {
	*core
	last       threadRequest // not repeated
	pending    bool
	isCounting bool // a list of threads has been requested, or its request has failed recently
}

// loadCounts starts a request if the replies to a visible message cannot be counted.
func (t *threadLoader) loadCounts() {
	r := t.st.Current()
	if t.isCounting || !r.Joined || r.Joining || t.view.Room != r.Name || !t.CanQuery(r.Name) {
		return
	}
	end := len(r.Lines) - r.Scroll
	q, isNeeded := r.NeededThreads(r.Lines[max(0, end-t.view.Lines):end])
	if !isNeeded {
		return
	}
	t.isCounting = true
	session := t.session
	t.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		list, err := session.Threads(ctx, q)
		return func() {
			pause := holeRetryDelay
			if err != nil { // The counts show that they are incomplete.
				pause = refusedRetryDelay
			} else if r := t.st.Room(q.Room); r != nil && r.Joined {
				*t.st = t.st.WithThreads(q, list)
			}
			t.effects.After(pause, func() { t.isCounting = false })
		}
	})
}

// load starts a request if the open thread is incomplete.
func (t *threadLoader) load() {
	r := t.st.Current()
	if r.Thread.Root == 0 || t.pending || !r.Joined || r.Joining || !t.CanQuery(r.Name) {
		return
	}
	seqs, missing := r.MissingReplies(r.Thread.Root)
	request := threadRequest{r.Name, r.Thread.Root, r.Thread.Since, seqs}
	if !missing {
		t.last = threadRequest{}
	}
	if !missing || request == t.last {
		return
	}
	t.last, t.pending = request, true
	session, asked := t.session, *t.st
	t.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		root, replies, err := request.fetch(ctx, session, r.Last)
		return func() {
			t.pending = false
			if r := t.st.Room(request.room); r != nil && r.Joined {
				t.apply(request, t.st.UpToDate(asked, request.room, append([]comms.Record{root}, replies...)), err)
			}
		}
	})
}

// apply adds the root and the replies that a request has fetched, which are incomplete if there is an error.
func (t *threadLoader) apply(request threadRequest, records []comms.Record, err error) {
	if root := records[0].Seq; root != request.root {
		*t.st = t.st.Update(request.room, func(r *state.Room) {
			if r.Thread.Root == request.root {
				r.CorrectThreadRoot(root)
			}
		})
		return
	}
	upTo, failure := request.seqs[1], ""
	if err != nil {
		upTo, failure = 0, textio.OneLine(t.errorText(err))
	}
	if err == nil || records[0].ID != "" {
		*t.st = t.st.WithReplies(request.room, records[0], records[1:], upTo)
	}
	*t.st = t.st.Update(request.room, func(r *state.Room) {
		if r.Thread.Root == request.root {
			r.Thread.Failure = failure
		}
	})
}

// FetchThread returns the messages of the thread that contains the message seq, oldest first. They are incomplete if
// there is an error.
func FetchThread(ctx context.Context, s *client.Session, room string, seq uint64) ([]comms.Record, error) {
	for {
		root, messages, err := threadRequest{room: room, root: seq}.fetch(ctx, s, comms.MaxSeq-1)
		if root.Seq != seq {
			seq = root.Seq
			continue
		}
		if root.ID != "" {
			messages = append(messages, root)
		}
		slices.Reverse(messages)
		return messages, err
	}
}

// fetch returns the root, which has only its sequence number if it has expired, and the replies, newest first. If q.root
// is itself a reply, it returns only the sequence number of the real root. The replies go up to last, and so include
// loaded ones, because only the shard may know that those belong to the thread.
func (q threadRequest) fetch(ctx context.Context, s *client.Session, last uint64) (root comms.Record, replies []comms.Record, err error) {
	root.Seq = q.root
	first, err := s.History(ctx, comms.History{Room: q.room, From: q.root, Limit: 1})
	if err != nil {
		return root, nil, err
	}
	search := wordsearch.Query{RepliesTo: q.root}.Request()
	search.Room, search.Thread, search.Before, search.Limit = q.room, q.root, last+1, SearchPage
	if len(first.Records) == 1 && first.Records[0].Seq == q.root {
		root = first.Records[0]
		search.Since = root.Time - clockSkew.Milliseconds()
	}
	for isFirst := true; isFirst || search.Before > max(q.seqs[0], q.root+1); isFirst = false {
		if len(replies) >= maxFetchedReplies {
			return root, replies, fmt.Errorf("only the newest %d are shown", maxFetchedReplies)
		}
		page, err := s.Search(ctx, search)
		if err != nil {
			return root, replies, err
		}
		if page.Root != 0 && page.Root < q.root {
			return comms.Record{Seq: page.Root}, nil, nil
		}
		replies = append(replies, page.Records...)
		if page.From >= search.Before {
			break
		}
		search.Before = page.From
	}
	return root, replies, nil
}
