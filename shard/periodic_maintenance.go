package shard

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
)

// hasOpenRooms reports whether any room of the partition is in memory.
func (p *partition) hasOpenRooms() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.rooms) > 0
}

const (
	// maintainInterval is the time between maintenance rounds, and therefore the minimum time between a room's
	// presence updates.
	maintainInterval = 250 * time.Millisecond
	// idleInterval is the time between maintenance rounds while no room is open.
	idleInterval = time.Second
	// quietInterval is the time between maintenance rounds for a partition that has been inactive for quietAfter. At
	// the normal interval, maintaining the rooms of thousands of idle users would cost more than serving the active
	// users.
	quietInterval = 2 * time.Second
	quietAfter    = moveGrace + time.Second // must exceed the time for which disconnected users still count as present
	// trimInterval is how often rooms release memory. An inactive room keeps its event buffer, up to a megabyte, and
	// its recent messages for at most twice this time.
	trimInterval = 30 * time.Second
	// closeAfter is how long an empty room stays open after its last use.
	closeAfter = time.Minute
)

// maintainLoop maintains all open partitions until ctx ends.
func (s *Server) maintainLoop(ctx context.Context) {
	tick := time.NewTicker(maintainInterval)
	defer tick.Stop()
	var namesSeen accounts.State
	signOnStages := accounts.SignOnStages{}
	keysSeen, staleSessions := s.opts.Keys.Version(), false
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if now := s.opts.Accounts.State(); now != namesSeen {
			users := s.opts.Accounts.ConcernedSince(namesSeen)
			namesSeen = now
			s.closeUnauthorizedSessions(users)
			s.notifyAccountChanges(users)
			for _, user := range s.opts.Accounts.AdvanceSignOnStages(signOnStages) {
				s.wg.Go(func() { s.remindOfSignOn(user) })
			}
		}
		if now := s.opts.Keys.Version(); now != keysSeen {
			keysSeen, staleSessions = now, true
		}
		staleSessions = staleSessions && s.closeStaleSecretSessions()
		s.opts.Health.Set(probePush, s.notifier.Faults(time.Now())...)
		s.opts.Health.Set(probeEmail, s.mailer.Faults(time.Now())...)
		next := idleInterval
		for _, p := range s.open.allPartitions() {
			for _, ring := range p.maintain(time.Now()) {
				ring.Wake()
			}
			if p.hasOpenRooms() {
				next = maintainInterval
			}
		}
		tick.Reset(ctxtime.UntilTick(next))
	}
}

// maintain runs a partition's periodic work: it publishes presence updates, releases memory, and closes unused rooms.
// It returns the event buffers that have new events.
func (p *partition) maintain(now time.Time) (rings []*fanout.Ring) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := &p.commits; c.reader != nil && now.Sub(c.reader.idle.lastCommandAt()) > replaceReaderAfter {
		c.reader.replaceReader()
	}
	if !p.isMaintenanceDue(now) {
		return nil
	}
	p.maintainedAt = now
	p.releaseThrottled(now, false)
	isConfirmed := p.server.manager.Fresh(p.id, p.epoch)
	// On slow storage, heartbeats may never be punctual. These steps must still run, and the log fences their writes.
	if isConfirmed || p.server.background.isChatSlow() {
		p.eraseIfDue(now)
		p.expireIfDue(now)
	}
	if !isConfirmed {
		// The shard's ownership is not confirmed, so another shard may own the partition. Users who seem to have left
		// may be connected there, and must not be announced as gone.
		return nil
	}
	p.disconnected.expire(now)
	p.expirePrefetched(now)
	trim := now.After(p.trimAt)
	if trim {
		p.trimAt = now.Add(trimInterval)
	}
	limits := p.server.limits()
	for name, r := range p.rooms {
		if trim {
			r.ring.ReleaseIfIdle()
			r.Trim(now)
			if r.audience.Invited && r.announceAudience() {
				rings = append(rings, r.ring)
			}
			if r.meter.isStale(clocks.Monotonic(now)) {
				r.meter = nil
			}
		}
		if news := r.Tick(now, len(r.subscribers), limits); news != nil {
			r.ring.Notice(comms.AppendEvent(nil, p.server.markRegisteredUsers(news)))
			if _, clientsChanged := news.(comms.FactTold); clientsChanged {
				p.repeatPushFailure(r)
			}
			rings = append(rings, r.ring)
		} else if !p.mustStayOpen(r) && now.Sub(r.usedAt) > closeAfter {
			delete(p.rooms, name)
			delete(p.index.heads, name)
		}
	}
	return rings
}

// isMaintenanceDue reports whether the partition's rooms are to be maintained now.
func (p *partition) isMaintenanceDue(now time.Time) bool {
	return now.Sub(p.usedAt) < quietAfter || now.Sub(p.maintainedAt) >= quietInterval
}

// releaseThrottled queues the messages that the rate limit has delayed for long enough, or all delayed messages if all is
// true. The caller holds mu.
func (p *partition) releaseThrottled(now time.Time, all bool) {
	for _, r := range p.rooms {
		r.ReleaseThrottled(&p.effects, now, all, func(person *room.Person) error { return actorOf(person).checkLogin() })
		p.expireSanctions(r, now)
		p.applyEffects(r)
		p.scheduleRoom(r)
	}
	p.ensureCommitter()
}

// mustStayOpen reports whether a room must stay open regardless of when it last received a command.
func (p *partition) mustStayOpen(r *openRoom) bool {
	return len(r.subscribers) > 0 || !r.IsIdle() || p.hasPendingRead(r.Name())
}

// expirePrefetched drops the prefetched state of rooms that are unlikely to be opened soon.
func (p *partition) expirePrefetched(now time.Time) {
	if now.Sub(p.prefetched.since) > p.server.timing.prefetchTTL {
		clear(p.prefetched.heads)
	}
	for name := range p.prefetched.tails {
		if p.disconnected.until[name] == nil { // None of the room's users is expected to reconnect.
			delete(p.prefetched.tails, name)
		}
	}
}
