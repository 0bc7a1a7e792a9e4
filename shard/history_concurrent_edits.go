package shard

import (
	"cmp"
	"slices"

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
	update(room int, since *pendingRead) // applies the changes made in one of its rooms since the read began
	omit(room int)                       // removes a room other than the first
	event() comms.Event
}

// roomRef names a room and its partition.
type roomRef struct {
	p    *partition
	name string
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

// replyWithLogPage calls read and queues the resulting page as the response. It calls ready just before queuing. If a
// room was closed or the user lost access during the read, it fails for the first room, and omits any other. Its errors
// can be sent to the client.
func (req request) replyWithLogPage(rooms []roomRef, read func() (logPage, error), ready func()) error {
	reads := make([]*pendingRead, len(rooms))
	for i, r := range rooms {
		r.p.mu.Lock()
		reads[i] = r.p.beginRead(r.name)
		r.p.mu.Unlock()
	}
	page, err := read()
	answer := borrowBuffer()
	defer buffers.Put(answer)
	if err == nil {
		*answer = appendReply(*answer, page.event(), req.tag)
		defer req.session.awaitPageTurn()()
	}
	defer lockPartitions(rooms)()
	for i, r := range rooms {
		r.p.endRead(reads[i])
	}
	if err != nil {
		return err
	}
	isOutdated := false
	for i, r := range rooms {
		switch err := r.checkStillReadable(req.actor); {
		case err != nil && i == 0:
			return err
		case err != nil:
			page.omit(i)
			isOutdated = true
		case len(reads[i].changed) > 0:
			page.update(i, reads[i])
			isOutdated = true
		}
	}
	if isOutdated {
		*answer = appendReply((*answer)[:0], page.event(), req.tag)
	}
	ready()
	req.session.out.Queue(*answer)
	return nil
}

// lockPartitions locks the partitions of rooms. Nothing else holds the locks of two partitions, and the fixed order
// keeps its callers from deadlocking each other.
func lockPartitions(rooms []roomRef) (unlock func()) {
	partitions := make([]*partition, len(rooms))
	for i, r := range rooms {
		partitions[i] = r.p
	}
	slices.SortFunc(partitions, func(a, b *partition) int { return cmp.Compare(a.serial, b.serial) })
	partitions = slices.Compact(partitions)
	for _, p := range partitions {
		p.mu.Lock()
	}
	return func() {
		for _, p := range partitions {
			p.mu.Unlock()
		}
	}
}

// checkStillReadable reports whether the actor may get records that were read from the room. The caller holds the
// partition's mu.
func (ref roomRef) checkStillReadable(a *actor) error {
	if r := ref.p.rooms[ref.name]; r != nil {
		return r.Facts().Allowed(&a.Person, room.ActHistory)
	}
	if ref.p.ended { // The partition has moved, and this shard cannot see edits made by the new owner.
		return storageError(roomlog.ErrFenced, ref.name)
	}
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

// updateReaders passes the new versions of a room's messages to the reads in progress, and drops the old ones from the
// search index.
func (p *partition) updateReaders(room string, messages []roomlog.Record) {
	for _, m := range messages {
		p.index.DropRecord(room, m.Seq)
	}
	for read := range p.pendingReads {
		if read.room != room {
			continue
		}
		for _, m := range messages {
			read.changed[m.Seq] = m
		}
	}
}
