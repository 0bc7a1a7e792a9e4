package client

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// clusterSearch is the first login's search for the cluster in Options.RouterCache, after another cluster has responded
// at a given address. A machine that has lost its disk may run an empty cluster, in which messages would reach nobody.
type clusterSearch struct {
	answers map[string]routerAnswer // latest outcome by address; none while the first attempt is open
	limit   time.Time               // when to stop waiting for silent routers; zero: when their connections time out
	over    bool                    // no router of the known cluster responds, so any cluster is accepted
}

type routerAnswer int

const (
	routerFailed  routerAnswer = iota + 1
	routerBusy                 // it has asked the client to try again later
	routerForeign              // a given router that belongs to another cluster
)

// newClusterSearch returns a search that leaves half of ctx's time for the login that may follow.
func newClusterSearch(ctx context.Context) clusterSearch {
	search := clusterSearch{answers: map[string]routerAnswer{}}
	if deadline, ok := ctx.Deadline(); ok {
		search.limit = time.Now().Add(time.Until(deadline) / 2)
	}
	return search
}

// prefersKnownCluster reports whether the login accepts only the cluster in the cache.
func (r *routers) prefersKnownCluster() bool {
	return !r.loggedIn && r.cache.Cluster != "" && !r.search.over
}

// isAvoided reports whether the router at addr must wait until the search is over.
func (r *routers) isAvoided(addr string) bool {
	return r.prefersKnownCluster() && r.search.answers[addr] == routerForeign
}

// recordFailure records that the login at addr has failed with err.
func (r *routers) recordFailure(addr string, err error) {
	if !r.prefersKnownCluster() {
		return
	}
	r.search.answers[addr] = routerFailed
	if refused, ok := errors.AsType[*comms.Error](err); ok && isTemporary(*refused) {
		r.search.answers[addr] = routerBusy
	}
}

// isTemporary reports whether a router that has rejected a hello may accept it later.
func isTemporary(e comms.Error) bool { return e.Code == comms.CodeTooMany || comms.Retryable(e.Code) }

// avoidForeignRouter closes l if it leads to a given router of another than the known cluster, and reports whether it
// has. It then dials all other routers at once.
func (s *Session) avoidForeignRouter(l *link, cluster string) bool {
	r := &s.routers
	if !r.prefersKnownCluster() || l.learned || cluster == "" || cluster == r.cache.Cluster {
		return false
	}
	l.close()
	r.links = slices.DeleteFunc(r.links, func(other *link) bool { return other == l })
	r.search.answers[l.addr], s.login.tried[l.addr] = routerForeign, ErrAnotherCluster
	for _, addr := range s.routerRound() {
		open := slices.ContainsFunc(r.links, func(other *link) bool { return other.addr == addr })
		if !open && r.search.answers[addr] == 0 {
			s.dialRouter(addr, time.Now())
		}
	}
	return true
}

// stepClusterSearch ends the search if another cluster has responded, and no router of the known one does.
func (s *Session) stepClusterSearch(now time.Time) {
	r := &s.routers
	if !r.prefersKnownCluster() {
		return
	}
	answers := slices.Collect(maps.Values(r.search.answers))
	if !slices.Contains(answers, routerForeign) || slices.Contains(answers, routerBusy) {
		return
	}
	waiting := slices.ContainsFunc(s.routerRound(), func(addr string) bool { return r.search.answers[addr] == 0 })
	if waiting && (r.search.limit.IsZero() || now.Before(r.search.limit)) {
		return
	}
	r.round = slices.DeleteFunc(s.routerRound(), func(addr string) bool { return !r.isAvoided(addr) })
	r.search.over, r.retryAt = true, time.Time{}
	s.opts.Logger.Warn("no router of the known cluster responds; connecting to another cluster", "addr", r.round[0])
}
