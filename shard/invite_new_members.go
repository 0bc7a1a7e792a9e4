package shard

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// The name of a private room cannot be guessed, and a client forgets it when its user is removed. The room's shard
// therefore invites each user who becomes a member.

// inviteMember invites the user whom a record has let into a private room. The record's author appears as the sender
// of the invitation. The caller holds p.mu.
func (p *partition) inviteMember(granted *roomlog.Record) {
	s := p.server
	if s.opts.InviteMember == nil {
		return
	}
	fact, _ := granted.Fact()
	user := strings.TrimPrefix(fact.Key, comms.FactRole)
	invitation := comms.SetFact{Room: comms.PersonalRoom(user), Key: comms.FactInvited + granted.Room, Value: granted.User}
	s.wg.Go(func() {
		if err := s.opts.InviteMember(s.ctx, invitation); err != nil && s.ctx.Err() == nil {
			s.logger.Warn("cannot invite a new member of a private room; a room owner can invite the user with /invite", "user", user, "err", err)
		}
	})
}

// dispatchSetFact handles the command SetFact. Another shard sends that command only for inviteMember, and
// storeMemberInvitation handles it. All other uses go to setFact.
func (req request) dispatchSetFact(c comms.SetFact) {
	if req.session.role == comms.AsMember && comms.IsPersonal(c.Room) && strings.HasPrefix(c.Key, comms.FactInvited) {
		req.session.server.wg.Go(func() { req.storeMemberInvitation(c) }) // The sending shard's other commands must not wait for storage.
		return
	}
	switch {
	case c.Key == comms.FactAway:
		req.setAway(c)
	case c.Key == comms.FactTyping:
		req.reportTyping(c)
	case strings.HasPrefix(c.Key, comms.FactAdd):
		req.addUser(c)
	case strings.HasPrefix(c.Key, schedule.StepPrefix) && req.session.role == comms.AsMember:
		req.session.server.wg.Go(func() { req.runScheduledStep(c) })
	case strings.HasPrefix(c.Key, schedule.StepPrefix):
		req.reject(room.NotAllowed("only cluster nodes may send this command"), c.Room)
	default:
		req.setFact(c)
	}
}

// storeMemberInvitation stores an invitation that another shard has sent.
func (req request) storeMemberInvitation(c comms.SetFact) {
	s, fact := req.session.server, comms.Fact{Key: c.Key, Value: c.Value}
	p, r, err := req.session.openPersonalRoom(c.Room)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	defer p.mu.Unlock()
	invited := comms.RoomPeople(c.Room)[0]
	p.queueChange(newActor(req.session, comms.Person{User: c.Value}), r, roomlog.KindSet, &room.Change{
		Decide: func(record *roomlog.Record) (bool, error) {
			record.Content = roomlog.SetContent("invites "+invited+" to #"+comms.RoomTitle(fact.PrivateRoom(), invited), fact)
			takes, displaced := r.Facts().AcceptsInvitation(c.Value, fact.PrivateRoom(), s.opts.Accounts)
			return takes && displaced == "" && !r.Facts().Closed(), nil
		},
		Answer: func(err error) { req.replyToChange(err, c.Room) },
	})
}
