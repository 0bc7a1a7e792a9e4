package shard

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// A client forgets a private room from which its user is banned, and the name of such a room cannot be guessed. When
// the ban ends, the room's shard therefore invites the user again.

// reinvite invites a user back to a private room. lifted is the record that ended the user's ban, and its author
// appears as the sender of the invitation. The caller holds p.mu.
func (p *partition) reinvite(lifted *roomlog.Record) {
	s := p.server
	if s.opts.Reinvite == nil {
		return
	}
	fact, _ := lifted.Fact()
	user := strings.TrimPrefix(fact.Key, comms.FactRole)
	invitation := comms.SetFact{Room: comms.PersonalRoom(user), Key: comms.FactInvited + lifted.Room, Value: lifted.User}
	s.wg.Go(func() {
		if err := s.opts.Reinvite(s.ctx, invitation); err != nil && s.ctx.Err() == nil {
			s.logger.Warn("cannot invite a user back to a private room after the user's ban ended; a room owner can invite the user with /invite", "user", user, "err", err)
		}
	})
}

// dispatchSetFact handles the command SetFact. Another shard sends that command only to invite a user again after a
// ban, which storeReinvitation handles. All other uses go to setFact.
func (req request) dispatchSetFact(c comms.SetFact) {
	if req.session.role == comms.AsMember && comms.IsPersonal(c.Room) && strings.HasPrefix(c.Key, comms.FactInvited) {
		req.session.server.wg.Go(func() { req.storeReinvitation(c) }) // The sending shard's other commands must not wait for storage.
		return
	}
	switch {
	case c.Key == comms.FactAway:
		req.setAway(c)
	case c.Key == comms.FactTyping:
		req.reportTyping(c)
	case strings.HasPrefix(c.Key, comms.FactAdd):
		req.addUser(c)
	default:
		req.setFact(c)
	}
}

// storeReinvitation stores an invitation that another shard has sent.
func (req request) storeReinvitation(c comms.SetFact) {
	s, fact := req.session.server, comms.Fact{Key: c.Key, Value: c.Value}
	p, err := s.acquirePartition(s.ctx, membership.Partition(c.Room))
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	r, err := p.openRoom(s.ctx, c.Room)
	if err != nil {
		if err = storageError(err, c.Room); comms.AsError(err).Code == comms.CodeNoRoom {
			// The personal room does not exist, so the user has never used a client that would act on the invitation.
			err = nil
		}
		req.replyToChange(err, c.Room)
		return
	}
	defer p.mu.Unlock()
	invited := comms.RoomPeople(c.Room)[0]
	p.queueChange(newActor(req.session, comms.Person{User: c.Value}), r, roomlog.KindSet, &room.Change{
		Decide: func(record *roomlog.Record) (bool, error) {
			record.Content = roomlog.SetContent("invites "+invited+" back to #"+comms.RoomTitle(fact.PrivateRoom(), invited), fact)
			takes, displaced := r.Facts().AcceptsInvitation(c.Value, fact.PrivateRoom(), s.opts.Accounts)
			return takes && displaced == "" && !r.Facts().Closed(), nil
		},
		Answer: func(err error) { req.replyToChange(err, c.Room) },
	})
}
