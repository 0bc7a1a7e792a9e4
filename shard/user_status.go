package shard

import (
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// whois responds with a user's status. It never opens or creates the personal room: if that is not open, the user has
// no client in it.
func (req request) whois(c comms.Whois) {
	s, a := req.session, req.actor
	if a.Key == "" || a.Webhook {
		req.reject(room.NotAllowed("asking whether a user is online requires an account"), c.Room)
		return
	}
	if err := s.server.checkWithAccountReload(s.ctx, a.Key, a.checkLogin); err != nil {
		req.reject(err, c.Room)
		return
	}
	p, err := s.server.acquirePartition(s.ctx, membership.Partition(c.Room))
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	accounts := s.server.opts.Accounts
	showsProfile := !a.IsExternal() && accounts.IsReachable(comms.RoomPeople(c.Room)[0])
	status, profile := comms.StatusOffline, comms.UserStatus{}
	p.mu.Lock()
	r := p.rooms[c.Room]
	if r != nil {
		status = r.StatusFor(a.User)
	}
	if r != nil && showsProfile {
		profile = r.Facts().Profile(time.Now())
	}
	p.mu.Unlock()
	if r == nil && showsProfile {
		_, info, err := s.server.opts.Log.Head(s.ctx, p.id, c.Room)
		if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
			req.reject(storageError(err, c.Room), c.Room)
			return
		}
		facts := room.StoredFacts(c.Room, info)
		profile = facts.Profile(time.Now())
	}
	profile.Room, profile.Status = c.Room, status
	req.reply(profile)
}

// setAway records whether the sending client is idle. Nothing is stored, and no other client is told.
func (req request) setAway(c comms.SetFact) {
	p, r, _, err := req.actor.enterRoom(c.Room, room.ActSet)
	if err == nil {
		r.SetAway(&req.actor.Person, c.Value != "")
		p.mu.Unlock()
	}
	req.replyToChange(err, c.Room)
}

// reportTyping tells the clients in a direct conversation or a group that the sender is typing. Nothing is stored.
func (req request) reportTyping(c comms.SetFact) {
	a := req.actor
	p, r, _, err := a.enterRoom(c.Room, room.ActSet)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	if !r.Facts().IsDirect() || comms.IsPersonal(c.Room) || a.Webhook {
		p.mu.Unlock()
		req.reject(room.NotAllowed("typing is shown only between users in direct conversations and groups"), c.Room)
		return
	}
	r.ring.Notice(comms.AppendEvent(nil, comms.FactTold{Room: c.Room, Key: c.Key, Value: a.User}))
	p.mu.Unlock()
	r.ring.Wake()
	req.replyToChange(nil, c.Room)
}
