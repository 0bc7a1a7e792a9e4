package relay

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
)

// proxyRoom is a proxied client's state in one room. The proxy's mu guards it.
type proxyRoom struct {
	proxy      *Proxy
	seat       *client.Seat
	tag        string                // tag of the join_room command
	joinTimer  *time.Timer           // calls onJoinTimeout; nil once the join was answered
	timedOut   bool                  // the client was told to retry; its next join_room resumes the pending join
	granted    *comms.UserJoinedRoom // the shard's response, if it arrived after the timeout
	answered   bool                  // the client's join_room has been accepted or rejected
	charged    bool                  // the room was new, and was charged to the client's quota
	leaveReply []byte                // reply to leave_room; nil until the client leaves

	entered bool // the client was added to the Room; used only by Relay.Run
}

// lateJoinGrace is how long a timed-out join is kept for the client's retry.
const lateJoinGrace = 10 * time.Second

// payer returns whom the client's new rooms are charged to.
func (v *Proxy) payer() limits.Payer { return v.relay.opts.Names.Payer(v.user, v.conn.UserAddr()) }

// chargeNewRoom charges a new room to the client's quota, or returns a rejection if the quota is used up.
func (v *Proxy) chargeNewRoom() error {
	if err := v.relay.opts.Limiter.TakeQuota(limits.RoomQuota, v.payer()); err != nil {
		refused := comms.AsError(err)
		retry := time.Duration(refused.Retry) * time.Millisecond
		return &client.RefusedError{Code: refused.Code, Message: refused.Message, Reason: refused.Reason, Retry: retry}
	}
	return nil
}

// onJoinTimeout tells the client to retry a slow join. If the client has not retried when the timer fires again, the
// join is cancelled.
func (s *proxyRoom) onJoinTimeout() {
	v := s.proxy
	v.mu.Lock()
	waits, timedOut := !s.answered && v.rooms[s.seat.Room] == s, s.timedOut
	switch {
	case waits && timedOut:
		delete(v.rooms, s.seat.Room)
	case waits:
		s.timedOut = true
		s.joinTimer.Reset(lateJoinGrace)
	}
	v.mu.Unlock()
	switch {
	case waits && timedOut:
		v.relay.session.Leave(s.seat) //nolint:errcheck // the join may just have been rejected
	case waits:
		v.conn.reply(errorEvent(nil, comms.CodeNotReady, s.seat.Room), s.tag)
	}
}

// joinPrivate joins a private room that is named after its members. The shard creates such a room on the first join.
// That counts against the quota of the client's address, which the shard does not know, so the router first checks
// whether the room exists.
func (s *proxyRoom) joinPrivate() {
	v := s.proxy
	ctx, cancel := context.WithTimeout(v.conn.Context(), queryTimeout)
	defer cancel()
	_, err := v.relay.session.History(ctx, v.person(), comms.History{Room: s.seat.Room, Limit: 1})
	if v.conn.Context().Err() != nil { // the client has disconnected, so the result may be missing
		return
	}
	if missing, ok := errors.AsType[*client.RefusedError](err); ok && missing.Code == comms.CodeNoRoom {
		if !comms.IsPersonal(s.seat.Room) && v.relay.opts.Names.IsExternal(v.user) { // The router's join would create it.
			v.relay.Do(func() { s.Left(nil, missing) })
			return
		}
		if err := v.chargeNewRoom(); err != nil {
			v.relay.Do(func() { s.Left(nil, err) })
			return
		}
		v.mu.Lock()
		s.charged = true
		v.mu.Unlock()
	}
	v.relay.session.Join(s.seat) //nolint:errcheck // fails only if the router is stopping
	v.mu.Lock()
	in := v.rooms[s.seat.Room] == s
	v.mu.Unlock()
	if !in { // the client left the room before the join was sent, so undo the join
		v.relay.session.Leave(s.seat) //nolint:errcheck // the join may just have been rejected
	}
}

// completeJoin records that the client's join_room has been accepted or rejected, or will never get a reply. The caller
// holds the proxy's mu.
func (s *proxyRoom) completeJoin() {
	s.answered = true
	if s.joinTimer != nil {
		s.joinTimer.Stop()
		s.joinTimer = nil // free the timer, which is as large as the rest of the proxyRoom
	}
}

// Joined implements Subscriber. It sends the reply to the join, followed by the room's records.
func (s *proxyRoom) Joined(a *Room, answer comms.UserJoinedRoom) {
	v := s.proxy
	v.mu.Lock()
	in := v.rooms[s.seat.Room] == s
	if in && s.timedOut {
		s.granted = &answer
		v.mu.Unlock()
		return
	}
	s.completeJoin()
	v.mu.Unlock()
	if in {
		a.addProxy(s, answer)
	}
}

// Left implements Subscriber.
func (s *proxyRoom) Left(a *Room, err error) {
	v := s.proxy
	v.mu.Lock()
	in, answered, timedOut, left := v.rooms[s.seat.Room] == s, s.answered, s.timedOut, s.leaveReply
	var refused *client.RefusedError
	isRefused := errors.As(err, &refused)
	if s.charged && !answered && isRefused { // the shard has not created the room
		v.relay.opts.Limiter.RefundQuota(limits.RoomQuota, v.payer())
	}
	s.completeJoin()
	if in {
		delete(v.rooms, s.seat.Room)
	}
	v.mu.Unlock()
	if a != nil && s.entered {
		s.entered = false
		v.conn.Writer().Detach(a.records, left)
	} else {
		v.conn.Writer().Queue(left)
	}
	v.conn.Writer().Flush()
	switch {
	case !in, timedOut:
	case !answered:
		v.conn.reply(errorEvent(err, comms.CodeNotReady, s.seat.Room), s.tag)
	case isRefused && refused.Code == comms.CodeReplaced:
		v.conn.send(errorEvent(err, "", s.seat.Room))
	default:
		ticket := v.conn.Ticket()
		v.conn.send(comms.RoomMoved{
			Partition: membership.Partition(s.seat.Room), Rooms: []string{s.seat.Room},
			Shard: v.relay.opts.Name, Addr: v.conn.PublicAddr(), Ticket: ticket.Ticket, Expires: ticket.Expires,
		})
	}
}

// Posted implements Subscriber. A newly stored record reaches the client through the room's ring buffer, like any other
// record. If the shard reports a duplicate of an older record, Posted sends that record itself.
func (s *proxyRoom) Posted(e client.Said) {
	var refused *client.RefusedError
	switch {
	case errors.As(e.Err, &refused):
		s.proxy.conn.send(comms.Error{Code: refused.Code, Message: refused.Message, Room: e.Record.Room, ID: e.Record.ID, Retry: e.Retry})
	case e.Line != "":
		s.proxy.conn.write([]byte(e.Line + "\r\n"))
	}
	s.proxy.shrinkBacklog(e.Record)
}

// shrinkBacklog removes a record from the client's backlog once it has been stored or rejected.
func (v *Proxy) shrinkBacklog(p client.Pending) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.backlog -= commandSize + len(p.Content)
	v.mu.Broadcast()
}
