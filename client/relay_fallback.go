package client

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/wsconn"
)

// Relaying routers assign each user to one of them, but cannot tell whether clients reach its public address. If the proxy
// in front of one is down, its users would be locked out. Any relaying router accepts any user, so the session then uses
// the one at which it has logged in. That lasts as long as the connection and the login, and the next one begins at the
// assigned router.

// fallbackAfter is how long the assigned router must stay unreachable.
const fallbackAfter = time.Second

// failingRelay is a relaying router that has not accepted any connection since a given time.
type failingRelay struct {
	addr  string
	since time.Time
}

// serves reports whether l is the connection to use when a server names addr.
func (l *link) serves(addr string) bool {
	return l.addr == addr || (l.replaces != "" && l.replaces == addr)
}

// awaitsRelay reports whether l leads to one of several relaying routers, which has not accepted the hello. Only those
// routers name a router as a room's shard.
func (s *Session) awaitsRelay(l *link) bool {
	router := s.routers.current
	if router == nil || l.welcomed {
		return false
	}
	return l.replaces != "" || slices.Contains(router.routerList, l.addr)
}

// dropSilentRelay abandons a relaying router that does not respond. Joins have their own timeout, but queries do not.
func (s *Session) dropSilentRelay(l *link, now time.Time) {
	if s.awaitsRelay(l) && l.overdue(l.dialedAt, now) {
		s.shardLost(l, errNoAnswer)
	}
}

// fallBack replaces the closed connection l, if it led to a relaying router that stays unreachable.
func (s *Session) fallBack(l *link) {
	if !s.awaitsRelay(l) || s.closing || l.addr == s.routers.current.addr {
		return
	}
	if s.shards.failing.addr != l.addr {
		s.shards.failing = failingRelay{addr: l.addr, since: l.dialedAt}
	}
	if time.Since(s.shards.failing.since) < fallbackAfter {
		return
	}
	login := s.routers.current.addr
	s.opts.Logger.Warn("cannot reach the assigned relaying router; using another", "assigned", l.addr, "addr", login)
	s.shards.failing = failingRelay{}
	s.shardAt(login).replaces = l.addr
}

// endFallback is called after a login at a router. A connection to another one, which may have failed, no longer
// replaces the assigned router.
func (s *Session) endFallback(login *link) {
	for _, l := range s.shards.links {
		if l.addr != login.addr {
			l.replaces = ""
		}
	}
}

// unreachableRelayError is a RefusedError that names the address of a relaying router which does not respond.
type unreachableRelayError struct{ *RefusedError }

func (e unreachableRelayError) Unwrap() error { return e.RefusedError }

// unreachableRelay explains why l failed with cause, if it led to a relaying router. Otherwise it returns nil. The error
// is a RefusedError, because front ends display only those as the reason for a wait.
func (s *Session) unreachableRelay(l *link, cause error) error {
	router := s.routers.current
	_, isRefused := errors.AsType[*RefusedError](cause)
	if router == nil || isRefused {
		return nil
	}
	hasNeverWorked := !s.shards.reached && l.addr == s.shards.public && !wsconn.IsURL(l.addr)
	switch reason := dialFailureReason(cause); {
	case s.awaitsRelay(l):
		message := "cannot reach the relaying router at " + l.addr + ": " + reason
		return unreachableRelayError{&RefusedError{Code: comms.CodeNotReady, Message: message}}
	case hasNeverWorked && !tlsconn.IsConfigError(cause): // For example, a container's port has another public number.
		message := fmt.Sprintf(
			"cannot use %s, the server's --public address: %s; set --public to an address that clients reach, such as %s",
			l.addr, reason, router.addr)
		return unreachableRelayError{&RefusedError{Code: comms.CodeNotReady, Message: message}}
	}
	return nil
}
