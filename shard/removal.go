package shard

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Rooms may keep what is said for a time alone: see comms.FactKeeps. The owner of a partition looks through its rooms
// now and then, and has the log remove what is older.

const (
	removalLooks = 10              // looks at a room within the time for which it keeps what is said
	removalFirst = 3 * time.Second // after a partition is opened, since its first commands are urgent
	removalEvery = time.Hour       // between two looks at most
)

// removal says when the partition's rooms are looked through next. The partition's mu guards it.
type removal struct {
	next     time.Time
	underway bool
}

// removeIfDue looks through the partition's rooms if it is time. The caller holds mu.
func (p *partition) removeIfDue(now time.Time) {
	s := p.server
	if p.removal.underway || now.Before(p.removal.next) {
		return
	}
	select {
	case s.eraseSlot <- struct{}{}:
	default:
		return // another partition has its turn
	}
	p.removal = removal{next: now.Add(removalEvery), underway: true}
	epoch := p.epoch
	s.wg.Go(func() {
		pause, err := p.removeOld(s.ctx, epoch)
		<-s.eraseSlot
		if err != nil && !errors.Is(err, roomlog.ErrFenced) && !errors.Is(err, errEnded) && s.ctx.Err() == nil {
			s.logger.Warn("old messages cannot be removed; trying again later", "partition", p.id, "err", err)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.removal.underway = false
		if next := time.Now().Add(pause); next.Before(p.removal.next) { // unless a room wants it at once
			p.removal.next = next
		}
	})
}

// removeOld removes what the partition's rooms do not keep any longer, and returns the time until the next look. It goes on
// after a room has failed: in a full store, the next room may free the space that this one needs.
func (p *partition) removeOld(ctx context.Context, epoch uint64) (pause time.Duration, failed error) {
	pause = removalEvery
	for info, err := range roomlog.EachRoom(ctx, p.server.opts.Log, p.id, "") {
		keeps := p.server.keeps(info)
		if err == nil && keeps > 0 {
			pause = min(pause, keeps/removalLooks)
			err = p.removeOlder(ctx, epoch, info, keeps)
		}
		if errors.Is(err, roomlog.ErrFenced) || errors.Is(err, roomlog.ErrNoAnswer) || errors.Is(err, errEnded) || ctx.Err() != nil {
			return pause, err
		}
		failed = cmp.Or(failed, err)
	}
	return pause, failed
}

// keeps returns for how long a room keeps what is said; 0: for ever.
func (s *Server) keeps(info roomlog.RoomInfo) time.Duration {
	facts := room.StoredFacts(info.Name, info)
	if facts.Closed() { // its text is gone already
		return 0
	}
	return facts.Keeps(s.roomLimits())
}

// hasRemovals reports whether a room of a partition keeps what is said for a time alone.
func (s *Server) hasRemovals(ctx context.Context, partition int) (bool, error) {
	for info, err := range roomlog.EachRoom(ctx, s.opts.Log, partition, "") {
		if err != nil || s.keeps(info) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// expiry finds the expired records of one room.
type expiry struct {
	from        uint64 // sequence of the oldest stored record
	before      int64  // records dated before this time have expired, in Unix milliseconds
	description string
	topic       roomlog.Record // the newest record seen that has set the description
}

// isOld reports whether a record has expired by its own date, and notes it if it has set the room's description.
func (e *expiry) isOld(r *roomlog.Record) bool {
	if r.Kind == roomlog.KindTopic && r.User != comms.NoticeUser && r.Content == e.description {
		e.topic = *r
	}
	return r.Time < e.before
}

// authorNote returns the record that keeps the author of the room's description if a cut before first removes its record.
func (e *expiry) authorNote(first uint64) []roomlog.Record {
	if e.topic.Content == "" || e.topic.Seq >= first {
		return nil
	}
	return []roomlog.Record{roomlog.TopicAuthorNote(&e.topic)}
}

// beginExpiry returns nil if nothing in a room can have expired, or if the clock cannot be trusted. The caller holds the
// value of eraseSlot.
func (s *Server) beginExpiry(ctx context.Context, partition int, info roomlog.RoomInfo, keeps time.Duration) (*expiry, error) {
	now := time.Now()
	if s.clock.began.IsZero() { // the clock may have been set before any room removed messages
		s.clock.note(s.began.Round(0), 0)
	}
	if s.clock.note(now.Round(0), now.Sub(s.began)); !s.clock.isSettled(keeps) {
		return nil, nil
	}
	oldest, err := s.opts.Log.Read(ctx, partition, info.Name, max(info.First, 1), 2, 1<<20)
	if err != nil || len(oldest) == 0 {
		return nil, err
	}
	e := &expiry{from: oldest[0].Seq, before: now.Add(-keeps).UnixMilli(), description: info.Description}
	isReclaimed := e.from > max(info.First, 1)                                                // the cut is still to be stored
	mayExpire := len(oldest) > 1 && (e.isOld(&oldest[0]) || oldest[0].Time > now.UnixMilli()) // the newest record stays
	if !isReclaimed && !mayExpire {
		return nil, nil
	}
	if lately, err := s.hasTalkedLately(ctx); err != nil || !lately {
		return nil, err
	}
	return e, nil
}

// removeOlder removes the records of a room that are older than the time for which it keeps them.
func (p *partition) removeOlder(ctx context.Context, epoch uint64, info roomlog.RoomInfo, keeps time.Duration) error {
	e, err := p.server.beginExpiry(ctx, p.id, info, keeps)
	if e == nil {
		return err
	}
	r, err := p.openRoom(ctx, info.Name)
	if err != nil {
		return err
	}
	read := p.beginRead(info.Name) // which keeps the room open: nobody is to read it anew with its former beginning
	head := r.Head().Seq
	p.mu.Unlock()
	first, err := p.findFirst(ctx, info.Name, e.from, head, e.isOld)
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.endRead(read)
	if err != nil || first <= max(info.First, 1) || r.keeps() != keeps { // somebody has changed that since info was read: the next look heeds it
		return err
	}
	r.RemoveBefore(first) // before the log does: whoever does not find a record looks at this
	p.mu.Unlock()
	err = p.cut(ctx, epoch, info.Name, first, e.authorNote(first))
	p.mu.Lock()
	r.forgetText(time.Now())
	return err
}

// cut has the log remove a room's records before first, and store note unless that is empty. A full log accepts the note
// only after the cut.
func (p *partition) cut(ctx context.Context, epoch uint64, room string, first uint64, note []roomlog.Record) error {
	log := p.server.opts.Log
	isNoted := len(note) == 0 || roomlog.AllowCuts(ctx, log, room) == nil && log.Append(ctx, p.id, epoch, note) == nil
	if err := log.Cut(ctx, p.id, epoch, room, first); err != nil || isNoted {
		return err
	}
	return log.Append(ctx, p.id, epoch, note)
}

// findFirst is firstKept for a room of the partition.
func (p *partition) findFirst(ctx context.Context, room string, from, newest uint64, isOld func(*roomlog.Record) bool) (uint64, error) {
	return firstKept(roomlog.EachRecord(ctx, p.server.opts.Log, p.id, room, from), from, newest, isOld)
}

// firstKept returns the first record of a room that stays, from a sequence up to the newest. It reads all records before that
// one, because a clock that was behind makes records look older than their predecessors. A record dated in the future has no
// known age: it expires with the next record that does.
func firstKept(records iter.Seq2[*roomlog.Record, error], from, newest uint64, isOld func(*roomlog.Record) bool) (uint64, error) {
	for record, err := range records {
		switch {
		case err != nil || record.Seq > newest:
			return min(from, newest), err
		case isOld(record):
			from = record.Seq + 1
		case record.Time <= time.Now().UnixMilli():
			return min(from, newest), nil
		}
	}
	return min(from, newest), nil
}

// reclaim frees the space of a partition's expired records if the log is too full for the partition to be acquired, and
// then acquires it. It returns failed, the error of the last attempt, if the log is not full.
func (s *Server) reclaim(ctx context.Context, id int, failed error) error {
	log := s.opts.Log
	reclaimer, can := log.(roomlog.Reclaimer)
	if !can || !reclaimer.IsFull(id) {
		return failed
	}
	select {
	case s.eraseSlot <- struct{}{}:
		defer func() { <-s.eraseSlot }()
	case <-ctx.Done():
		return ctx.Err()
	}
	var notes []roomlog.Record
	for info, err := range roomlog.EachRoom(ctx, log, id, "") {
		var e *expiry
		if keeps := s.keeps(info); err == nil && keeps > 0 {
			e, err = s.beginExpiry(ctx, id, info, keeps)
		}
		if e != nil {
			var head roomlog.Position
			var first uint64
			if head, _, err = log.Head(ctx, id, info.Name); err == nil {
				first, err = firstKept(roomlog.EachRecord(ctx, log, id, info.Name, e.from), e.from, head.Seq, e.isOld)
			}
			if err == nil {
				notes, err = append(notes, e.authorNote(first)...), reclaimer.Reclaim(ctx, id, info.Name, first)
			}
		}
		if err != nil {
			return err
		}
	}
	p, err := s.holdPartition(ctx, id)
	if err != nil || len(notes) == 0 {
		return err
	}
	p.mu.Lock()
	epoch := p.epoch
	p.mu.Unlock()
	return log.Append(ctx, id, epoch, notes)
}

// hasTalkedLately reports whether any room ends with what somebody has said or done in the last days. If not, the clock may
// be wrong by years: then all bans with an end are over, too, and rooms say so by themselves. The caller holds the value of eraseSlot.
func (s *Server) hasTalkedLately(ctx context.Context) (bool, error) {
	if s.clock.hasTalk() { // as nearly always
		return true, nil
	}
	for id := range membership.Partitions {
		for info, err := range roomlog.EachRoom(ctx, s.opts.Log, id, "") {
			if err != nil {
				return false, err
			}
			newest, err := s.opts.Log.ReadBack(ctx, id, info.Name, comms.MaxSeq, 1, 1)
			if err != nil {
				return false, err
			}
			if len(newest) > 0 && newest[0].User != comms.NoticeUser && s.clock.noteTalk(time.UnixMilli(newest[0].Time)) {
				return true, nil
			}
		}
	}
	return false, nil
}
