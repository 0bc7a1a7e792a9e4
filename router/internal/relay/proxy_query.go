package relay

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
)

const (
	// queryTimeout is how long a command waits for the room's shard. It must stay below 3 s, after which px clients
	// drop the connection that all their rooms share.
	queryTimeout = 1800 * time.Millisecond
	// maxQueries limits how many commands of one proxy wait for shards concurrently. At the limit, no more commands
	// are read.
	maxQueries = 32
)

// forward runs a query in the background and replies with its result, or with timeoutCode if the shard does not
// respond in time.
func (v *Proxy) forward(room, tag, timeoutCode string, query func(context.Context) (comms.Event, error)) {
	v.startQuery(func(ctx context.Context) { v.conn.reply(runQuery(ctx, room, timeoutCode, query), tag) })
}

// forwardPage is like forward, for queries that return records. It ensures that the client never receives a message's
// old text after the edit that replaced it: if an edit was relayed while the query was in flight, the query is
// repeated. A search can be slow, so it is not repeated; the edited messages are removed from its result instead.
// also holds the other rooms of a search.
func (v *Proxy) forwardPage(room string, also comms.SearchCursors, tag string, query func(context.Context) (comms.Event, error)) {
	v.startQuery(func(ctx context.Context) {
		r := v.relay
		others, _ := also.Split()         // Decoding has checked the list.
		editsBefore := map[string]*edit{} // each room's last edit before the query; used only by Relay.Run
		delivered := make(chan bool, 1)
		for done := false; !done; {
			r.Do(func() {
				editsBefore[room] = r.lastEdit(room)
				for _, other := range others {
					editsBefore[other.Room] = r.lastEdit(other.Room)
				}
			})
			answer := runQuery(ctx, room, comms.CodeNotReady, query)
			line := comms.AppendAnswer(nil, answer, tag)
			r.Do(func() {
				inOrder := r.lastEdit(room) == editsBefore[room]
				isEdited := func(page comms.SearchPage) bool { return r.lastEdit(page.Room) != editsBefore[page.Room] }
				found, isSearch := answer.(comms.SearchPage)
				// An edited reply still belongs to its thread, so that query is repeated.
				if isSearch && found.Root == 0 && (!inOrder || slices.ContainsFunc(found.Also, isEdited)) {
					found, inOrder = r.withoutEdited(found, editsBefore)
					line = comms.AppendAnswer(nil, found, tag)
				}
				if inOrder {
					v.conn.write(line)
				}
				delivered <- inOrder
			})
			select {
			case done = <-delivered:
			case <-r.ctx.Done():
				return
			}
		}
	})
}

// withoutEdited removes the messages that were edited after editsBefore from search results. ok is false if those of
// the page's own room are unknown. Another room is omitted in that case. Only Relay.Run calls it.
func (r *Relay) withoutEdited(page comms.SearchPage, editsBefore map[string]*edit) (_ comms.SearchPage, ok bool) {
	others := page.Also
	page.Also = nil
	for _, other := range others {
		if other, ok := r.withoutEdited(other, editsBefore); ok {
			page.Also = append(page.Also, other)
		}
	}
	before, last := editsBefore[page.Room], r.lastEdit(page.Room)
	if before == last {
		return page, true
	}
	changed, ok := before.seqsEditedUntil(last)
	page.Records = slices.DeleteFunc(page.Records, func(rec comms.Record) bool { return slices.Contains(changed, rec.Seq) })
	return page, ok
}

// startQuery runs f in a goroutine, so that the client's next commands can be read while f waits for a shard. The
// context expires after queryTimeout.
func (v *Proxy) startQuery(f func(context.Context)) {
	v.querySlots <- struct{}{}
	v.relay.opts.Go(func() {
		defer func() { <-v.querySlots }()
		ctx, cancel := context.WithTimeout(v.conn.Context(), queryTimeout)
		defer cancel()
		f(ctx)
	})
}

// runQuery returns the result of a query, or an error event. A timeout gets timeoutCode.
func runQuery(ctx context.Context, room, timeoutCode string, query func(context.Context) (comms.Event, error)) comms.Event {
	answer, err := query(ctx)
	switch {
	case ctx.Err() != nil:
		// The query has timed out or was cancelled. Its error is ignored, because it may wrap a rejection from an
		// earlier attempt.
		return errorEvent(nil, timeoutCode, room)
	case err != nil:
		return errorEvent(err, timeoutCode, room)
	}
	return answer
}

// edit is an entry in a room's linked list of message edits and deletions. Only Relay.Run uses it.
type edit struct {
	seqs []uint64 // sequences of the affected messages
	next *edit    // the next edit that was relayed; nil if none yet
}

// seqsEditedUntil returns the sequences of the messages that were edited after the edit c, up to and including the edit
// last. ok is false if last is not reachable from c in the linked list, which means that the relay has left the room in
// between.
func (c *edit) seqsEditedUntil(last *edit) (seqs []uint64, ok bool) {
	for c != nil && c != last {
		if c = c.next; c != nil {
			seqs = append(seqs, c.seqs...)
		}
	}
	return seqs, c != nil
}
