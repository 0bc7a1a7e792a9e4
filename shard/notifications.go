package shard

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/notify"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/searchindex"
	"positivity-exchange/shard/stored"
)

// This file connects the shard to package notify, which decides on notifications, and to package push, which posts them.

const (
	// probePush is the name under which the shard reports undelivered push notifications to its health.Registry.
	probePush = "push"
	// presenceMemory is how long a userPresence is handed over. Messages of that age no longer notify.
	presenceMemory = 3 * 24 * time.Hour
)

// userPresence is what a partition remembers of a user with notifications, besides what the personal room stores.
type userPresence struct {
	ActiveAt int64  `json:"active,omitempty"`  // when the user was last active in a client, in Unix milliseconds
	Failure  string `json:"failure,omitempty"` // why the last notification failed
}

// noticeRecord passes what a stored record means for notifications to the checker. The caller holds mu.
func (p *partition) noticeRecord(rec *roomlog.Record) {
	s := p.server
	if s.opts.Nodes == nil || !s.opts.Accounts.HasNotifiedUsers() {
		return
	}
	if !comms.IsPersonal(rec.Room) {
		s.checker.Announce(rec.Room)
		return
	}
	user := comms.RoomPeople(rec.Room)[0]
	fact, _ := rec.Fact()
	s.checker.SettingChanged(user, fact)
	if fact.Key == comms.FactPause || fact.Key == comms.FactQuiet {
		// The former setting is gone, and the messages that it has silenced must not notify now.
		p.recordUserActive(user, rec.Time)
	}
}

// isNotified reports whether a user gets push notifications or email. The user's clients then report their activity.
func (s *Server) isNotified(user string) bool {
	return s.notifier.HasTargets(user) || s.opts.Accounts.GetsEmail(user)
}

// recordUserActive records that a user was active in a client at a time, so that earlier messages do not notify. The
// caller holds mu.
func (p *partition) recordUserActive(user string, at int64) {
	presence := p.presences[user]
	presence.ActiveAt = max(presence.ActiveAt, at)
	p.presences[user] = presence
}

// noteChangedRooms handles another shard's announcement.
func (req request) noteChangedRooms(c comms.RoomsChanged) {
	for _, name := range c.Rooms {
		req.session.server.checker.RoomChanged(name)
	}
	req.reply(comms.Done{})
}

// findUnread answers a check of another shard, or of this one. Each shard limits its own checks, so they need not wait for
// the searchLimiter.
func (req request) findUnread(c comms.FindUnread) {
	s := req.session.server
	s.wg.Go(func() { // The sending shard's other commands must not wait for storage.
		found, err := s.findUnread(s.ctx, c)
		if errors.Is(err, searchindex.ErrIndexing) {
			err = &comms.Error{Code: comms.CodeNotReady, Message: "the room is being indexed; try again", Retry: 100}
		}
		if err != nil {
			req.reject(clientError(err, c.Room), c.Room)
			return
		}
		req.send(comms.UnreadList{Room: c.Room, Rooms: []comms.RoomUnread{found}})
	})
}

func (s *Server) findUnread(ctx context.Context, c comms.FindUnread) (found comms.RoomUnread, err error) {
	p, err := s.acquirePartition(ctx, membership.Partition(c.Room))
	if err != nil {
		return found, err
	}
	head, err := p.cachedHead(ctx, c.Room)
	if err != nil {
		return found, err
	}
	facts := room.StoredFacts(c.Room, head.info)
	if !(*notifyHooks)(s).MayRead(&facts, c.User) {
		return comms.RoomUnread{Room: c.Room, To: head.at.Seq, Head: head.at.Seq}, nil
	}
	if len(c.Settings) == 0 {
		personal, err := stored.Facts(ctx, s.opts.Log, comms.PersonalRoom(c.User))
		if err != nil {
			return found, err
		}
		c.Settings = personal.Set
	}
	searched := notify.Room{Room: p.indexedRoom(c.Room, head), IsDirect: facts.IsDirect(), IsPrivateServer: s.opts.Accounts.Private()}
	if found, err = notify.Find(ctx, searched, c); err != nil || len(found.Items) == 0 {
		return found, err
	}
	// A notification can contain a message's text.
	if recovery, ok := s.recoveryToAnnounce(c.User, c.Room); ok && !facts.HasAnnounced(c.User, recovery) {
		err = p.storeAndWait(ctx, c.Room, recoveryNotice(c.User, recovery))
	}
	return found, err
}

// handleCall handles a request for a user whose personal room this shard serves.
func (req request) handleCall(c comms.Call) {
	s, personalRoom := req.session.server, comms.PersonalRoom(c.User)
	// Opening the room may wait for storage, which must not delay the other commands on the sending shard's connection.
	s.wg.Go(func() {
		p, r, err := req.session.openPersonalRoom(personalRoom)
		switch {
		case err != nil:
			req.reject(err, personalRoom)
			return
		case c.Add:
			req.storeAddition(p, r, c)
			return
		case c.Room != "": // Release 0.13.0 announces each message to its recipients.
			s.checker.RoomChanged(c.Room)
		default:
			p.recordUserActive(c.User, c.Time)
			p.recordPushResult(c.User, c.Failure)
			s.checker.CheckNow(c.User)
		}
		p.mu.Unlock()
		req.send(comms.Done{})
	})
}

// reportPushTest sends a report about a test notification to the shard of the user's personal room.
func (s *Server) reportPushTest(report comms.Call) {
	if s.opts.SendPush == nil {
		return
	}
	if err := s.opts.SendPush(s.ctx, report); err != nil {
		s.logger.Debug("cannot report the result of a test notification", "user", report.User, "err", err)
	}
}

// recordPushResult records why the user's last push notification failed, or "" for success, and tells the user's
// clients if that has changed. The caller holds mu.
func (p *partition) recordPushResult(user, failure string) {
	presence := p.presences[user]
	if presence.Failure == failure {
		return
	}
	presence.Failure = failure
	p.presences[user] = presence
	if r := p.rooms[comms.PersonalRoom(user)]; r != nil {
		r.ring.Notice(pushResultEvent(r.Name(), failure))
		p.server.wg.Go(r.ring.Wake) // Wake must not run while mu is held.
	}
}

// repeatPushFailure adds the user's last push failure, if any, to the event buffer of the user's personal room again.
// It is called when the set of the user's connected clients has changed, because the user was probably offline when
// the failure happened. The caller holds mu, and must call r.ring.Wake afterwards.
func (p *partition) repeatPushFailure(r *openRoom) {
	user := comms.RoomPeople(r.Name())[0]
	if failure := p.presences[user].Failure; failure != "" && p.server.notifier.HasTargets(user) {
		r.ring.Notice(pushResultEvent(r.Name(), failure))
	}
}

// pushResultEvent encodes the event that tells the clients in a personal room why push notifications fail. An empty
// failure tells them that notifications work again.
func pushResultEvent(room, failure string) []byte {
	return comms.AppendEvent(nil, comms.FactTold{Room: room, Key: comms.FactPushFailure, Value: failure})
}

// notifyHooks adapts the Server to notify.Shard.
type notifyHooks Server

// Served implements notify.Shard.
func (h *notifyHooks) Served() func(partition int) bool { return (*Server)(h).servedPartitions() }

// Claim implements notify.Shard.
func (h *notifyHooks) Claim(ctx context.Context, user string) (activeAt int64, err error) {
	p, err := (*Server)(h).acquirePartition(ctx, membership.Partition(comms.PersonalRoom(user)))
	if err == nil {
		err = p.lockAccepting(ctx)
	}
	if err != nil {
		return 0, err
	}
	defer p.mu.Unlock()
	return p.presences[user].ActiveAt, nil
}

// Store implements notify.Shard.
func (h *notifyHooks) Store(ctx context.Context, user string, fact comms.Fact) error {
	p, err := (*Server)(h).acquirePartition(ctx, membership.Partition(comms.PersonalRoom(user)))
	if err != nil {
		return err
	}
	_, err = p.storeInRoom(ctx, comms.PersonalRoom(user), func(r *openRoom, outcome chan<- room.Outcome) {
		r.SetForOwner(user, fact, outcome)
	})
	return err
}

// ReportFailure implements notify.Shard.
func (h *notifyHooks) ReportFailure(user, failure string) {
	if p := (*Server)(h).findPartition(membership.Partition(comms.PersonalRoom(user))); p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.recordPushResult(user, failure)
	}
}

// MayRead implements notify.Shard.
func (h *notifyHooks) MayRead(facts *room.Facts, user string) bool {
	return h.notifier.MayBeNotified((*Server)(h).inEffect(facts), user)
}
