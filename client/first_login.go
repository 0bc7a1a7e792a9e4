package client

import (
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

// login is the state of the session's first login, which Connect waits for.
type login struct {
	outcome   chan error       // delivers the result to Connect
	tried     map[string]error // last error for each dialed router address; nil if it has not failed yet
	lastError error            // most recent error from any router
	began     time.Time        // when the first router was dialled
	logAt     time.Time        // when to next log that Connect is waiting
}

const (
	firstWaitLog = time.Second     // delay before Connect first logs that it is waiting
	nextWaitLog  = 5 * time.Second // interval between later "waiting for a router" log entries
)

func newLogin() login { return login{outcome: make(chan error, 1), tried: map[string]error{}} }

// recordDial records that a router is being dialed. The error from an earlier attempt is kept until this one fails
// too.
func (l *login) recordDial(addr string) {
	if _, tried := l.tried[addr]; !tried {
		l.tried[addr] = nil
	}
}

// end reports the result of the login to Connect. Only the first call has an effect.
func (l *login) end(err error) {
	select {
	case l.outcome <- err:
	default:
	}
}

// loginFailed records why the login at addr failed, and ends the login if no router can ever accept it.
func (s *Session) loginFailed(addr string, err error) {
	s.opts.Logger.Debug("login failed", "addr", addr, "err", err)
	s.login.lastError, s.login.tried[addr] = err, err
	hopeless := !slices.ContainsFunc(s.opts.Routers, func(addr string) bool { return !tlsconn.IsConfigError(s.login.tried[addr]) })
	if _, refused := errors.AsType[*RefusedError](err); refused || hopeless {
		s.login.end(err)
	}
}

// loginRefusal returns the error for a rejected hello. A server that requires a ticket must be a shard.
func loginRefusal(addr string, e comms.Error) *RefusedError {
	if e.Code == comms.CodeBadTicket {
		e.Message = addr + " is a shard, not a router; use the client address that px router prints"
	}
	return refusedBy(e)
}

// logLoginWait periodically logs which routers were tried and why they failed.
func (s *Session) logLoginWait(now time.Time) {
	l := &s.login
	if l.began.IsZero() {
		l.began, l.logAt = now, now.Add(firstWaitLog)
	}
	if !now.Before(l.logAt) {
		l.logAt = now.Add(nextWaitLog)
		s.opts.Logger.Warn("waiting for a router", "err", s.unreachable(), "took", now.Sub(l.began).Round(time.Second))
	}
}

// unreachable describes why no login has succeeded so far. Its Err is that of the last attempt.
func (s *Session) unreachable() *UnreachableError {
	e := &UnreachableError{Routers: s.opts.Routers, Err: s.login.lastError}
	for _, addr := range e.Routers {
		why := "not tried yet"
		if err, tried := s.login.tried[addr]; tried {
			why = dialFailureReason(err)
		}
		e.reasons = append(e.reasons, why)
	}
	return e
}
