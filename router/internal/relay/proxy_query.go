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
func (v *Proxy) forwardPage(room, tag string, query func(context.Context) (comms.Event, error)) {
	v.startQuery(func(ctx context.Context) {
		r := v.relay
		var editBefore *edit // the last edit before the query; used only by Relay.Run
		delivered := make(chan bool, 1)
		for done := false; !done; {
			r.Do(func() { editBefore = r.lastEdit(room) })
			answer := runQuery(ctx, room, comms.CodeNotReady, query)
			line := comms.AppendAnswer(nil, answer, tag)
			r.Do(func() {
				last := r.lastEdit(room)
				inOrder := last == editBefore
				if found, isSearch := answer.(comms.SearchPage); isSearch && !inOrder {
					var changed []uint64
					changed, inOrder = editBefore.seqsEditedUntil(last)
					found.Records = slices.DeleteFunc(found.Records, func(rec comms.Record) bool { return slices.Contains(changed, rec.Seq) })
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
