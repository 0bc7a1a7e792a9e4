package shard

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/phone"
	"positivity-exchange/shard/roomlog"
)

// A push notification involves two shards. The shard of the message's room finds the recipients, and sends a
// comms.Call to the shard of each recipient's personal room. That shard learns from the user's clients whether the
// user is active, and posts the notification. See package phone.

const (
	// recheckTimeout bounds the storage reads before a push notification is posted.
	recheckWithin = 10 * time.Second
	// recheckRetryDelay is how long a push notification waits after those reads have failed.
	recheckAgainAfter = 10 * time.Second
	// probePush names delivery failures of push notifications on the shard's health.Board.
	probePush = "push"
)

// notifyRecipients sends a stored message to the shards of the users who should get a push notification for it.
// Usually there are none. The caller holds mu.
func (p *partition) callPeople(r *openRoom, rec *roomlog.Record) {
	s, text := p.server, rec.Content
	if !s.opts.Names.HasPhones() || rec.Kind != roomlog.KindMessage && rec.Kind != roomlog.KindAnswer {
		return
	}
	if rec.Kind == roomlog.KindAnswer {
		text, _, _ = comms.SplitContent(text)
	}
	people := comms.RoomPeople(r.Name())
	if people == nil {
		people = s.opts.Names.Called(text)
	}
	for _, user := range people {
		if user == rec.User || s.opts.Names.Phone(user).URL == "" || !mayBeNotified(r.Facts(), user) {
			continue
		}
		call := comms.Call{User: user, Room: r.Name(), Seq: rec.Seq, By: rec.User, Time: rec.Time, Joins: r.IsPresent(user)}
		s.wg.Go(func() {
			if call.Text = phone.Beginning(text); isFor(user, call.Room, text) {
				s.call(call)
			}
		})
	}
}

// sendCall sends a push request to the shard of the user's personal room. A request that cannot be delivered is
// dropped.
func (s *Server) call(call comms.Call) {
	if s.opts.Call == nil {
		return
	}
	if err := s.opts.Call(s.ctx, call); err != nil {
		s.logger.Debug("a phone does not hear of a message", "user", call.User, "err", err)
	}
}

// handleCall records a push request, or the result of a push notification, for a user whose personal room this shard
// serves.
func (q request) takeCall(c comms.Call) {
	s, own := q.session.server, comms.PersonalRoom(c.User)
	s.wg.Go(func() { // The node's other commands must not wait for storage.
		p, err := s.holdPartition(s.ctx, membership.Partition(own))
		var r *openRoom
		if err == nil {
			r, err = p.openRoom(s.ctx, own)
		}
		if errors.Is(err, roomlog.ErrNoRoom) {
			if err = q.session.makeByName(p, own); err == nil {
				r, err = p.openRoom(s.ctx, own)
			}
		}
		if err != nil {
			q.refuse(clientError(err, own), own)
			return
		}
		if c.Room == "" {
			p.notePushResult(c.User, c.Failure)
		} else if phone.Wants(r.Facts().Set, c) {
			p.callsOf(c.User).Add(c, time.Now())
		}
		p.mu.Unlock()
		q.send(comms.Done{})
	})
}

// pushQueue returns a user's pending push notifications. The caller holds mu.
func (p *partition) callsOf(user string) *phone.Calls {
	if p.calls[user] == nil {
		p.calls[user] = &phone.Calls{}
	}
	return p.calls[user]
}

// recordUserActive records that a client has reported what its user is reading. The caller holds mu.
func (p *partition) noteLooked(user string) {
	if p.server.opts.Names.Phone(user).URL != "" {
		p.callsOf(user).Looked(time.Now())
	}
}

// pushDue posts the notifications whose delay has passed. The caller holds mu.
func (p *partition) tellPhones(now time.Time) {
	for user, calls := range p.calls {
		if due := calls.Due(now, p.server.opts.PhonePause); len(due) > 0 {
			p.server.wg.Go(func() { p.push(user, due) })
		}
		if calls.IsIdle(now) {
			delete(p.calls, user)
		}
	}
}

// push posts one notification for the calls that are still valid.
func (p *partition) push(user string, calls []comms.Call) {
	s := p.server
	ctx, cancel := context.WithTimeout(s.ctx, recheckWithin)
	defer cancel()
	current, err := s.recheckCalls(ctx, user, calls)
	if err != nil {
		s.outages.phones.Note(err)
		p.updateCalls(user, func(c *phone.Calls) { c.Retry(calls, time.Now().Add(recheckAgainAfter)) })
		return
	}
	to := s.opts.Names.Phone(user)
	if len(current) == 0 || to.URL == "" {
		return
	}
	failure, retryAt := s.post(to, phone.Notice(current, to.Text))
	p.updateCalls(user, func(c *phone.Calls) {
		if s.opts.Names.Phone(user).URL == to.URL { // Otherwise the result is for a push URL that the user has replaced.
			p.notePushResult(user, failure)
		}
		if !retryAt.IsZero() {
			c.Retry(current, retryAt)
		}
	})
}

// post posts a notification. It returns why that failed, or "", and when to retry, or zero.
func (s *Server) post(to comms.Phone, notice string) (failure string, retryAt time.Time) {
	err := s.opts.Phones.Post(s.ctx, to.URL, notice)
	s.outages.phones.Note(err)
	if failed, is := errors.AsType[*phone.Failure](err); is {
		return failed.Summary(), failed.RetryAt
	}
	return "", time.Time{}
}

// updatePushQueue calls update with mu held. If the partition has moved, it forwards the result to the new owner.
func (p *partition) updateCalls(user string, update func(*phone.Calls)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	update(p.callsOf(user))
	if p.ended {
		p.passCalls()
	}
}

// recordPushResult records why the user's last push notification failed, or "" for success, and tells the user's
// clients if that has changed. The caller holds mu.
func (p *partition) notePushResult(user, failure string) {
	if r := p.rooms[comms.PersonalRoom(user)]; p.callsOf(user).SetFailure(failure) && r != nil {
		r.ring.Notice(pushResultEvent(r.Name(), failure))
		p.server.wg.Go(r.ring.Wake) // Wake must not run while mu is held.
	}
}

// repeatPushFailure queues the user's last push failure, if any, in a personal room whose clients have changed: the user
// was probably offline when it happened. The caller holds mu, and wakes the ring.
func (p *partition) repeatPushFailure(r *openRoom) {
	if calls := p.calls[comms.RoomPeople(r.Name())[0]]; calls != nil && calls.Failure() != "" {
		r.ring.Notice(pushResultEvent(r.Name(), calls.Failure()))
	}
}

// pushResultEvent encodes the event that reports a push failure, or its end, in a personal room.
func pushResultEvent(room, failure string) []byte {
	return comms.AppendEvent(nil, comms.FactTold{Room: room, Key: comms.FactPushFailure, Value: failure})
}

// forwardPushQueues sends all pending push notifications and failures to the partition's next owner. The caller holds
// mu.
func (p *partition) passCalls() {
	for user, calls := range p.calls {
		for _, call := range calls.Take() {
			p.server.wg.Go(func() { p.server.call(call) })
		}
		if failure := calls.Failure(); failure != "" {
			p.server.wg.Go(func() { p.server.call(comms.Call{User: user, Failure: failure}) })
		}
	}
	clear(p.calls)
}

// checkPushURL returns nil if the shard may post to a push target, given in the format of comms.Phone.String.
func (s *Server) checkPhone(value string) error {
	to, err := comms.ParsePhone(value)
	if err != nil || to.URL == "" {
		return err
	}
	return s.opts.Phones.Check(to.URL)
}

// sendTestPush posts a test notification to the URL that a user has just set, and reports the result to the shard of
// the user's personal room. If the user has turned notifications off, that clears an earlier failure.
func (s *Server) greetPhone(user string) {
	s.wg.Go(func() {
		result := comms.Call{User: user}
		if to := s.opts.Names.Phone(user); to.URL != "" {
			result.Failure, _ = s.post(to, "px tells you here when somebody mentions "+user+", or writes to "+user+" alone.")
		}
		s.call(result)
	})
}
