package shard

import (
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
)

// whois responds with a user's status. It never loads or creates the personal room: if that is not open, the user has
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
	status := comms.StatusOffline
	p.mu.Lock()
	if r := p.rooms[c.Room]; r != nil {
		status = r.StatusFor(a.User)
	}
	p.mu.Unlock()
	req.reply(comms.UserStatus{Room: c.Room, Status: status})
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
