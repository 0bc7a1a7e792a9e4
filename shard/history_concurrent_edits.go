package shard

import (
	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// pendingRead collects the changes to a room's messages while they are being read from the log. The partition's mu
// guards it.
type pendingRead struct {
	room    string
	changed map[uint64]roomlog.Record // current versions of the changed messages, by sequence
}

// logPage is a response that contains records read from the log. Messages may change during the read, and a client
// must never receive old text after the event that announces the change.
type logPage interface {
	update(*pendingRead) // applies the changes made since the read began
	event() comms.Event
}

// beginRead starts tracking changes to a room's messages, until endRead is called or the partition ends. Callers of
// both hold mu.
func (p *partition) beginRead(room string) *pendingRead {
	read := &pendingRead{room, map[uint64]roomlog.Record{}}
	p.pendingReads[read] = true
	return read
}

func (p *partition) endRead(read *pendingRead) { delete(p.pendingReads, read) }

// hasPendingRead reports whether a read of a room's messages is in progress.
func (p *partition) hasPendingRead(room string) bool {
	for read := range p.pendingReads {
		if read.room == room {
			return true
		}
	}
	return false
}

// update applies any tracked change to a record that was read, and reports whether there was one.
func (read *pendingRead) update(r *roomlog.Record) (updated bool) {
	if message, ok := read.changed[r.Seq]; ok {
		*r = message
		return true
	}
	seq, _ := room.ChangedMessage(r)
	message, ok := read.changed[seq]
	if ok {
		*r = room.WithText(r, &message)
	}
	return ok
}

// replyWithLogPage calls read and queues the resulting page as the response. It calls ready just before queuing. It fails
// if the room was closed or the user lost access during the read. Its errors can be sent to the client.
func (req request) replyWithLogPage(p *partition, name string, read func() (logPage, error), ready func()) error {
	p.mu.Lock()
	since := p.beginRead(name)
	p.mu.Unlock()
	page, err := read()
	answer := borrowBuffer()
	defer buffers.Put(answer)
	if err == nil {
		*answer = appendReply(*answer, page.event(), req.tag)
		defer req.session.awaitPageTurn()()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endRead(since)
	switch r := p.rooms[name]; {
	case err != nil:
	case r != nil:
		err = r.Facts().Allowed(&req.actor.Person, room.ActHistory)
	case p.ended: // The partition has moved, and this shard cannot see edits made by the new owner.
		err = storageError(roomlog.ErrFenced, name)
	}
	if err != nil {
		return err
	}
	if len(since.changed) > 0 {
		page.update(since)
		*answer = appendReply((*answer)[:0], page.event(), req.tag)
	}
	ready()
	req.session.out.Queue(*answer)
	return nil
}

// awaitPageTurn lets one history or search response at a time be queued for a router, and only once the router has
// read most of its pending output. Otherwise the pages of many relayed clients could overflow the connection's output
// buffer. The caller must call the returned function once the page is queued. For other sessions it does nothing.
func (s *session) awaitPageTurn() (queued func()) {
	if s.role != comms.AsRouter {
		return func() {}
	}
	s.pageTurn.Lock()
	s.out.Wait(s.ctx) //nolint:errcheck // on failure the connection is closing
	return s.pageTurn.Unlock
}

// updatePendingReads passes the new versions of a room's messages to the reads in progress.
func (p *partition) updatePendingReads(room string, messages []roomlog.Record) {
	for read := range p.pendingReads {
		if read.room != room {
			continue
		}
		for _, m := range messages {
			read.changed[m.Seq] = m
		}
	}
}
