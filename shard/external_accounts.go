package shard

import (
	"context"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/stored"
)

// prepareExternal checks a change that can lead to an external account, and upgrades the storage for it.
func (s *Server) prepareExternal(ctx context.Context, c comms.ChangeName) error {
	s.refreshAccounts(ctx)
	record, err := s.opts.Accounts.Change(c, s.recordTime())
	if err != nil || !accounts.RequiresVersion7(record) {
		return err
	}
	if c.Do == comms.InviteExternal {
		facts, err := stored.Facts(ctx, s.opts.Log, c.Value)
		if err != nil {
			return storageError(err, "")
		}
		if err := facts.CheckInviter(accounts.Inviter(c)); err != nil {
			return err
		}
	}
	version, err := s.opts.Log.Version(ctx)
	if err != nil {
		return storageError(err, "")
	}
	if version < roomlog.Version6 { // Later versions have a higher default, which this server has not chosen.
		limit := fmt.Sprint(accounts.FileLimitPrefix, comms.MaxFileSize)
		keepLimit := comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAccess, Value: limit}
		if err := s.opts.ChangeAccount(ctx, keepLimit); err != nil {
			return err
		}
	}
	return s.requireVersion(ctx, roomlog.Version7)
}

// checkInvitedRoom rejects the use of an external invitation that no longer leads into its room.
func (s *Server) checkInvitedRoom(ctx context.Context, c comms.ChangeName) error {
	invitation := s.opts.Accounts.InvitationOf(c)
	if invitation.Room == "" {
		return nil
	}
	facts, err := stored.Facts(ctx, s.opts.Log, invitation.Room)
	if err != nil {
		return storageError(err, "")
	}
	if c.Do == comms.AcceptInvitation && roles.Settings(facts.Set).Has(c.User, comms.RoleBanned) {
		return room.NotAllowed("you are banned from the room of this invitation; ask its author to lift the ban")
	}
	if facts.CheckInviter(invitation.By) != nil {
		const why = "the author of this invitation can no longer add users to its room; ask for a new invitation"
		return &comms.Error{Code: comms.CodeBadCode, Reason: comms.ReasonPrivate, Message: why}
	}
	// A user who was removed from the room still knows the code, and could return under a new name.
	if slices.ContainsFunc(s.opts.Accounts.EarlierInvitees(c), facts.IsFormerInvitee) {
		const why = "this invitation is suspended, because one of its users is no longer in its room; ask for a new invitation"
		return &comms.Error{Code: comms.CodeBadCode, Reason: comms.ReasonPrivate, Message: why}
	}
	return nil
}

// dueAdmission returns the step of the actor's invitation that a room must store before it checks the actor's access.
// The user's own requests thus complete the steps, also after a crash.
func (a *actor) dueAdmission(facts *room.Facts) (admission room.Admission, due bool) {
	if a.Key == "" || !comms.IsPrivate(facts.Room) {
		return admission, false
	}
	known, now := a.session.server.opts.Accounts, time.Now()
	admission = room.Admission{User: a.User, Room: facts.Room}
	admission.ID, admission.Inviter = known.AcceptedInvitation(a.User, facts.Room, now)
	if admission.ID == "" {
		admission.Room, admission.Inviter = known.Admission(a.User, now)
	}
	admission.IsFullMember = admission.ID != "" && !a.IsExternal()
	return admission, admission.Room != "" && facts.IsDue(admission)
}

// mayHaveJustAccepted reports whether a request may be the one with which a router completes a comms.AcceptInvitation.
func (a *actor) mayHaveJustAccepted(name string, action room.Action) bool {
	return action == room.ActHistory && a.session.role == comms.AsRouter && comms.IsPrivate(name)
}

// checkConversationStarted rejects an external user's access to a direct conversation to which the other user has not
// written.
func (s *session) checkConversationStarted(user, name string) error {
	if len(comms.RoomPeople(name)) != 2 || !s.server.opts.Accounts.IsExternal(user) {
		return nil
	}
	head, _, err := s.server.opts.Log.Head(s.ctx, membership.Partition(name), name)
	if err == nil && head.Seq > 0 {
		return nil
	}
	if err != nil && comms.AsError(storageError(err, name)).Code != comms.CodeNoRoom {
		return storageError(err, name)
	}
	return accounts.ErrNotStarted
}

// evictExternals removes the users who have become external from a public room. The caller holds the partition's mu.
func (r *openRoom) evictExternals() {
	if comms.IsPrivate(r.Name()) {
		return
	}
	for person := range r.People() {
		if person.IsExternal() {
			r.evict(actorOf(person))
		}
	}
}
