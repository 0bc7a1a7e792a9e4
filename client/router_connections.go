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
	links        []*link   // open connections: current, and those still in their handshake
	round        []string  // the routers to dial next; see routerRound
	lastUsed     string    // address of the router that last accepted the hello
	failures     int       // connections lost since the last login
	retryAt      time.Time // when to dial the next router, while current is nil or silent
	loggedIn     bool      // a router has accepted the hello at least once
	cluster      string    // cluster ID from the first login; the session never switches clusters
	otherCluster bool      // the last router to respond belongs to a different cluster

	known    knownRouters  // the routers that the session has learned of
	cache    routerCache   // Options.RouterCache
	search   clusterSearch // keeps the first login with the cluster in the cache
	spreadAt time.Time     // earliest time to move to the preferred router
}

// nextRouterAfter is how long to wait for a router's handshake before also dialing the next router.
const nextRouterAfter = 750 * time.Millisecond

// nextDelay returns how long the loop may sleep before it must check the router connections.
func (r *routers) nextDelay(now time.Time) time.Duration {
	switch {
	case r.current == nil && r.retryAt.After(now):
		return min(r.retryAt.Sub(now), busyInterval)
	case r.current != nil && len(r.links) == 1 && r.current.traffic.unansweredSince.IsZero():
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
	for _, l := range s.shards.links {
		s.stepShardProbe(l, now)
		s.dropSilentRelay(l, now)
	}
	s.stepClusterSearch(now)
	if s.routers.current != nil {
		s.stepCurrentRouter(now)
	} else if !now.Before(s.routers.retryAt) {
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
	r := &s.routers
	skip := func(addr string) bool {
		return r.isAvoided(addr) || slices.ContainsFunc(r.links, func(l *link) bool { return l.addr == addr || l.advertisedAddr() == addr })
	}
	if r.round = slices.DeleteFunc(r.round, skip); len(r.round) == 0 {
		r.round = slices.DeleteFunc(s.routerRound(), skip)
	}
	if len(r.round) > 0 {
		s.dialRouter(r.round[0], now)
		r.round = r.round[1:]
	}
}

// dialRouter dials the router at addr and sends the hello.
func (s *Session) dialRouter(addr string, now time.Time) {
	s.login.recordDial(addr)
	l := &link{session: s, addr: addr, learned: s.isLearned(addr), traffic: traffic{unansweredSince: now}}
	s.routers.links, s.routers.retryAt = append(s.routers.links, l), now.Add(nextRouterAfter)
	hello := comms.Hello{Version: comms.Version, User: s.user, Claim: s.opts.Claim, Code: s.opts.Code, Device: s.opts.Device}
	hello.Discover = s.relay == nil // Even with FixedRouters, the list shows which addresses are relaying routers.
	if l.learned {
		// The address may now belong to another cluster, which must not register the account again.
		hello.Cluster, hello.Claim = s.routers.expectedCluster(), hello.Claim && !s.authenticated
	} else if hello.Claim && s.routers.prefersKnownCluster() { // Do not register the account in a cluster that is then avoided.
		hello.Cluster = s.routers.expectedCluster()
	}
	l.open(hello, func(e comms.Event) {
		refused, ok := e.(comms.Error)
		switch {
		case ok && !l.welcomed && s.avoidForeignRouter(l, refused.Cluster):
			return
		case ok && !l.welcomed && isTemporary(refused): // Try another router, or this one later.
			s.routerLost(l, errors.New(refused.Message))
			s.routers.recordFailure(addr, &refused)
			return
		case ok && !l.welcomed:
			s.handleLoginError(l, refused)
			return
		case ok && refused.Tag == "" && s.mayOwnTakenName(refused):
			s.routerLost(l, errGuestLoginEnded)
			return
		}
		s.handleRouterEvent(l, e)
	}, func(err error) { s.routerLost(l, err) })
}

var errGuestLoginEnded = errors.New("the guest login has ended")

// mayOwnTakenName reports whether e rejects a guest whose name may now be registered to the session's own key, as after
// a slow registration. The next login at a router decides that.
func (s *Session) mayOwnTakenName(e comms.Error) bool {
	hasKey := s.opts.Key != nil || s.opts.Vouch != nil
	return e.Code == comms.CodeNameTaken && hasKey && !s.authenticated
}

// handleRouterEvent handles an event from a router.
func (s *Session) handleRouterEvent(l *link, e comms.Event) {
	switch e := e.(type) {
	case comms.Welcome:
		s.handleRouterWelcome(l, e)
	case comms.RouterList:
		s.handleRouterList(l, e)
	case comms.ServerInfo:
		s.setServer(e)
	case comms.Ticket:
		s.ticket.setFromRouter(e.Ticket, e.Expires)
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
	r := &s.routers
	if s.avoidForeignRouter(l, e.Cluster) {
		return
	}
	// A router reports no cluster to an operator, but has just accepted the cluster's secret.
	if l.learned && !l.operator && (e.Cluster == "" || e.Cluster != r.expectedCluster()) {
		r.known.forget(l.addr)
		s.routerLost(l, ErrAnotherCluster)
		return
	}
	if r.otherCluster = r.loggedIn && e.Cluster != r.cluster; r.otherCluster {
		s.routerLost(l, ErrAnotherCluster)
		return
	}
	if r.current != nil && r.current.isSilent(time.Now()) {
		r.known.setFailed(r.current.advertisedAddr(), true)
	} else if r.current != nil && len(r.current.requests) > 0 { // Do not interrupt a router that is working.
		l.close()
		r.links = slices.DeleteFunc(r.links, func(other *link) bool { return other == l })
		return
	}
	if !r.loggedIn && r.cache.Cluster != "" && e.Cluster != r.cache.Cluster && !l.operator {
		r.known.all = nil // The cached routers belong to a cluster that used to have this address.
	}
	l.handleWelcome(e.Name)
	s.setServer(e.Server)
	for _, other := range s.routers.links {
		if other != l {
			other.close()
		}
	}
	s.routers.current, s.routers.links = l, []*link{l}
	s.routers.cluster, s.routers.loggedIn, s.routers.failures = e.Cluster, true, 0
	r.round, r.lastUsed, r.retryAt = nil, l.addr, time.Time{}
	s.learnRouters(l)
	s.endFallback(l)
	if e.Own && !s.authenticated {
		for _, shard := range s.shards.links { // These still have the guest's ticket.
			s.shardLost(shard, errGuestLoginEnded)
		}
	}
	s.user, s.authenticated, s.guestReason, s.hasAccounts = e.User, e.Own, e.Guest, e.Names
	if s.authenticated {
		// A device code works only once. Without it, a later failed login reports the rejected key, not a used code.
		s.opts.Code = ""
	}
	s.ticket.setFromRouter(e.Ticket, e.Expires)
	s.ticket.askedAt = time.Now()
	s.events.add(RouterLink{Up: true, Addr: l.addr})
	s.login.end(nil)
	s.dirty.markAll()
	for _, r := range s.rooms {
		r.watch.reset() // The new router watches nothing yet.
		r.locating.retryAt = time.Time{}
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
	case s.routers.current != nil: // The current router disconnects the session if its login is revoked.
		s.routerLost(l, refusal)
	case s.routers.loggedIn && e.Cluster == s.routers.cluster && errors.Is(refusal, ErrSignOnExpired):
		l.learned = false // Any router of the cluster may report this to the application.
		s.routerLost(l, expiredError(e.Message))
		s.routers.retryAt = time.Now().Add(refusal.Retry)
	case l.learned && s.learnedRouterRefused(l, e):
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
	r := &s.routers
	r.known.setFailed(l.advertisedAddr(), true)
	r.recordFailure(l.addr, err)
	rounds := r.failures / (1 + len(r.known.all)) // Try each known router before backing off.
	r.retryAt = time.Now().Add(backoff(rounds))
	r.failures++
	_, rejected := errors.AsType[*LoginError](err)
	switch {
	case r.current == l:
		r.current, r.retryAt, r.failures = nil, time.Time{}, 1
	case r.current != nil, l.learned && !rejected: // The application did not ask for this connection.
		s.opts.Logger.Debug("cannot connect to an alternative router", "addr", l.addr, "err", err)
		return
	case errors.Is(err, ErrAnotherCluster) && rounds < 2 && len(r.known.all) > 0:
		return // Applications give up on this error, but a learned router may still respond.
	}
	if r.loggedIn {
		s.events.add(RouterLink{Up: false, Addr: l.addr, Err: err})
		return
	}
	s.loginFailed(l.addr, err)
}
