package chat

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// This file fetches search results: first from loaded records, then from the shards. Requests are sent in rounds,
// because a shard allows only one search per user at once. Each covers all rooms of its shard.

// findMore fetches older matches until there are enough for two screens: first from loaded records, then from the
// shards.
func (s *Search) findMore() {
	if m := s.matches; m.cancel == nil {
		m.Repeat(m.outdated)
		m.outdated = nil
	}
	for s.findLoaded(time.Hour) {
		s.requestMatches(s.matches.Next())
	}
	s.refresh()
}

// findLoaded searches the records in memory for older matches, for roughly the given time. It reports whether more
// matches are needed, which findMore then fetches.
func (s *Search) findLoaded(timeout time.Duration) (more bool) {
	m, began := s.matches, time.Now()
	for m.cancel == nil && m.Final() <= s.selected+2*s.core.view.Height {
		part := m.Next()
		switch {
		case part == nil:
			return false
		case time.Since(began) > timeout:
			return true
		}
		if r := s.core.st.Room(part.Room); r == nil || !m.TakeLoaded(part, r, loadedPage) {
			return part.Back >= m.since
		}
	}
	return false
}

// requestMatches requests older matches from a room's shard and a few others, in all the rooms that they serve.
func (s *Search) requestMatches(part *state.SearchPart) {
	session, m, timeout, shard := s.core.session, s.matches, RequestTimeout, shardOf(*s.core.st, part.Room)
	failed := m.timedOut[shard]
	if !s.core.CanQuery(part.Room) {
		failed = "no connection"
	}
	if failed != "" {
		m.Fail(part.Room, failed)
		return
	}
	// Allow more time, since a slow response delays the search of no other room, or no user.
	if len(m.Rooms) == 1 || s.core.opts.Unattended {
		timeout = PageTimeout
	}
	ctx, stop := context.WithTimeout(s.core.effects.Ctx, timeout)
	m.cancel = stop
	asked, rest := *s.core.st, m.delay
	round := newSearchRound(asked, m.Search, part, m.since, m.timedOut)
	pending := len(round.Parts)
	for _, part := range round.Parts {
		question := m.Request(part, SearchPage, m.since)
		s.core.effects.Start(func(context.Context) func() {
			select {
			case <-time.After(rest):
			case <-ctx.Done():
			}
			began := time.Now()
			page, err := session.Search(ctx, question)
			took := time.Since(began)
			return func() {
				pending--
				if pending == 0 {
					stop()
					m.cancel, m.delay = nil, m.PauseAfter(took)
				}
				if s.isGone(part.Room, err) {
					s.core.forgetClosed(part.Room)
					page, err = comms.SearchPage{From: 1}, nil
				}
				if err != nil {
					m.timedOut.RecordFailure(m.Search, part.Room, shardOf(asked, part.Room), err)
				} else if s.matches == m {
					s.keepingSelection(func() { round.Take(part, s.core.st.PageUpToDate(asked, part.Room, page)) })
				}
				if s.isListing(m) {
					s.findMore()
				}
			}
		})
	}
}

// isGone reports whether a search has failed because there is nothing to search: the user has lost a room since closing
// it, or a conversation has never begun.
func (s *Search) isGone(room string, err error) bool {
	isDenied := errors.Is(err, client.ErrNoRoom) || errors.Is(err, client.ErrNotAllowed)
	return isDenied && (s.core.st.Personal.HasClosed(room) || state.IsConversation(room))
}

// Retry retries the search in a room where it failed, or in all such rooms if room is empty.
func (s *Search) Retry(room string) {
	if m := s.matches; m != nil && s.isListed() {
		if m.TryAgain(room); room == "" {
			m.since = 0
		}
		clear(m.timedOut)
		s.findMore()
	}
}

const (
	SearchPage = 100 // matches per request to a shard

	// RecentMentions is how far back a search for mentions goes until the user asks for more. Mentions may be rare,
	// so without a limit every key would make the shards scan the entire history.
	RecentMentions = 30 * 24 * time.Hour
)

// TimedOutShards maps the name of each shard whose search request timed out to the error text. The search skips the
// remaining rooms of those shards, so that it does not wait for one timeout per room.
type TimedOutShards map[string]string

// The rooms that the user has not joined count as one shard, because there may be too many to wait for each.
const shardOfUnjoinedRooms = "(not joined)"

// shardOf returns the name of the shard that serves a room, "" if it is not known.
func shardOf(st state.State, room string) string {
	if r := st.Room(room); r != nil && r.Place > 0 {
		return r.Link.Shard
	}
	return shardOfUnjoinedRooms
}

// RecordFailure marks a room as failed in search, and remembers its shard if the request timed out.
func (s TimedOutShards) RecordFailure(search *state.Search, room, shard string, err error) {
	reason := textio.OneLine(ErrorText(err))
	if search.Fail(room, reason); shard != "" && errors.Is(err, context.DeadlineExceeded) {
		s[shard] = reason
	}
}
