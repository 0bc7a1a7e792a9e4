package router

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// errorNoticeInterval is the minimum time between errors that are shown to a legacy client as chat messages.
const toldEvery = time.Second

func newOriginal(c *conn) *original {
	return &original{conn: c, relay: c.router.relay(), user: c.user, stays: map[string]*stay{}}
}

// handle executes a command, or passes it to the relay, which replies later. It blocks while the client's backlog is
// full, so that further commands are not read. Only the connection's reader calls handle and close.
func (o *original) do(command comms.Command) {
	if !o.mu.await(o.conn.ctx, comms.LobbyTimeout, func() bool { return o.backlog <= maxBacklog }) {
		// The client may have disconnected: its EOF is queued behind the unread commands.
		o.conn.cancel()
		return
	}
	switch command := command.(type) {
	case comms.JoinRoom:
		o.join(command.Room)
	case comms.LeaveRoom:
		o.leave(command.Room)
	case comms.SendMessage:
		o.say(command)
	}
}

// join requests a seat in a room.
func (o *original) join(room string) {
	s := &stay{client: o}
	s.seat = &client.Seat{Room: room, User: o.user, Data: s}
	err := refuseByName(room, comms.Person{User: o.user})
	if outside := o.conn.router.opts.Names.CheckLogin(o.user, ""); outside != nil {
		err = &client.RefusedError{Code: comms.AsError(outside).Code, Message: comms.AsError(outside).Message}
	}
	o.mu.Lock()
	switch {
	case err != nil:
	case o.stays[room] != nil:
		err = &client.RefusedError{Code: comms.CodeJoined, Message: "you are in the room already"}
	case len(o.stays) >= maxStays:
		err = &client.RefusedError{Code: comms.CodeTooMany, Message: "you can be in 1000 rooms; leave one first"}
	default:
		o.stays[room] = s
		o.backlog += commandSize
	}
	o.mu.Unlock()
	if err != nil {
		o.refuse(room, err)
		return
	}
	o.relay.session.Join(s.seat) //nolint:errcheck // fails if the router ends
}

// leave leaves a room, once the client's messages there are stored.
func (o *original) leave(room string) {
	o.mu.Lock()
	s := o.stays[room]
	o.mu.Unlock()
	if s == nil {
		o.refuse(room, client.ErrNotJoined)
		return
	}
	o.mu.await(o.conn.router.ctx, progressWithin, func() bool { return s.messages == 0 })
	if s.forget() {
		o.relay.session.Leave(s.seat) //nolint:errcheck // the seat may have ended, or the router ends
	}
}

// post sends a message to the room's shard.
func (o *original) say(m comms.SendMessage) {
	o.mu.Lock()
	s := o.stays[m.Room]
	if s != nil {
		s.messages++
		o.backlog += commandSize + len(m.Content)
	}
	o.mu.Unlock()
	if s == nil {
		o.refuse(m.Room, client.ErrNotJoined)
		return
	}
	record := client.Pending{Room: m.Room, Content: m.Content, Kind: comms.KindMessage}
	if err := o.relay.session.Post(s.seat, record, false); err != nil {
		s.said(client.Said{Record: record, Err: err})
	}
}

// reject tells the client why a command failed. Legacy clients do not display error events, so the reason is also
// sent as a chat message. Those messages are rate limited, so that a bot that replies to every message does not loop.
func (o *original) refuse(room string, err error) {
	refusal := comms.Error{Code: comms.CodeNotJoined, Message: "join the room first", Room: room}
	var refused *client.RefusedError
	switch {
	case errors.As(err, &refused):
		refusal = refusalOf(err, "", room)
	case !errors.Is(err, client.ErrNotJoined):
		return
	}
	o.conn.send(refusal)
	o.mu.Lock()
	tell := refusal.Code != comms.CodeJoined && time.Since(o.toldAt) >= toldEvery // a duplicate join is harmless
	if tell {
		o.toldAt = time.Now()
	}
	o.mu.Unlock()
	if tell {
		o.conn.send(comms.UserMessage{Room: room, User: comms.NoticeUser, Content: refusal.Message})
	}
}

// close removes a client that has quit or disconnected from its rooms. It first waits for the backlog to be stored,
// as long as there is progress, and for the client's own last messages to be written back to it.
func (o *original) close() {
	o.mu.await(o.conn.router.ctx, progressWithin, func() bool { return o.backlog == 0 })
	ctx, cancel := context.WithTimeout(o.conn.router.ctx, progressWithin)
	defer cancel()
	o.conn.out.Written(ctx) //nolint:errcheck // the connection ends in any case
	o.mu.Lock()
	stays := o.stays
	o.stays = nil
	o.mu.Unlock()
	for _, s := range stays {
		o.relay.session.Leave(s.seat) //nolint:errcheck // the seat may have ended, or the router ends
	}
}

// completeJoin records that the join was answered, and reports whether the client is still in the room.
func (s *stay) answer() (in bool) {
	o := s.client
	o.mu.Lock()
	defer o.mu.Unlock()
	if !s.answered {
		s.answered = true
		o.shrink(commandSize)
	}
	return o.stays[s.seat.Room] == s
}

// joined implements subscriber.
func (s *stay) seated(a *audience, _ comms.UserJoinedRoom) {
	if s.answer() {
		a.enter(s)
	}
}

// left implements subscriber.
func (s *stay) unseated(a *audience, err error) {
	s.answer()
	putOut, entered := s.forget(), s.entered
	if putOut {
		s.client.refuse(s.seat.Room, err)
	}
	if a != nil {
		a.exit(s)
	}
	if putOut && entered { // the client rejoins only if it knows that it has left
		s.client.conn.send(comms.RoomParticipation{Room: s.seat.Room, User: s.client.user, Status: "left"})
	}
}

// posted implements subscriber. It reports only rejections, because a stored message reaches the client through the
// room's ring.
func (s *stay) said(e client.Said) {
	o := s.client
	o.refuse(s.seat.Room, e.Err)
	o.mu.Lock()
	defer o.mu.Unlock()
	s.messages--
	o.shrink(commandSize + len(e.Record.Content))
}

// remove takes the room off the client's list, and reports whether it was listed.
func (s *stay) forget() (wasIn bool) {
	o := s.client
	o.mu.Lock()
	defer o.mu.Unlock()
	wasIn = o.stays[s.seat.Room] == s
	if wasIn {
		delete(o.stays, s.seat.Room)
	}
	return wasIn
}

// shrinkBacklog subtracts n bytes from the backlog. The caller holds mu.
func (o *original) shrink(n int) {
	o.backlog -= n
	o.mu.change()
}
