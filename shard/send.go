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
// that almost all messages take. The room, the ID and the text are copied into one allocation.
func (s *session) submitFromReadBuffer(v comms.SendView) {
	var copied strings.Builder
	copied.Grow(len(v.Room) + len(v.ID) + len(v.Content))
	copied.Write(v.Room)
	copied.Write(v.ID)
	copied.Write(v.Content)
	all := copied.String()
	idAt := len(v.Room)
	contentAt := idAt + len(v.ID)

	a := s.actorFor(comms.Person{Seat: v.Seat})
	rec := roomlog.Record{Room: all[:idAt], Kind: roomlog.KindMessage, User: a.User, ID: all[idAt:contentAt], Content: all[contentAt:]}
	if v.Literal {
		rec.Kind, rec.Content = roomlog.KindAnswer, comms.JoinContent(rec.Content, comms.Fields("").WithLiteral(true))
	}
	a.submit(rec, room.Attempt{Again: v.Again, Seen: v.Seen})
}

// submit queues a message or topic from an actor. Only the session's reader goroutine calls it, which keeps an
// actor's records in order. In the common case of a new message for a joined, open room, it does no I/O unless it has a
// mention, waits only for locks, and passes through the loop once.
//
// A resent message may be stored already. The room remembers its newest messages, and acknowledges their duplicates. If
// the first copy could be older than those, submit searches the log, and then offers the message to the room again.
func (a *actor) submit(rec roomlog.Record, attempt room.Attempt) {
	if !attempt.Again {
		a.dedup = nil // The client has finished resending, so the results of earlier searches of the log can be freed.
	}
	a.session.prepareBotAPI() // It may block once, on a server with bots; see post_stamps.go.
	rec = a.withTeams(rec)
	for {
		p, r := a.lockRoomOrReject(&rec, attempt)
		if r == nil {
			return
		}
		attempt.Seen = r.ClampSeenSeq(&a.Person, attempt.Seen) // Storage may have lost records that the client has seen.
		search, needsSearch := p.enqueue(a, r, rec, attempt)   // releases p.mu
		if !needsSearch {
			return
		}
		switch a.searchForFirstCopy(search, rec, attempt) {
		case copySettled:
			return
		case copyAbsent:
			attempt.Seen = search.upTo
		case copyUnknown: // The room has moved during the search. The next round redirects the client.
		}
	}
}

// lockRoomOrReject returns the room of a record with p.mu held, and opens the room if necessary. If that fails, it rejects
// the record and returns nil.
func (a *actor) lockRoomOrReject(rec *roomlog.Record, attempt room.Attempt) (*partition, *openRoom) {
	if p, r := a.tryLockWithoutIO(rec, attempt); r != nil {
		return p, r
	}
	if !a.checkOrderOrReject(*rec) {
		return nil, nil
	}
	a.session.delegateCommits() // The next steps may block, and must not delay commits.
	if err := a.markAccountUsed(); err != nil {
		a.rejectUnqueued(err, *rec, attempt.Again)
		return nil, nil
	}
	p, r, _, err := a.enterRoom(rec.Room, room.ActSend)
	if err != nil {
		a.rejectUnqueued(err, *rec, attempt.Again)
		return nil, nil
	}
	return p, r
}

// tryLockWithoutIO returns the room of a record, which the actor has joined, with p.mu held. It returns nil if that would
// require I/O or waiting; the caller must then use enterRoom.
func (a *actor) tryLockWithoutIO(rec *roomlog.Record, attempt room.Attempt) (*partition, *openRoom) {
	if !a.accountIsUsed() { // Before an account's first record, storage must note that it can no longer be unregistered.
		return nil, nil
	}
	p, r := a.lockJoinedRoom(rec.Room)
	if r == nil {
		return nil, nil
	}
	if p.paused != nil || !p.maySkipOwnerRead(a, r, rec, attempt) {
		p.mu.Unlock()
		return nil, nil
	}
	return p, r
}

// maySkipOwnerRead reports whether a record can be passed to its room without reading the partition's owner record
// first. The caller holds p.mu.
func (p *partition) maySkipOwnerRead(a *actor, r *openRoom, rec *roomlog.Record, attempt room.Attempt) bool {
	manager := p.server.manager
	if manager.Fresh(p.id, p.epoch) { // This is the normal case: punctual heartbeats prove that no shard has taken over.
		return true
	}
	if !manager.Holds(p.id, p.epoch) { // The shard knows that it has lost the partition.
		return false
	}
	if canReachStorage := !manager.Self().Cut; !canReachStorage { // The message would wait here; enterRoom redirects it.
		return false
	}
	// After a late heartbeat, another shard may own the room, so a rejection could rest on outdated settings. Accepting a
	// message is still safe, because its append fails if the owner has changed.
	return r.WouldAccept(&a.Person, rec, attempt)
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
// must first be searched for a duplicate, the caller must pass search to searchForFirstCopy.
// The caller holds p.mu, and enqueue releases it.
func (p *partition) enqueue(a *actor, r *openRoom, rec roomlog.Record, attempt room.Attempt) (search copySearch, needsSearch bool) {
	defer p.mu.Unlock()
	verdict := r.Submit(&p.effects, &a.Person, rec, attempt, a.session.idle.lastCommand.Load())
	p.applyEffects(r)
	switch verdict {
	case room.Search:
		return copySearch{partition: p, room: r, read: p.beginRead(r.Name()), upTo: r.DedupCompleteAfter()}, true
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
	return copySearch{}, false
}

// checkOrderOrReject reports whether the room would accept a message now, rather than require the client to resend an
// earlier rejected message first. If not, it rejects the message immediately, so that a series of such messages does
// not wait for the partition one by one.
func (a *actor) checkOrderOrReject(rec roomlog.Record) bool {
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
	code := comms.AsError(err).Code
	isStorageFailure := code == comms.CodeStorage || code == comms.CodeUnknownFate
	if isStorageFailure && !comms.IsPrivate(rec.Room) {
		a.session.server.totals.rejected.Add(1)
	}
	_, isRedirect := errors.AsType[*ownership.RedirectError](err)
	if isRedirect || comms.Retryable(code) {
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
	if c.Literal { // It must be the last field, where the room's search for duplicates expects it.
		fields = fields.WithLiteral(true)
	}
	if fields != "" {
		rec.Kind, rec.Content = roomlog.KindAnswer, comms.JoinContent(c.Content, fields)
	}
	refusal, err := a.checkReplyTarget(c)
	a.submitChecked(rec, c, refusal, err)
}

// submitChecked submits the record of a message after a check that has read from storage. refusal is the check's
// verdict, which applies unless the message is a duplicate. err is the error of the read itself.
func (a *actor) submitChecked(rec roomlog.Record, c comms.SendMessage, refusal, err error) {
	if err == nil {
		a.submit(rec, room.Attempt{Again: c.Again, Seen: c.Seen, Refusal: refusal, AfterFile: c.AfterFile, NoWait: c.NoWait})
	} else if a.checkOrderOrReject(rec) {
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
	if isRetained && !found[0].IsDamaged() && found[0].Time != c.AnswersTime {
		return errReplyTargetLost, nil
	}
	if errors.Is(err, roomlog.ErrDamaged) { // A retry would block the sender's later messages forever.
		return nil, nil
	}
	return nil, err
}

var errReplyTargetLost = &comms.Error{Code: comms.CodeBadRange, Message: "the server has lost the message that this one replies to; send it as a new message"}

// withThreadField appends the field that keeps a reply in its thread, if c requests it and may have it.
func withThreadField(fields comms.Fields, c comms.SendMessage, isDirectRoom func(name string) bool) comms.Fields {
	part, _ := comms.FindPart(c.ID)
	mayBeReply := c.Answers != 0 || part.Number > 1 // Only the first part of a long reply names its target.
	if c.InThread && mayBeReply && !isDirectRoom(c.Room) {
		return fields.WithInThread()
	}
	return fields
}

// isDirectRoom reports whether a room that the actor has joined is a direct conversation or a group. It returns false if
// the actor has not joined the room, because the message is then rejected anyway.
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
	rec := roomlog.Record{Room: c.Room, Kind: roomlog.KindTopic, User: a.User, ID: c.ID, Content: c.Topic}
	a.submit(rec, room.Attempt{Again: c.Again, Seen: c.Seen})
}
