package shard

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// commandTimeout is how long a command keeps waiting or retrying, and so delays the session's later commands. It does not
// interrupt a call to storage, or the wait for a partition that is paused for a move.
const commandTimeout = time.Second

// enterRoom gives a command access to a room, without joining it. It finds the room's partition, loads the room, and
// checks the actor's login and permission. Commands for a room's records or settings use it, except that messages to an
// open room use tryLockWithoutIO. It starts over if the partition moves in the meantime, or if the room first had to store a
// record about the actor; see prerequisite. Its errors can be sent to the client.
//
// p.mu is held on return exactly if r is not nil. r is nil after an error, and for room.ActHistory and room.ActCreate,
// which only look the room up in the log. These actions therefore work even while the room is moving or its newest
// records are unreadable. For room.ActCreate the room need not exist.
func (a *actor) enterRoom(name string, action room.Action) (p *partition, r *openRoom, head roomHead, err error) {
	return a.enterRoomWith((*partition).readHead, name, action)
}

// headSource looks up a room without opening it.
type headSource func(p *partition, ctx context.Context, name string) (roomHead, error)

// readHead is the headSource that always reads the log.
func (p *partition) readHead(ctx context.Context, name string) (head roomHead, err error) {
	head.at, head.info, err = p.server.opts.Log.Head(ctx, p.id, name)
	return head, err
}

// enterRoomWith implements enterRoom.
func (a *actor) enterRoomWith(lookUp headSource, name string, action room.Action) (*partition, *openRoom, roomHead, error) {
	s := a.session
	if err := a.checkBeforeEntering(name, action); err != nil {
		return nil, nil, roomHead{}, err
	}
	// Flush the queued responses only if loading the room may block. Otherwise keep them queued, so that the responses
	// to many joins share one write.
	if !s.server.isOpen(name) {
		s.out.Flush()
	}
	hasReloadedAccounts := false
	for {
		p, err := s.server.acquirePartition(s.ctx, membership.Partition(name))
		if err != nil {
			return nil, nil, roomHead{}, err
		}
		found, err := p.findRoom(s.ctx, lookUp, name, action) // If found.open is set, p.mu is now held.
		if err != nil {
			if err := s.prepareRetry(p, name, action, err); err != nil {
				return nil, nil, roomHead{}, err
			}
			continue
		}

		var refusal error
		if !a.Router { // A router's own subscription needs no permission. Each of its clients is checked as an actor.
			refusal = s.server.inEffect(&found.facts).Allowed(&a.Person, action)
		}
		// The refusal is not final if the room must first store a record, such as the membership of an invited user.
		queuePrerequisite := a.prerequisite(&found.facts, action, refusal == nil)
		if refusal == nil && queuePrerequisite == nil {
			return p, found.open, found.head, nil // The caller releases p.mu.
		}

		if found.open != nil {
			p.mu.Unlock()
		}
		switch {
		case queuePrerequisite != nil:
			if err := p.storeAndWait(s.ctx, name, queuePrerequisite); err != nil {
				return nil, nil, roomHead{}, err
			}
		case !hasReloadedAccounts && a.mayHaveJustAccepted(name, action):
			// A router reads the room right after a user has accepted an invitation, which this shard may not know yet.
			s.server.refreshAccounts(s.ctx)
			hasReloadedAccounts = true
		default:
			return nil, nil, roomHead{}, refusal
		}
	}
}

// checkBeforeEntering runs the checks that do not depend on the room's settings.
func (a *actor) checkBeforeEntering(name string, action room.Action) error {
	s := a.session
	// Sending and leaving require an earlier join, which has checked the login. Revoking a login removes it from its rooms.
	if action != room.ActLeave && action != room.ActSend {
		if err := s.server.checkWithAccountReload(s.ctx, a.Key, a.checkLogin); err != nil {
			return err
		}
	}
	if err := s.server.checkWithAccountReload(s.ctx, a.Key, func() error { return a.checkWebhook(name, action) }); err != nil {
		return err
	}
	if err := a.rejectOutsider(name, action); err != nil {
		return err
	}
	return s.checkConversationStarted(a.User, name)
}

// foundRoom is the result of findRoom.
type foundRoom struct {
	facts room.Facts
	open  *openRoom // if it is not nil, the partition's mu is held
	head  roomHead  // only if the room was looked up instead of opened
}

// findRoom opens a room, or only looks it up if that suffices for the action.
func (p *partition) findRoom(ctx context.Context, lookUp headSource, name string, action room.Action) (foundRoom, error) {
	if action == room.ActHistory || action == room.ActCreate {
		head, err := lookUp(p, ctx, name)
		if action == room.ActCreate && errors.Is(err, roomlog.ErrNoRoom) {
			err = nil
		}
		return foundRoom{facts: room.StoredFacts(name, head.info), head: head}, err
	}
	r, err := p.openRoom(ctx, name)
	if err != nil {
		return foundRoom{}, err
	}
	return foundRoom{facts: *r.Facts(), open: r}, nil
}

// prepareRetry handles an error of findRoom, and creates a missing conversation. It returns nil if another attempt may
// succeed, and otherwise the error for the client.
func (s *session) prepareRetry(p *partition, name string, action room.Action, err error) error {
	isImplicit := comms.RoomPeople(name) != nil // Direct conversations and personal rooms are created on first use.
	switch {
	case s.ctx.Err() != nil:
		return errStopping
	case errors.Is(err, roomlog.ErrNoRoom) && isImplicit && action != room.ActHistory:
		return s.createImplicitRoom(p, name)
	case errors.Is(err, errPartitionEnded):
		return nil
	}
	return storageError(err, name)
}

// recordQueuer queues a record that a room stores by itself, and passes the outcome to answer.
type recordQueuer func(r *openRoom, answer func(error))

// prerequisite returns the function that queues what a room must store before it decides on the actor's action, or
// nil. That is the membership of a user who has accepted an invitation, or a notice that tells a private room's members
// that the user's account was recovered.
func (a *actor) prerequisite(facts *room.Facts, action room.Action, isAllowed bool) recordQueuer {
	if admission, due := a.dueAdmission(facts); due {
		return func(r *openRoom, answer func(error)) { r.Admit(admission, answer) }
	}
	if recovery, due := a.dueRecoveryNotice(facts, action); due && isAllowed {
		return recoveryNotice(a.User, recovery)
	}
	return nil
}

var errRecordPending = &comms.Error{Code: comms.CodeNotReady, Message: "the room is not ready; try again", Retry: 200}

// storeAndWait returns nil once a room has stored a record, or found it unnecessary. The caller must not hold p.mu. Errors
// can be sent to the client.
func (p *partition) storeAndWait(ctx context.Context, name string, queue recordQueuer) error {
	r, err := p.openRoom(ctx, name)
	if errors.Is(err, errPartitionEnded) {
		return errRecordPending
	}
	if err != nil {
		return storageError(err, name)
	}
	stored := make(chan error, 1)
	queue(r, func(err error) { stored <- err })
	p.scheduleRoom(r)
	p.ensureCommitter()
	p.mu.Unlock()
	select {
	case err := <-stored:
		if err == nil {
			return nil
		}
	case <-time.After(p.server.timing.commandTimeout):
	case <-ctx.Done():
	}
	return errRecordPending
}

// acquirePartition returns a partition if this shard owns it or can acquire it, and retries for timing.commandTimeout. Its
// error is a *comms.Error or an *ownership.RedirectError, and can be sent to the client.
func (s *Server) acquirePartition(ctx context.Context, id int) (*partition, error) {
	began := time.Now()
	for {
		attempt := time.Now()
		h, err := s.manager.Hold(ctx, id)
		if _, isRedirect := errors.AsType[*ownership.RedirectError](err); isRedirect {
			return nil, err
		}
		if err == nil {
			p, openErr := s.openPartition(ctx, h)
			if !errors.Is(openErr, errPartitionEnded) {
				return s.reportOpening(p, id, openErr)
			}
			err = ownership.ErrNotReady // The partition has moved again.
		}
		if ctx.Err() == nil && time.Since(began) > s.timing.commandTimeout {
			return nil, acquireTimeoutError(err)
		}
		if ctx.Err() != nil || ctxtime.Backoff(ctx, attempt, 20*time.Millisecond) != nil {
			return nil, errStopping
		}
	}
}

// reportOpening logs the result of openPartition, and converts its error for the client.
func (s *Server) reportOpening(p *partition, id int, err error) (*partition, error) {
	if err != nil {
		s.outages.opening.Observe(err, "partition", id)
		return nil, &comms.Error{Code: comms.CodeStorage, Message: "cannot read the room from storage; try again", Retry: 500}
	}
	s.outages.opening.Observe(nil)
	return p, nil
}

// acquireTimeoutError tells the client why the last attempt to acquire a partition has failed.
func acquireTimeoutError(err error) error {
	if errors.Is(err, ownership.ErrNotReady) {
		return &comms.Error{Code: comms.CodeNotReady, Message: "the room is moving to another shard; try again", Retry: 200}
	}
	return &comms.Error{Code: comms.CodeStorage, Message: "storage is not responding; try again", Retry: 500}
}

// isOpen reports whether enterRoom would return without waiting: the room is loaded, its partition is not paused, and
// the shard's ownership is confirmed.
func (s *Server) isOpen(room string) bool {
	p := s.findPartition(membership.Partition(room))
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rooms[room] != nil && p.paused == nil && s.manager.Fresh(p.id, p.epoch)
}
