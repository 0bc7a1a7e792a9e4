package shard

import (
	"errors"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// submitFromReadBuffer submits a message that still points into the connection's read buffer. This is the fast path
// that almost all messages take. It copies the text once.
func (s *session) submitFromReadBuffer(v comms.SendView) {
	var copied strings.Builder
	copied.Grow(len(v.Room) + len(v.ID) + len(v.Content))
	copied.Write(v.Room)
	copied.Write(v.ID)
	copied.Write(v.Content)
	room, text := copied.String()[:len(v.Room)], copied.String()[len(v.Room):]
	a := s.actorFor(comms.Person{Seat: v.Seat})
	rec := roomlog.Record{Room: room, Kind: roomlog.KindMessage, User: a.User, ID: text[:len(v.ID)], Content: text[len(v.ID):]}
	a.submit(rec, v.Again, v.Seen)
}

// submit queues a message or topic from an actor. Only the session's reader goroutine calls it, which keeps an
// actor's records in order. In the common case of a joined, open room, it does no I/O and waits only for locks.
//
// again is true if the client has sent the message before. seen is then the newest sequence up to which the client
// has read the room without finding the message, so only later records can be duplicates.
func (a *actor) submit(rec roomlog.Record, again bool, seen uint64) {
	a.submitUnlessRefused(rec, room.Resend{Again: again, Seen: seen})
}

// submitUnlessRefused is like submit, but rejects the record with hints.Refusal if that is not nil. A duplicate of a
// stored record is still acknowledged.
func (a *actor) submitUnlessRefused(rec roomlog.Record, hints room.Resend) {
	s, again, seen := a.session, hints.Again, hints.Seen
	if !again {
		a.dedup = nil
	}
	s.enableStamps()
	p, r := a.lockOpenRoom(&rec, hints)
	for {
		if r == nil {
			if !a.isInOrder(rec) {
				return
			}
			s.delegateCommits() // The next steps may block, and must not delay commits.
			err := a.markAccountUsed()
			if err == nil {
				p, r, _, err = a.enterRoom(rec.Room, room.ActSend)
			}
			if err != nil {
				a.rejectUnqueued(err, rec, again)
				return
			}
		}
		seen = r.ClampSeenSeq(&a.Person, seen)
		upTo := r.DedupCompleteAfter()
		hints.Seen = seen
		search := p.enqueue(a, r, rec, hints)
		if search == nil {
			return
		}
		s.flushAndDelegate()
		found, err := a.findDuplicateInLog(s.ctx, p, rec, seen, upTo)
		p.mu.Lock()
		p.endRead(search)
		switch {
		case p.ended: // The partition has moved, and its new owner may have edited the message that was found. Start over.
		case err != nil:
			p.mu.Unlock()
			a.rejectUnqueued(storageError(err, rec.Room), rec, again)
			return
		case found != nil:
			search.update(found)
			r.HandleFound(&p.effects, &a.Person, &rec, found)
			p.applyEffects(r)
			p.mu.Unlock()
			return
		case seen+1 < r.First(): // The first copy of the resent message may be among the expired records.
			p.mu.Unlock()
			a.reject(errTooOld, rec.Room, rec.ID)
			return
		default:
			seen = upTo
		}
		p.mu.Unlock()
		p, r = a.lockOpenRoom(&rec, hints)
	}
}

// lockOpenRoom returns the room of a record, which the actor has joined, with p.mu held. It returns nil if that would
// require I/O or waiting; the caller must then use enterRoom.
func (a *actor) lockOpenRoom(rec *roomlog.Record, hints room.Resend) (*partition, *openRoom) {
	if !a.accountIsUsed() {
		return nil, nil
	}
	p, r := a.lockJoinedRoom(rec.Room)
	if r == nil {
		return nil, nil
	}
	manager := a.session.server.manager
	mayQueue := manager.Fresh(p.id, p.epoch)
	if !mayQueue && r.WouldAccept(&a.Person, rec, hints) {
		// After a late heartbeat, another shard may own the room, so a rejection could rest on outdated settings. An
		// accepted message needs no read of the owner record, because its append fails if the owner has changed.
		mayQueue = manager.Holds(p.id, p.epoch) && !manager.Self().Cut
	}
	if p.paused != nil || !mayQueue {
		p.mu.Unlock()
		return nil, nil
	}
	return p, r
}

// lockJoinedRoom returns a room that the actor has joined, with p.mu held. It returns nil if the actor has not joined
// that room on this shard.
func (a *actor) lockJoinedRoom(name string) (*partition, *openRoom) {
	s := a.session
	s.mu.Lock()
	p := s.joined[name]
	s.mu.Unlock()
	if p == nil {
		return nil, nil
	}
	p.mu.Lock()
	if r := p.rooms[name]; r != nil && r.HasJoined(&a.Person) {
		return p, r
	}
	p.mu.Unlock()
	return nil, nil
}

// enqueue passes a record to the room, which queues it, rejects it, or acknowledges it as a duplicate. If the log
// must first be searched for a duplicate, enqueue returns the result of beginRead, and the caller must search and
// then call endRead. Otherwise it returns nil. The caller holds p.mu, and enqueue releases it.
func (p *partition) enqueue(a *actor, r *openRoom, rec roomlog.Record, repeat room.Resend) (search *pendingRead) {
	defer p.mu.Unlock()
	verdict := r.Submit(&p.effects, &a.Person, rec, repeat, a.session.idle.lastCommand.Load())
	p.applyEffects(r)
	switch verdict {
	case room.Search:
		return p.beginRead(r.Name())
	case room.Held:
		if !comms.IsPrivate(rec.Room) {
			p.server.totals.throttled.Add(1)
		}
	case room.Queued:
		p.scheduleRoom(r)
		if !p.commits.scheduled && p.paused == nil {
			p.commits.scheduled = true
			a.session.toCommit = append(a.session.toCommit, p)
		}
	}
	return nil
}

// isInOrder reports whether the room would accept a message now, rather than require the client to resend an earlier
// rejected message first. If not, it rejects the message immediately, so that a series of such messages does not wait
// for the partition one by one.
func (a *actor) isInOrder(rec roomlog.Record) bool {
	p, r := a.lockJoinedRoom(rec.Room)
	if r == nil {
		return true
	}
	defer p.mu.Unlock()
	defer p.applyEffects(r)
	return r.InOrder(&p.effects, &a.Person, rec.ID)
}

// rejectUnqueued rejects a message that could not be queued. If the client is expected to retry, the room also
// rejects the actor's later messages until this one is resent.
func (a *actor) rejectUnqueued(err error, rec roomlog.Record, again bool) {
	if code := comms.AsError(err).Code; (code == comms.CodeStorage || code == comms.CodeUnknownFate) && !comms.IsPrivate(rec.Room) {
		a.session.server.totals.rejected.Add(1)
	}
	if _, redirected := errors.AsType[*ownership.RedirectError](err); redirected || comms.Retryable(comms.AsError(err).Code) {
		if p, r := a.lockJoinedRoom(rec.Room); r != nil {
			r.Reject(&p.effects, &a.Person, rec.ID, again, err)
			p.applyEffects(r)
			p.mu.Unlock()
			return
		}
	}
	a.reject(err, rec.Room, rec.ID)
}

// sendMessage stores a message, unless its ID is a duplicate.
func (req request) sendMessage(c comms.SendMessage) {
	a := req.actor
	if c.ID == "" {
		a.reject(&comms.Error{Code: comms.CodeBadID, Message: "the message has no \"id\" field; give each message a unique ID"}, c.Room, "")
		return
	}
	if c.File != (comms.File{}) {
		a.sendFile(c)
		return
	}
	rec := roomlog.Record{Room: c.Room, Kind: roomlog.KindMessage, User: a.User, ID: c.ID, Content: c.Content}
	var fields comms.Fields
	if c.Answers != 0 {
		fields = comms.Answer{Seq: c.Answers}.Fields()
	}
	if c.Here && comms.MentionsHere(c.Content) {
		fields = fields.WithHere()
	}
	if c.Everyone && !a.isDirectRoom(c.Room) && comms.MentionsEveryone(c.Content) {
		fields = fields.WithEveryone()
	}
	fields = withThreadField(fields, c, a.isDirectRoom)
	if fields != "" && a.session.server.opts.Accounts.Enabled() { // Fields need the newer storage format, which is in use once accounts are enabled.
		rec.Kind, rec.Content = roomlog.KindAnswer, comms.JoinContent(c.Content, fields)
	}
	refusal, err := a.checkReplyTarget(c)
	a.submitChecked(rec, c, refusal, err)
}

// submitChecked submits the record of a message after a check that has read from storage. err is that read's error.
func (a *actor) submitChecked(rec roomlog.Record, c comms.SendMessage, refusal, err error) {
	if err == nil {
		a.submitUnlessRefused(rec, room.Resend{Again: c.Again, Seen: c.Seen, Refusal: refusal, AfterFile: c.AfterFile, NoWait: c.NoWait})
	} else if a.isInOrder(rec) {
		a.rejectUnqueued(storageError(err, c.Room), rec, c.Again)
	}
}

// checkReplyTarget returns a refusal if the message that c replies to is not the one that its sender saw.
func (a *actor) checkReplyTarget(c comms.SendMessage) (refusal, err error) {
	if c.Answers == 0 || c.AnswersTime == 0 {
		return nil, nil
	}
	p, r := a.lockJoinedRoom(c.Room)
	if r == nil { // The message is rejected anyway.
		return nil, nil
	}
	head := r.Head().Seq
	p.mu.Unlock()
	if c.Answers > head {
		return errReplyTargetLost, nil
	}
	a.session.flushAndDelegate() // The read may block, and must not delay commits.
	found, err := p.server.opts.Log.Read(a.session.ctx, p.id, c.Room, c.Answers, 1, 1)
	isRetained := len(found) > 0 && found[0].Seq == c.Answers
	if isRetained && found[0].Time != c.AnswersTime {
		return errReplyTargetLost, nil
	}
	if errors.Is(err, roomlog.ErrDamaged) { // A retry would block the sender's later messages forever.
		return nil, nil
	}
	return nil, err
}

var errReplyTargetLost = &comms.Error{Code: comms.CodeBadRange, Message: "the server has lost the message that this one replies to; send it as a new message"}

// withThreadField appends the field that keeps a reply in its thread, if c requests it and may have it. It must be the
// last field, where the room's search for duplicates expects it.
func withThreadField(fields comms.Fields, c comms.SendMessage, isDirectRoom func(name string) bool) comms.Fields {
	part, _ := comms.FindPart(c.ID)
	mayBeReply := c.Answers != 0 || part.Number > 1 // Only the first part of a long reply names its target.
	if c.InThread && mayBeReply && !isDirectRoom(c.Room) {
		return fields.WithInThread()
	}
	return fields
}

// isDirectRoom reports whether a room that the actor has joined is a direct conversation or a group. A message for any
// other room is rejected anyway.
func (a *actor) isDirectRoom(name string) bool {
	p, r := a.lockJoinedRoom(name)
	if r == nil {
		return false
	}
	defer p.mu.Unlock()
	return r.Facts().IsDirect()
}

// setTopic stores a room's new topic. The record is handled like a message.
func (req request) setTopic(c comms.SetTopic) {
	a := req.actor
	if c.ID == "" {
		a.reject(&comms.Error{Code: comms.CodeBadID, Message: "the topic change has no \"id\" field; give each topic change a unique ID"}, c.Room, "")
		return
	}
	a.submit(roomlog.Record{Room: c.Room, Kind: roomlog.KindTopic, User: a.User, ID: c.ID, Content: c.Topic}, c.Again, c.Seen)
}
