package tui

import (
	"context"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file fetches search results: first from loaded records, then from the shards. Rooms are queried one at a time,
// because a shard allows only one search per user at once.

// findMore fetches older matches until there are enough for two screens: first from loaded records, then from the
// shards.
func (a *app) findMore() {
	for a.findLoaded(time.Hour) {
		a.requestMatches(a.search.matches.Next())
	}
}

// findLoaded searches loaded records for older matches, for roughly the given time. It reports whether findMore must
// continue.
func (a *app) findLoaded(timeout time.Duration) (more bool) {
	m, began := a.search.matches, time.Now()
	for m.stop == nil && m.Final() <= a.search.selected+2*a.drawn.height {
		part := m.Next()
		switch {
		case part == nil:
			return false
		case time.Since(began) > timeout:
			return true
		}
		if r := a.st.Room(part.Room); r == nil || !m.TakeLoaded(part, r, loadedPage) {
			return part.Back >= m.since
		}
	}
	return false
}

// requestMatches requests older matches from a room's shard.
func (a *app) requestMatches(part *state.SearchPart) {
	s, m, timeout, shard := a.session, a.search.matches, chat.RequestTimeout, chat.ShardOf(a.st, part.Room)
	failed := m.timedOut[shard]
	if !a.canQuery(part.Room) {
		failed = "no connection"
	}
	if failed != "" {
		m.Fail(part.Room, failed)
		return
	}
	if len(m.rooms) == 1 { // no other room is waiting for this request
		timeout = chat.PageTimeout
	}
	ctx, stop := context.WithTimeout(a.effects.Ctx, timeout)
	m.stop = stop
	asked, question, rest := a.st, part.Request(chat.SearchPage, m.since), m.delay
	a.effects.Start(func(context.Context) func() {
		select {
		case <-time.After(rest):
		case <-ctx.Done():
		}
		began := time.Now()
		page, err := s.Search(ctx, question)
		took := time.Since(began)
		stop()
		return func() {
			m.stop, m.delay = nil, m.PauseAfter(took)
			if err != nil {
				m.timedOut.RecordFailure(m.Search, part.Room, shard, err)
			} else {
				page.Records = a.st.UpToDate(asked, part.Room, page.Records)
				a.addMatches(m, part, page)
			}
			if a.isListing(m) {
				a.findMore()
			}
		}
	})
}

// addMatches merges a page of matches. The selection stays on the same match, unless it is on the newest.
func (a *app) addMatches(m *matches, part *state.SearchPart, page comms.SearchPage) {
	s := &a.search
	if s.matches != m || s.selected == 0 {
		m.Take(part, page)
		return
	}
	chosen := m.Found[s.selected]
	m.Take(part, page)
	s.selected = m.Index(chosen)
}

// searchAgain retries the search in a room where it failed, or in all such rooms if room is empty.
func (a *app) searchAgain(room string) {
	if m := a.search.matches; m != nil && a.st.Overlay == state.OverlaySearch {
		if m.TryAgain(room); room == "" {
			m.since = 0
		}
		clear(m.timedOut)
		a.findMore()
	}
}
