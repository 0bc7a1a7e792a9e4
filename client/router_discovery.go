package client

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wsconn"
)

const (
	// silentRouterAfter is how long a router may leave a quick request unanswered before the session dials another.
	silentRouterAfter = time.Second
	// A session moves to its preferred router between one and two times spreadDelay after it has learned of it. Short
	// commands end before that, and a new router does not get all its clients at once.
	spreadDelay = 2 * time.Second
	// quietHostAfter is how long a host that runs both the router and a shard may be quiet before the router is pinged.
	quietHostAfter = 5 * time.Second
)

var errSilentShard = errors.New("the shard is not responding")

// isLearned reports whether addr came from a router or from the cache, and not from the application.
func (s *Session) isLearned(addr string) bool { return !slices.Contains(s.opts.Routers, addr) }

// routerRound returns all routers in the order in which to dial them. The given routers come first at the first login,
// because they may have moved to another cluster. Later, only the preferred router precedes them, in case
// the client cannot reach any of the learned addresses.
func (s *Session) routerRound() (round []string) {
	r := &s.routers
	if preferred := r.known.preferred(); r.loggedIn && preferred != "" {
		round = append(round, preferred)
	}
	next := slices.Index(s.opts.Routers, r.lastUsed) + 1 // The router that has just failed is the last of these.
	for _, addr := range slices.Concat(s.opts.Routers[next:], s.opts.Routers[:next], r.known.addrs()) {
		if !slices.Contains(round, addr) {
			round = append(round, addr)
		}
	}
	return round
}

// handleRouterList records the routers that l has listed. The first list arrives before the Welcome, and waits for it,
// because the router may belong to another cluster.
func (s *Session) handleRouterList(l *link, e comms.RouterList) {
	l.routerList = e.Routers
	if l == s.routers.current {
		s.learnRouters(l)
	}
}

// learnRouters applies the latest list of the current router.
func (s *Session) learnRouters(l *link) {
	if s.opts.FixedRouters {
		return
	}
	s.routers.known.update(usableRouters(l.routerList, l.remote.IsLoopback()))
	s.routers.known.setFailed(l.advertisedAddr(), false)
	if l.advertisedAddr() != l.addr { // A load balancer has chosen the router. Dialing it again would move the session forever.
		s.routers.known.setFailed(l.addr, true)
	}
	s.routers.spreadAt = time.Now().Add(spreadDelay + rand.N(spreadDelay))
	s.saveRouterCache()
}

// advertisedAddr returns the address under which the router on l is listed. The session may have dialed another name.
func (l *link) advertisedAddr() string {
	if len(l.routerList) > 0 {
		return l.routerList[0]
	}
	return l.addr
}

// expectedCluster returns the ID of the cluster that a learned router must belong to, or "" if it is unknown.
func (r *routers) expectedCluster() string {
	if r.loggedIn {
		return r.cluster
	}
	return r.cache.Cluster
}

// stepCurrentRouter dials a second router if the current one is silent, or is not the preferred one. The session keeps
// using the current router until the other accepts the hello.
func (s *Session) stepCurrentRouter(now time.Time) {
	r := &s.routers
	switch preferred := r.known.preferred(); {
	case r.current.isSilent(now):
		if !now.Before(r.retryAt) {
			s.dialNextRouter(now)
		}
	case len(r.links) > 1 || len(r.current.requests) > 0: // Wait for the other router, or for the responses.
	case preferred != "" && preferred != r.current.advertisedAddr() && preferred != r.current.addr && !r.current.operator && now.After(r.spreadAt):
		r.spreadAt = now.Add(spreadDelay)
		s.dialRouter(preferred, now)
	case len(r.known.all) > 0 && s.isRouterHostQuiet(now):
		r.current.send(comms.Ping{})
	}
}

// isSilent reports whether the router on l should have responded by now. A router executes commands in order, so
// nothing is due while it may be busy with a slow one; dropSilentRouter covers that case.
func (l *link) isSilent(now time.Time) bool {
	limit := silentRouterAfter
	for _, r := range l.requests {
		switch r.command.(type) {
		case comms.Locate, comms.ListRooms:
		case comms.Status: // The router waits a second for the shards.
			limit = silentRouterAfter + time.Second
		default:
			return false
		}
	}
	since := l.traffic.unansweredSince
	hasReadNothing := now.Sub(l.traffic.lastRead) > limit && l.session.hasBeenReading(limit, now)
	return !since.IsZero() && now.Sub(since) > limit && hasReadNothing
}

// isRouterHostQuiet reports whether the session has long received nothing from its router, nor from a shard on the
// same host. If that host is gone, no router is left to report the shard's failure to a session that only reads.
func (s *Session) isRouterHostQuiet(now time.Time) bool {
	router := s.routers.current
	if len(s.rooms) == 0 || !router.traffic.unansweredSince.IsZero() || now.Sub(router.traffic.lastRead) < quietHostAfter {
		return false
	}
	for _, l := range s.shards.links {
		if l.welcomed && l.remote == router.remote && now.Sub(l.traffic.lastRead) >= quietHostAfter {
			return true
		}
	}
	return false
}

// probeShard pings a shard that serves a room although the router names another. A router cannot report the failure
// of a shard that had already left the cluster when the session connected to that router.
func (s *Session) probeShard(l *link) {
	hasAlternative := len(s.routers.known.all) > 0 || wsconn.IsURL(l.addr)
	if l.probedAt.IsZero() && hasAlternative {
		l.probedAt = time.Now()
		l.send(comms.Ping{})
	}
}

// stepShardProbe abandons a shard that has not responded to probeShard, so that its rooms are located again.
func (s *Session) stepShardProbe(l *link, now time.Time) {
	if l.welcomed && now.Sub(l.traffic.lastRead) > quietHostAfter && wsconn.IsURL(l.addr) {
		s.probeShard(l) // No router reports the failure of a gateway or of a proxy.
	}
	if l.probedAt.IsZero() || !l.overdue(l.probedAt, now) {
		return
	}
	s.shardLost(l, errSilentShard)
	s.shards.suspects[l.addr] = suspectJoinTimeout
}

// learnedRouterRefused handles a permanent rejection by a router that the application did not name, and reports
// whether the rejection can be ignored. Only the session's own cluster can reject the user. Other errors may be due to
// the settings of that one router.
func (s *Session) learnedRouterRefused(l *link, e comms.Error) (ignored bool) {
	expected := s.routers.expectedCluster()
	aboutUser := slices.Contains([]string{comms.CodeNameTaken, comms.CodeNameBlocked, comms.CodeBadUser, comms.CodeBadCode}, e.Code)
	switch {
	case e.Cluster != "" && e.Cluster == expected && aboutUser:
		return false
	case expected != "" && cmp.Or(e.Cluster, expected) != expected:
		s.routers.known.forget(l.addr)
	}
	s.routerLost(l, errors.New(e.Message))
	return true
}
