package chat

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// This file keeps the rows of Activity, the followed threads and Later up to date while they are listed.

// fetchedAtOnce is how many of the messages to which rows refer are requested at a time.
const fetchedAtOnce = 8

// referenced holds the messages to which rows refer. Replacing it discards the pending responses.
type referenced struct {
	messages   state.Fetched
	isFetching bool
}

// refresh updates the listed rows. The selection stays on the same row, unless it is on the first.
func (s *Search) refresh() {
	m := s.matches
	if m == nil || !s.isListed() {
		return
	}
	if s.referenced == nil {
		s.referenced = &referenced{messages: state.Fetched{}}
	}
	var missing []state.MessageLink
	s.keepingSelection(func() { missing = s.core.st.Refresh(m.Search, s.referenced.messages) })
	if len(missing) > 0 && !s.referenced.isFetching && s.core.session != nil {
		s.fetch(missing[:min(len(missing), fetchedAtOnce)])
	}
}

// keepingSelection runs a change of the results.
func (s *Search) keepingSelection(change func()) {
	var chosen state.Match
	if s.selected > 0 {
		chosen = s.matches.Found[s.selected]
	}
	change()
	if i := s.matches.Index(chosen); i >= 0 {
		s.selected = i
	}
	s.selected = max(0, min(s.selected, len(s.matches.Found)-1))
}

func (s *Search) fetch(refs []state.MessageLink) {
	into, session, asked := s.referenced, s.core.session, *s.core.st
	into.isFetching = true
	s.core.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		records := make([]comms.Record, len(refs))
		var requests sync.WaitGroup
		for i, ref := range refs {
			requests.Go(func() {
				defer contain.Guard(ctx)
				records[i] = fetchReferenced(ctx, session, ref)
			})
		}
		requests.Wait()
		return func() {
			into.isFetching = false
			for i, ref := range refs {
				into.messages[ref] = s.core.st.UpToDate(asked, ref.Room, records[i:i+1])[0]
			}
			s.refresh()
		}
	})
}

// refetch makes the next refresh fetch some messages again.
func (s *Search) refetch(isOutdated func(state.MessageLink) bool) {
	if s.referenced != nil {
		maps.DeleteFunc(s.referenced.messages, func(ref state.MessageLink, _ comms.Record) bool { return isOutdated(ref) })
	}
}

// fetchReferenced returns an entry for state.Fetched.
func fetchReferenced(ctx context.Context, s *client.Session, ref state.MessageLink) comms.Record {
	if !comms.IsPrivate(ref.Room) && s.Server().External {
		return comms.Record{}
	}
	rec, err := query.Record(ctx, s, ref.Room, ref.Seq)
	if !query.IsAnswered(err) {
		return state.Placeholder(ref.Seq, "(not loaded: the server did not respond)")
	}
	return rec
}

// applyRecord updates the results after a record has arrived.
func (s *Search) applyRecord(e client.Message) {
	m := s.matches
	if m == nil {
		return
	}
	m.Change(e.Room, e.Record)
	fact, _ := e.Fields.Fact()
	if changed, is := fact.Messages(); is {
		s.refetch(func(ref state.MessageLink) bool { return ref.Room == e.Room && slices.Contains(changed, ref.Seq) })
	}
	_, _, isReply := e.Answer()
	switch {
	case m.scope != Threads || !s.isListed():
		s.refresh()
	case strings.HasPrefix(fact.Key, comms.FactFollow):
		s.startSearch(Threads)
		s.findMore()
	case isReply || e.Fields.DeletedReplies() != nil:
		m.outdated = m.outdated.With(e.Room)
		s.findMore()
	}
}

// Mark returns the current state of a result. clock is the layout of a time of day.
func (s *Search) Mark(m state.Match, clock string) state.Mark {
	return s.core.st.MarkOf(m, s.core.DueFormat(clock))
}

// Done marks the highlighted row as done and selects the next one, or undoes that.
func (s *Search) Done() {
	i := s.highlighted()
	if i < 0 {
		return
	}
	switch m := s.matches.Found[i]; {
	case s.Mark(m, "").IsDone:
		s.Undo(m.Room, m.Seq)
	case s.Mark(m, "").IsLater:
		s.core.MarkDone(m.Room, m.Seq)
		s.selected = i
		s.Move(1)
	}
}

// Undo puts a listed message that was marked as done back into Later.
func (s *Search) Undo(room string, seq uint64) {
	for _, m := range s.Results().Found {
		if m.Room == room && m.Seq == seq && s.Mark(m, "").IsDone {
			entry := m.Restored()
			s.core.storeLater(comms.Fact{Key: entry.Key(), Value: entry.Value()}, "kept for later")
		}
	}
}
