package shard

import (
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/searchindex"
)

// A push notification involves two shards. The shard of the message's room finds the recipients, and sends a
// comms.Call to the shard of each recipient's personal room. That shard learns from the user's clients whether the
// user is active, and posts the notification. See package push.

const (
	// revalidateRetryDelay is how long a push notification waits for another attempt after its revalidation has failed.
	revalidateRetryDelay = 10 * time.Second
	// fanOutPause is the time between two rounds of push.Notifier.Run.
	fanOutPause = 3 * time.Second
	// probePush is the name under which the shard reports undelivered push notifications to its health.Registry.
	probePush = "push"
)

// pushHooks adapts the Server to push.Shard.
type pushHooks Server

// SendRequest implements push.Shard.
func (h *pushHooks) SendRequest(call comms.Call) { (*Server)(h).sendPushRequest(call) }

// InEffect implements push.Shard.
func (h *pushHooks) InEffect(stored *room.Facts) *room.Facts { return (*Server)(h).inEffect(stored) }

// notifyRecipients sends a stored message or edit to the shards of the users who should get a push notification for it.
// Usually there are none. The caller holds mu.
func (p *partition) notifyRecipients(r *openRoom, stored *roomlog.Record) {
	s, name := p.server, r.Name()
	if !s.opts.Accounts.HasPushTargets() || !(stored.IsMessage() || stored.Kind == roomlog.KindSet) {
		return
	}
	rec, users := room.HistoryRecord(stored, s.opts.Accounts), push.DirectMembers(r.Facts())
	isDirect := users != nil
	switch {
	case stored.Kind == roomlog.KindSet:
		users = rec.Fields.AddedMentions()
	case !isDirect:
		users = s.opts.Accounts.PushCandidates(rec.Content) // A reply starts with the name of the user whom it answers.
		if _, _, isReply := rec.Answer(); isReply || rec.Fields.Everyone() {
			records := searchindex.Room{Partition: p.index.Partition, Name: name, First: max(r.First(), 1), Last: rec.Seq}
			s.notifier.FanOut(rec, records)
		}
	}
	for _, user := range users {
		if !s.notifier.HasTargets(user) || !s.notifier.MayBeNotified(r.Facts(), user) {
			continue
		}
		isPresent := r.IsPresent(user)
		s.wg.Go(func() { // The rule parses markup, which is too slow for mu.
			call, reader := push.Request(user, name, rec), s.reader(user)
			call.Reason = reader.Reason(rec, isDirect)
			if edited := reader.MentionedByEdit(rec); edited != 0 && user != rec.User {
				call.Reason, call.Seq, call.Edit = comms.ReasonMention, edited, rec.Seq
			}
			// A user whom the message adds to the room counts as joined, whichever request arrives first.
			call.Joins = isPresent || slices.Contains(s.addedByMention(name, rec), user)
			if call.Reason != "" && call.Reason != comms.ReasonEveryone { // The Notifier sends an @channel.
				s.sendPushRequest(call)
			}
		})
	}
}

// sendPushRequest sends a push request to the shard of the user's personal room. A request that cannot be delivered is
// dropped.
func (s *Server) sendPushRequest(call comms.Call) {
	if s.opts.SendPush == nil {
		return
	}
	err := s.announceRecoveryForPush(call)
	if err == nil {
		err = s.opts.SendPush(s.ctx, call)
	}
	if err != nil {
		s.logger.Debug("cannot send a push notification", "user", call.User, "err", err)
	}
}

// handlePushRequest records a push request, or the result of a push notification, for a user whose personal room this shard
// serves.
func (req request) handlePushRequest(c comms.Call) {
	s, personalRoom := req.session.server, comms.PersonalRoom(c.User)
	// Opening the room may wait for storage, which must not delay the other commands on the sending shard's connection.
	s.wg.Go(func() {
		p, r, err := req.session.openPersonalRoom(personalRoom)
		if err != nil {
			req.reject(err, personalRoom)
			return
		}
		if c.Add {
			req.storeAddition(p, r, c)
			return
		}
		if c.Room == "" {
			p.recordPushResult(c.User, c.Failure)
		} else if push.Wants(r.Facts().Set, c) {
			p.pushQueue(c.User).Add(c, time.Now())
		}
		p.mu.Unlock()
		req.send(comms.Done{})
	})
}

// pushQueue returns a user's pending push notifications. The caller holds mu.
func (p *partition) pushQueue(user string) *push.Queue {
	if p.pushQueues[user] == nil {
		p.pushQueues[user] = &push.Queue{}
	}
	return p.pushQueues[user]
}

// recordUserActive records that the user is active in a client, which cancels the user's pending push notifications.
// The caller holds mu.
func (p *partition) recordUserActive(user string) {
	if p.server.notifier.HasTargets(user) {
		p.pushQueue(user).MarkActive(time.Now())
	}
}

// sendDuePushes posts the notifications whose delay has passed. The caller holds mu.
func (p *partition) sendDuePushes(now time.Time) {
	for user, pending := range p.pushQueues {
		if due := pending.Due(now, p.server.settings.Load().PushDelay); len(due) > 0 {
			p.server.wg.Go(func() { p.deliverPush(user, due) })
		}
		if pending.IsIdle(now) {
			delete(p.pushQueues, user)
		}
	}
}

// deliverPush posts one notification for the queued messages that the user should still be notified of.
func (p *partition) deliverPush(user string, pending []comms.Call) {
	s := p.server
	current, err := s.notifier.Revalidate(s.ctx, user, pending)
	if err != nil {
		p.updatePushQueue(user, func(c *push.Queue) { c.Retry(pending, time.Now().Add(revalidateRetryDelay)) })
		return
	}
	if len(current) == 0 || !s.notifier.HasTargets(user) {
		return
	}
	results := s.notifier.Post(s.ctx, user, current)
	if len(results) == 0 {
		return
	}
	failure, retryAt := push.Outcome(results)
	p.updatePushQueue(user, func(c *push.Queue) {
		p.recordPushResult(user, failure)
		if !retryAt.IsZero() {
			c.Retry(current, retryAt)
		}
	})
}

// updatePushQueue calls update on the user's push queue with mu held. If the partition has moved, it then forwards
// the queue's contents to the new owner.
func (p *partition) updatePushQueue(user string, update func(*push.Queue)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	update(p.pushQueue(user))
	if p.ended {
		p.forwardPushQueues()
	}
}

// recordPushResult records why the user's last push notification failed, or "" for success, and tells the user's
// clients if that has changed. The caller holds mu.
func (p *partition) recordPushResult(user, failure string) {
	if r := p.rooms[comms.PersonalRoom(user)]; p.pushQueue(user).SetFailure(failure) && r != nil {
		r.ring.Notice(pushResultEvent(r.Name(), failure))
		p.server.wg.Go(r.ring.Wake) // Wake must not run while mu is held.
	}
}

// repeatPushFailure adds the user's last push failure, if any, to the event buffer of the user's personal room again.
// It is called when the set of the user's connected clients has changed, because the user was probably offline when
// the failure happened. The caller holds mu, and must call r.ring.Wake afterwards.
func (p *partition) repeatPushFailure(r *openRoom) {
	user := comms.RoomPeople(r.Name())[0]
	if pending := p.pushQueues[user]; pending != nil && pending.Failure() != "" && p.server.notifier.HasTargets(user) {
		r.ring.Notice(pushResultEvent(r.Name(), pending.Failure()))
	}
}

// pushResultEvent encodes the event that tells the clients in a personal room why push notifications fail. An empty
// failure tells them that notifications work again.
func pushResultEvent(room, failure string) []byte {
	return comms.AppendEvent(nil, comms.FactTold{Room: room, Key: comms.FactPushFailure, Value: failure})
}

// forwardPushQueues sends all pending push notifications and failures to the partition's next owner. The caller holds
// mu.
func (p *partition) forwardPushQueues() {
	for user, pending := range p.pushQueues {
		for _, call := range pending.Take() {
			p.server.wg.Go(func() { p.server.sendPushRequest(call) })
		}
		if failure := pending.Failure(); failure != "" {
			p.server.wg.Go(func() { p.server.sendPushRequest(comms.Call{User: user, Failure: failure}) })
		}
	}
	clear(p.pushQueues)
}
