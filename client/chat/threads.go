package chat

import (
	"context"
	"fmt"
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

// threadLoader fetches the replies of the open thread that are in a gap of the loaded records.
type threadLoader struct {
	*core
	last    threadRequest // not repeated
	pending bool
}

// load starts a request if the open thread is incomplete. Shards scan all later records for it, so it must not run
// merely to count replies.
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
		root, replies, err := request.fetch(ctx, session)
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

// fetch returns the root, which has only its sequence number if it has expired, and the replies, newest first.
func (q threadRequest) fetch(ctx context.Context, s *client.Session) (root comms.Record, replies []comms.Record, err error) {
	root.Seq = q.root
	first, err := s.History(ctx, comms.History{Room: q.room, From: q.root, Limit: 1})
	if err != nil {
		return root, nil, err
	}
	query := wordsearch.Query{RepliesTo: q.root}
	search, isReply := query.Request(), query.Matcher()
	search.Room, search.Before, search.Limit = q.room, q.seqs[1]+1, SearchPage
	if len(first.Records) == 1 && first.Records[0].Seq == q.root {
		root = first.Records[0]
		search.Since = root.Time - clockSkew.Milliseconds()
	}
	for search.Before > max(q.seqs[0], q.root+1) {
		if len(replies) >= maxFetchedReplies {
			return root, replies, fmt.Errorf("only the newest %d are shown", maxFetchedReplies)
		}
		page, err := s.Search(ctx, search)
		if err != nil {
			return root, replies, err
		}
		for _, rec := range page.Records {
			if isReply(rec) {
				replies = append(replies, rec)
			}
		}
		if page.From >= search.Before {
			break
		}
		search.Before = page.From
	}
	return root, replies, nil
}
