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

// A room may have a retention period; see comms.FactKeeps. The partition's owner scans its rooms periodically and
// removes older records from the log.

const (
	retentionScans      = 10              // how many times a room is scanned per retention period
	retentionFirstDelay = 3 * time.Second // delay of the first scan, so that the commands waiting for a newly opened partition go first
	retentionRetryDelay = time.Minute     // longest time until the next scan, if storage was too slow for this one
	retentionInterval   = time.Hour       // longest time between scans
)

// retentionSchedule schedules a partition's retention scans. The partition's mu guards it.
type retentionSchedule struct {
	next    time.Time
	running bool
}

// expireIfDue starts a retention scan of the partition if one is due. The caller holds mu.
func (p *partition) expireIfDue(now time.Time) {
	s := p.server
	if p.retention.running || now.Before(p.retention.next) {
		return
	}
	select {
	case s.eraseSlot <- struct{}{}:
	default:
		return // Another partition is being erased or scanned for expired records.
	}
	p.retention = retentionSchedule{next: now.Add(retentionInterval), running: true}
	epoch := p.epoch
	s.wg.Go(func() {
		s.background.yield(s.ctx)
		pause, err := p.expireRooms(s.ctx, epoch)
		<-s.eraseSlot
		if err != nil && !errors.Is(err, roomlog.ErrFenced) && !errors.Is(err, errPartitionEnded) && s.ctx.Err() == nil {
			s.logger.Warn("cannot remove expired messages; retrying later", "partition", p.id, "err", err)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.retention.running = false
		if errors.Is(err, roomlog.ErrNoAnswer) {
			pause = min(pause, retentionRetryDelay)
		}
		// Do not postpone p.retention.next: a change of a retention period during this scan resets it to request
		// another scan.
		if next := time.Now().Add(pause); next.Before(p.retention.next) {
			p.retention.next = next
		}
	})
}

// expireRooms removes the expired records of the partition's rooms, and returns the time until the next scan. It
// continues after a room fails: in a full store, the next room may free the space that this one needs.
func (p *partition) expireRooms(ctx context.Context, epoch uint64) (pause time.Duration, firstErr error) {
	pause = retentionInterval
	for info, err := range roomlog.EachRoom(ctx, p.server.opts.Log, p.id, "") {
		if err == nil && hasInputHistory(info) {
			err = p.clearInputHistory(ctx, info.Name)
		}
		period := p.server.retentionPeriod(info)
		if err == nil && period > 0 {
			pause = min(pause, period/retentionScans)
			p.server.background.yield(ctx)
			err = p.expireRoom(ctx, epoch, info, period)
		} else if err == nil {
			err = p.trimIfDue(ctx, epoch, info)
		}
		if errors.Is(err, roomlog.ErrFenced) || errors.Is(err, roomlog.ErrNoAnswer) || errors.Is(err, errPartitionEnded) || ctx.Err() != nil {
			return pause, err
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return pause, firstErr
}

// retentionPeriod returns a room's retention period, or 0 if it keeps messages forever.
func (s *Server) retentionPeriod(info roomlog.RoomInfo) time.Duration {
	facts := room.StoredFacts(info.Name, info)
	if facts.Closed() { // A closed room's text is already deleted.
		return 0
	}
	return facts.Retention(s.limits())
}

// hasRetention reports whether any room of a partition has a retention period or an input history, or is due to be trimmed.
func (s *Server) hasRetention(ctx context.Context, partition int) (bool, error) {
	for info, err := range roomlog.EachRoom(ctx, s.opts.Log, partition, "") {
		if err != nil || s.retentionPeriod(info) > 0 || hasInputHistory(info) {
			return err == nil, err
		}
		if isDue, err := s.isTrimDue(ctx, partition, info); err != nil || isDue {
			return isDue, err
		}
	}
	return false, nil
}

// expiryScan finds the expired records of one room.
type expiryScan struct {
	oldestSeq    uint64 // sequence of the oldest stored record
	cutoffMillis int64  // records dated before this time have expired, in Unix milliseconds
	currentTopic string
	topic        roomlog.Record // the newest record scanned so far that set the room's current topic
}

// isOld reports whether a record has expired by its own date. It also remembers the record if it set the room's
// current topic.
func (e *expiryScan) isOld(r *roomlog.Record) bool {
	if r.Kind == roomlog.KindTopic && r.User != comms.NoticeUser && r.Content == e.currentTopic {
		e.topic = *r
	}
	return r.Time < e.cutoffMillis
}

// topicAuthorNote returns a record to append that preserves who set the room's topic, if the original topic record
// comes before the sequence first and is therefore about to be removed. Otherwise it returns nil.
func (e *expiryScan) topicAuthorNote(first uint64) []roomlog.Record {
	if e.topic.Content == "" || e.topic.Seq >= first {
		return nil
	}
	return []roomlog.Record{roomlog.TopicAuthorNote(&e.topic)}
}

// observeClock passes a reading to the clock guard. The caller holds eraseSlot.
func (s *Server) observeClock(now time.Time) {
	// Use the Server's start time as the first reading, so that clock jumps before the first scan are detected too.
	if s.clock.began.IsZero() {
		s.clock.observe(s.began.Round(0), 0)
	}
	s.clock.observe(now.Round(0), now.Sub(s.began))
}

// beginExpiry prepares the scan of one room. It returns nil if nothing in the room can have expired, or if the clock
// or the period cannot be trusted. The caller holds eraseSlot.
func (s *Server) beginExpiry(ctx context.Context, partition int, info roomlog.RoomInfo, period time.Duration) (*expiryScan, error) {
	now := time.Now()
	s.observeClock(now)
	facts := room.StoredFacts(info.Name, info)
	isHeld := s.settings.Load().holdsRetention(now) && !facts.HasOwnRetention()
	if isHeld || !s.clock.isSettled(period) {
		return nil, nil
	}
	oldest, err := s.opts.Log.Read(ctx, partition, info.Name, max(info.First, 1), 2, 1<<20)
	if err != nil || len(oldest) == 0 {
		return nil, err
	}
	e := &expiryScan{oldestSeq: oldest[0].Seq, cutoffMillis: now.Add(-period).UnixMilli(), currentTopic: info.Description}
	// reclaimExpiredSpace frees old records without storing the room's new first sequence, which is left to this scan.
	isReclaimed := e.oldestSeq > max(info.First, 1)
	// A room's only record stays, unless it is a message. If the oldest is dated in the future, the records after it decide.
	isRemovable := len(oldest) > 1 || oldest[0].IsMessage()
	mayExpire := isRemovable && (e.isOld(&oldest[0]) || oldest[0].Time > now.UnixMilli())
	if !isReclaimed && !mayExpire {
		return nil, nil
	}
	if lately, err := s.hasRecentActivity(ctx); err != nil || !lately {
		return nil, err
	}
	return e, nil
}

// expireRoom removes the records of one room that are older than its retention period.
func (p *partition) expireRoom(ctx context.Context, epoch uint64, info roomlog.RoomInfo, period time.Duration) error {
	e, err := p.server.beginExpiry(ctx, p.id, info, period)
	if e == nil {
		return err
	}
	r, err := p.openRoom(ctx, info.Name)
	if err != nil {
		return err
	}
	// A pending read keeps the room open, so that it is not closed and then reloaded with its old first sequence.
	read := p.beginRead(info.Name)
	head := r.Head().Seq
	p.mu.Unlock()
	first, err := p.findFirstRetained(ctx, info.Name, e.oldestSeq, head, e.isOld)
	p.mu.Lock()
	isDue := err == nil && r.retentionPeriod() == period // If the period has changed, the next scan applies it.
	if isDue && first > max(info.First, 1) {
		err = p.cutRoom(ctx, epoch, r, first, e.topicAuthorNote(first))
	}
	p.endRead(read)
	p.mu.Unlock()
	if err != nil || !isDue || first < head {
		return err
	}
	return p.expireNewest(ctx, info.Name, head, e.isOld)
}

// expireNewest deletes a room's newest record, with its file, if that is an expired message. The log cannot remove that
// record, from which numbering continues. The record of the deletion then holds the room's position, and has no text.
func (p *partition) expireNewest(ctx context.Context, name string, head uint64, isOld func(*roomlog.Record) bool) error {
	message, err := p.readRecord(ctx, name, head)
	if err != nil || message == nil || !message.IsMessage() || !isOld(message) {
		return err
	}
	isStored, err := p.storeInRoom(ctx, name, func(r *openRoom, outcome chan<- room.Outcome) {
		r.DeleteNewest(*message, outcome)
	})
	if isStored {
		p.server.deleteFiles([]roomlog.Record{*message})
	}
	return err
}

// cutRoom is removeRecordsBefore for an open room. The caller holds mu, which cutRoom releases while it waits for storage.
func (p *partition) cutRoom(ctx context.Context, epoch uint64, r *openRoom, first uint64, note []roomlog.Record) error {
	// Update the room before deleting from the log. Code that finds a record missing from the log compares its sequence
	// with the room's first sequence to tell whether it has expired.
	r.RemoveBefore(first)
	p.mu.Unlock()
	err := p.removeRecordsBefore(ctx, epoch, r.Name(), first, note)
	p.mu.Lock()
	r.discardDeletedText(time.Now(), 0)
	return err
}

// removeRecordsBefore removes a room's records before the sequence first. It also appends note, the result of
// topicAuthorNote, unless that is empty. The note is stored before the removal if possible, and afterwards if the log
// is too full.
func (p *partition) removeRecordsBefore(ctx context.Context, epoch uint64, room string, first uint64, note []roomlog.Record) error {
	log := p.server.opts.Log
	defer p.index.DropBefore(room, first)
	isNoted := len(note) == 0 || log.Append(ctx, p.id, epoch, note) == nil
	if err := log.Cut(ctx, p.id, epoch, room, first); err != nil || isNoted {
		return err
	}
	return log.Append(ctx, p.id, epoch, note)
}

// findFirstRetained reads a room's records, and returns the first sequence between from and newest that retention keeps.
func (p *partition) findFirstRetained(ctx context.Context, room string, from, newest uint64, isOld func(*roomlog.Record) bool) (uint64, error) {
	return firstRetained(roomlog.EachRecord(ctx, p.server.opts.Log, p.id, room, from), from, newest, isOld)
}

// firstRetained returns the first sequence between from and newest that retention keeps. It checks the records one by
// one rather than by binary search, because their dates need not be in order: a clock that was behind makes records
// look older than their predecessors. A record dated in the future has no known age, so it is removed only if the
// next record with a plausible date has expired.
func firstRetained(records iter.Seq2[*roomlog.Record, error], from, newest uint64, isOld func(*roomlog.Record) bool) (uint64, error) {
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

// reclaimExpiredSpace frees the space of a partition's expired records if the log is too full for the partition to be
// acquired, and then acquires it. It returns acquireErr, the error of the last attempt, if the log is not full.
func (s *Server) reclaimExpiredSpace(ctx context.Context, id int, acquireErr error) error {
	log := s.opts.Log
	reclaimer, can := log.(roomlog.Reclaimer)
	if !can || !reclaimer.IsFull(id) {
		return acquireErr
	}
	select {
	case s.eraseSlot <- struct{}{}:
		defer func() { <-s.eraseSlot }()
	case <-ctx.Done():
		return ctx.Err()
	}
	var notes []roomlog.Record
	for info, err := range roomlog.EachRoom(ctx, log, id, "") {
		var e *expiryScan
		if period := s.retentionPeriod(info); err == nil && period > 0 {
			e, err = s.beginExpiry(ctx, id, info, period)
		}
		if e != nil {
			var head roomlog.Position
			var first uint64
			if head, _, err = log.Head(ctx, id, info.Name); err == nil {
				first, err = firstRetained(roomlog.EachRecord(ctx, log, id, info.Name, e.oldestSeq), e.oldestSeq, head.Seq, e.isOld)
			}
			if err == nil {
				notes, err = append(notes, e.topicAuthorNote(first)...), reclaimer.Reclaim(ctx, id, info.Name, first)
			}
		}
		if err != nil {
			return err
		}
	}
	p, err := s.acquirePartition(ctx, id)
	if err != nil || len(notes) == 0 {
		return err
	}
	p.mu.Lock()
	epoch := p.epoch
	p.mu.Unlock()
	return log.Append(ctx, id, epoch, notes)
}

// hasRecentActivity reports whether the newest record of any room was written by a user within clockTolerance of the
// wall clock. If not, the clock may be wrong by years. Records written by the server do not count: a wrong clock
// makes timed bans expire, and the server would date the resulting records with that same wrong clock. The caller
// holds eraseSlot.
func (s *Server) hasRecentActivity(ctx context.Context) (bool, error) {
	if s.doubtsClock() { // Recent records may have their dates from the same clock.
		return false, nil
	}
	if s.clock.hasRecentRecord() { // Common case: no need to scan.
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
			if len(newest) > 0 && showsUserActivity(&newest[0]) && s.clock.observeRecord(time.UnixMilli(newest[0].Time)) {
				return true, nil
			}
		}
	}
	return false, nil
}
