package client

import (
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// routers holds the session's router connections. Only one is in use at a time.
type routers struct {
	current      *link     // the connection in use, or nil
	links        []*link   // open connections: only current if it is set, otherwise those still in their handshake
	nextIndex    int       // index of the next router to dial, modulo len(Options.Routers)
	failures     int       // connections lost since the last login
	retryAt      time.Time // when to dial the next router, while current is nil
	loggedIn     bool      // a router has accepted the hello at least once
	cluster      string    // cluster ID from the first login; the session never switches clusters
	otherCluster bool      // the last router to respond belongs to a different cluster
}

// nextRouterAfter is how long to wait for a router's handshake before also dialing the next router.
const nextRouterAfter = 750 * time.Millisecond

// nextDelay returns how long the loop may sleep before it must check the router connections.
func (r *routers) nextDelay(now time.Time) time.Duration {
	switch {
	case r.current == nil && r.retryAt.After(now):
		return min(r.retryAt.Sub(now), busyInterval)
	case r.current != nil && r.current.traffic.unansweredSince.IsZero():
		return idleInterval
	}
	return busyInterval
}

// stepRouters renews the ticket when it is due, drops unresponsive routers, and dials the next router if none is
// connected.
func (s *Session) stepRouters(now time.Time) {
	if now.Sub(s.ticket.askedAt) > renewInterval {
		s.renewTicket(now)
	}
	for _, l := range slices.Clone(s.routers.links) {
		s.dropSilentRouter(l, now)
	}
	if s.routers.current == nil && !now.Before(s.routers.retryAt) {
		s.dialNextRouter(now)
	}
	if !s.routers.loggedIn {
		s.logLoginWait(now)
	}
}

// dropSilentRouter closes a router connection if a response is overdue. The router may have failed together with a
// shard on the same machine, and the session then needs another router to learn where that shard's rooms have moved.
func (s *Session) dropSilentRouter(l *link, now time.Time) {
	l.traffic.update(l.conn, now)
	if since := l.traffic.unansweredSince; !since.IsZero() && l.overdue(since, now) {
		s.routerLost(l, errSilentRouter)
		s.routers.retryAt = time.Time{} // Skip the backoff: the session has waited long enough.
	}
}

// dialNextRouter dials one more router. Earlier attempts continue, since they may just be slow; the session uses the
// first router that accepts the hello.
func (s *Session) dialNextRouter(now time.Time) {
	for range s.opts.Routers {
		addr := s.opts.Routers[s.routers.nextIndex%len(s.opts.Routers)]
		s.routers.nextIndex++
		if !slices.ContainsFunc(s.routers.links, func(l *link) bool { return l.addr == addr }) {
			s.dialRouter(addr, now)
			return
		}
	}
}

// dialRouter dials the router at addr and sends the hello.
func (s *Session) dialRouter(addr string, now time.Time) {
	s.login.recordDial(addr)
	l := &link{session: s, addr: addr, traffic: traffic{unansweredSince: now}}
	s.routers.links, s.routers.retryAt = append(s.routers.links, l), now.Add(nextRouterAfter)
	l.open(comms.Hello{Version: comms.Version, User: s.user, Claim: s.opts.Claim, Code: s.opts.Code, Device: s.opts.Device}, func(e comms.Event) {
		refused, ok := e.(comms.Error)
		switch {
		case ok && !l.welcomed && (refused.Code == comms.CodeTooMany || comms.Retryable(refused.Code)): // Temporary: try another router, or this one later.
			s.routerLost(l, errors.New(refused.Message))
			return
		case ok && !l.welcomed:
			s.handleLoginError(l, refused)
			return
		}
		s.handleRouterEvent(l, e)
	}, func(err error) { s.routerLost(l, err) })
}

// handleRouterEvent handles an event from a router.
func (s *Session) handleRouterEvent(l *link, e comms.Event) {
	switch e := e.(type) {
	case comms.Welcome:
		s.handleRouterWelcome(l, e)
	case comms.Ticket:
		s.ticket.setFromRouter(e.Ticket)
	case comms.RoomMoved:
		for _, name := range e.Rooms {
			if r := s.room(name); r != nil {
				r.handleFailover(l, e)
			}
		}
	default: // A response to a request, such as RoomList.
		locate, _ := l.dispatchResponse(e).(comms.Locate)
		if r := s.room(locate.Room); r != nil { // The application's own Locate queries also change which shard the router watches.
			r.handleLocateResponse(locate.At, e)
		}
	}
}

// handleRouterWelcome makes the router that accepted the hello the current one. It rejects a router from a different
// cluster than the first login's, because an address can be reassigned.
func (s *Session) handleRouterWelcome(l *link, e comms.Welcome) {
	s.routers.otherCluster = s.routers.loggedIn && e.Cluster != s.routers.cluster
	if s.routers.otherCluster {
		s.routerLost(l, ErrAnotherCluster)
		return
	}
	l.handleWelcome(e.Name)
	for _, other := range s.routers.links {
		if other != l {
			other.close()
		}
	}
	s.routers.current, s.routers.links = l, []*link{l}
	s.routers.cluster, s.routers.loggedIn, s.routers.failures = e.Cluster, true, 0
	s.user, s.authenticated, s.guestReason, s.hasAccounts = e.User, e.Own, e.Guest, e.Names
	if s.authenticated {
		// A device code works only once. Without it, a later failed login reports the rejected key, not a used code.
		s.opts.Code = ""
	}
	s.ticket.setFromRouter(e.Ticket)
	s.ticket.askedAt = time.Now()
	s.events.add(RouterLink{Up: true, Addr: l.addr})
	s.login.end(nil)
	s.dirty.markAll()
	for _, r := range s.rooms {
		r.watch.addr, r.locating.retryAt = "", time.Time{}
		if r.state == stateLocating {
			r.state = stateIdle // The Locate command went to a previous router, so ask the new one.
		}
		r.reportShard()
	}
}

// handleLoginError handles a permanent rejection of the hello. Before the first login, it fails Connect. Afterwards
// it revokes the session, unless it comes from another cluster or from a server that reports no cluster, such as a
// shard that now has a router's address.
func (s *Session) handleLoginError(l *link, e comms.Error) {
	refusal := loginRefusal(l.addr, e)
	switch {
	case !s.routers.loggedIn && e.Code == comms.CodeBadTicket:
		// The server is a shard, not a router. loginRefusal's message already names its address, so no LoginError is
		// needed.
		s.routerLost(l, refusal)
	case !s.routers.loggedIn:
		s.routerLost(l, &LoginError{l.addr, e.Cluster, refusal})
	case e.Cluster == s.routers.cluster:
		s.loginRevoked(l.addr, refusal)
	case e.Cluster == "":
		// Keep only the error's text. Applications treat a RefusedError in a RouterLink as a revoked login.
		s.routerLost(l, errors.New(refusal.Error()))
	default:
		s.routers.otherCluster = true
		s.routerLost(l, ErrAnotherCluster)
	}
}

// loginRevoked closes all connections and drops all rooms after the router at addr has permanently rejected the user.
// The application can then only call Close.
func (s *Session) loginRevoked(addr string, why error) {
	s.revoked = why
	s.events.add(RouterLink{Addr: addr, Err: why})
	for _, l := range s.routers.links {
		l.close()
	}
	s.routers.links, s.routers.current = nil, nil
	for _, l := range s.shards.links {
		s.closeShard(l)
	}
	for len(s.rooms) > 0 { // Dropping a room may put a pending rejoin (leave.next) in its place.
		for _, r := range s.rooms {
			if r.leave.begun {
				r.drop(nil)
			} else {
				r.drop(why)
			}
		}
	}
}

// routerLost closes a router connection that failed with err. The failure is reported to Connect before the first
// login, and as a RouterLink afterwards.
func (s *Session) routerLost(l *link, err error) {
	if l.closed {
		return // The loss of this connection has already been handled.
	}
	l.close()
	s.routers.links = slices.DeleteFunc(s.routers.links, func(other *link) bool { return other == l })
	s.routers.retryAt = time.Now().Add(backoff(s.routers.failures))
	if s.routers.current == l {
		s.routers.current, s.routers.retryAt = nil, time.Time{}
	}
	s.routers.failures++
	if s.routers.loggedIn {
		s.events.add(RouterLink{Up: false, Addr: l.addr, Err: err})
		return
	}
	s.loginFailed(l.addr, err)
}
