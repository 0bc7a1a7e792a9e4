package shard

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
)

// closeUnauthorizedSessions disconnects the users who may no longer use their names, for example after a name was registered
// or blocked. It also evicts such users if they are relayed by a router.
func (s *Server) closeUnauthorizedSessions(users accounts.Concerned) {
	ended := map[*session]error{}
	var routers []*session
	s.open.mu.Lock()
	for sess := range s.open.sessions {
		switch sess.role {
		case comms.AsClient:
			if !users.Has(sess.actor.User) {
				continue
			}
			if err := sess.actor.checkLogin(); err != nil {
				ended[sess] = err
			}
		case comms.AsRouter:
			routers = append(routers, sess)
		}
	}
	s.open.mu.Unlock()
	for sess, err := range ended {
		refused := comms.AsError(err)
		sess.send(*refused)
		sess.out.Close(comms.AppendEvent(nil, comms.Goodbye{Reason: refused.Code}), goodbyeGrace)
	}
	for _, sess := range routers {
		sess.evictUnauthorized(users)
	}
}

// notifyAccountChanges updates the open rooms after accounts have changed. It tells subscribers which guest names
// have been registered, and tells each user's clients whether push notifications are enabled. It also deletes the
// saved client state of unregistered accounts, evicts external users from public rooms, and announces new audiences.
func (s *Server) notifyAccountChanges(users accounts.Concerned) {
	for _, p := range s.open.allPartitions() {
		p.mu.Lock()
		var rings []*fanout.Ring
		for name, r := range p.rooms {
			if comms.IsPersonal(name) {
				user := comms.RoomPeople(name)[0]
				if !users.Has(user) {
					continue
				}
				r.SetPushEnabled(s.isNotified(user))
				r.DeleteStaleClientState(s.opts.Accounts)
				p.scheduleRoom(r)
			}
			r.evictExternals()
			if r.announceAudience() {
				rings = append(rings, r.ring)
			}
			taken := r.GuestNamesNowRegistered(s.opts.Accounts)
			if slices.ContainsFunc(taken, func(user string) bool { return !slices.Contains(r.takenNames, user) }) {
				r.ring.Notice(comms.AppendEvent(nil, comms.NamesTaken{Room: name, Users: taken}))
				rings = append(rings, r.ring)
			}
			r.takenNames = taken
		}
		p.ensureCommitter()
		p.mu.Unlock()
		for _, ring := range rings {
			ring.Wake()
		}
	}
}

// evictUnauthorized evicts this router's relayed clients that may no longer use their names.
func (s *session) evictUnauthorized(users accounts.Concerned) {
	s.mu.Lock()
	joined := maps.Clone(s.joined)
	s.mu.Unlock()
	for name, p := range joined {
		p.mu.Lock()
		if r := p.rooms[name]; r != nil {
			for person := range r.People() {
				a := actorOf(person)
				if a.session == s && a.isRelayed() && users.Has(a.User) && a.checkLogin() != nil {
					r.evict(a)
				}
			}
		}
		p.mu.Unlock()
	}
}
