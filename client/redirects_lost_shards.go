package client

import (
	"cmp"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

const (
	maxRedirects       = 2                      // consecutive redirects to follow before asking a router
	suspectJoinTimeout = 500 * time.Millisecond // timeout for the first join at a shard that was recently unresponsive
)

// moveTo detaches the room from its current shard and schedules a join at addr, no earlier than notBefore. If addr is
// empty, a router is asked for the shard. A room that is being left is dropped instead, since no other shard lists
// the user in it.
func (r *room) moveTo(addr string, notBefore time.Time) {
	if r.leave.begun {
		r.drop(nil)
		return
	}
	r.state, r.shard = stateIdle, nil
	r.locating.hint, r.locating.retryAt = addr, notBefore
}

// handleRedirect handles a shard's response that another shard owns the room.
func (r *room) handleRedirect(e comms.Redirect) {
	if e.Epoch != 0 && e.Epoch < r.epoch {
		e.Addr = "" // Ignore the address: the redirect's epoch is older than one already seen.
	}
	if e.Epoch > r.epoch {
		// The epoch is newer than any seen before, so the redirect's target has recently acquired the room and is
		// alive.
		delete(r.session.shards.suspects, e.Addr)
	}
	pause := milliseconds(e.Retry)
	r.locating.redirects++
	if e.Addr == "" || r.locating.redirects > maxRedirects {
		r.locating.redirects = 0
		r.retryLater(errors.New("the room is moving to another shard"), pause)
		return
	}
	r.moveTo(e.Addr, time.Now().Add(pause))
}

// retryLater ends an attempt that failed with err, and schedules the next one with exponential backoff, after at
// least minPause.
func (r *room) retryLater(err error, minPause time.Duration) {
	r.moveTo("", time.Now().Add(max(minPause, backoff(r.locating.failures))))
	r.locating.failures++
	r.lastErr = err
	if !r.leave.begun {
		r.reportOutage(err)
	}
}

// reportOutage emits a RoomLink reporting that no shard serves the room. It does so once per outage, and again if a
// later rejection gives a better reason.
func (r *room) reportOutage(err error) {
	if r.outage == nil || isBetterReason(err, r.outage) {
		r.outage = err
		r.session.events.add(RoomLink{Room: r.name, State: LinkReconnecting, Err: err})
	}
}

// isBetterReason reports whether err tells the user more about an outage than the reported error.
func isBetterReason(err, reported error) bool {
	refusal, isRefusal := errors.AsType[*RefusedError](err)
	if !isRefusal {
		return false
	}
	_, namesRelay := errors.AsType[unreachableRelayError](err)
	if refusal.Code == comms.CodeNotReady && !namesRelay { // A shard that is not ready explains nothing, and soon is.
		return false
	}
	earlier, wasRefusal := errors.AsType[*RefusedError](reported)
	return !wasRefusal || earlier.Code != refusal.Code
}

// connectionLost starts locating the room again after its connection has closed. A shard that was serving the room is
// retried once immediately, in case only the network failed.
func (r *room) connectionLost(err error) {
	wasServed := r.state == stateUp
	addr := cmp.Or(r.shard.replaces, r.shard.addr) // If the connection stood in for another relaying router, try that one.
	r.retryLater(err, 0)
	if wasServed {
		r.locating.hint, r.locating.retryAt = addr, time.Time{}
	}
}

// tlsMismatchTimeout is how long calls keep retrying when a room's shard does not match the client's TLS settings. A
// shard whose TLS settings differ from the rest of its cluster cannot keep serving rooms, but routers may briefly
// direct clients to it.
const tlsMismatchTimeout = 4 * time.Second

// shardLost closes a shard connection that failed with err. Its rooms start locating their shard again.
func (s *Session) shardLost(l *link, err error) {
	if l.closed {
		return // The loss of this connection has already been handled.
	}
	err = cmp.Or(s.unreachableRelay(l, err), err)
	l.err = err
	s.closeShard(l)
	if s.closing {
		return // The shard disconnected in response to Quit.
	}
	s.dirty.markAll()
	for _, r := range s.rooms {
		if r.shard != l {
			continue
		}
		joinHasWaited := !r.hasJoinedOnce() && time.Since(r.join.began) > tlsMismatchTimeout
		if joinHasWaited && tlsconn.IsConfigError(err) {
			r.drop(err) // Join returns the error.
		} else {
			r.connectionLost(err)
		}
	}
}

// closeShard closes a shard connection and removes it from the session.
func (s *Session) closeShard(l *link) {
	l.close()
	delete(s.shards.links, l.addr)
	s.fallBack(l)
}

// markSuspect records that a room has just abandoned the unresponsive shard on l, and sets joinLimit as the timeout for
// the next join there. It closes the connection if no other room uses it, so that a room that is directed back to the
// shard gets a new connection and does not wait behind data queued on the old one.
func (s *Session) markSuspect(l *link, joinLimit time.Duration) {
	s.shards.suspects[l.addr] = joinLimit
	for _, r := range s.rooms {
		if r.shard == l {
			return
		}
	}
	s.closeShard(l)
}
