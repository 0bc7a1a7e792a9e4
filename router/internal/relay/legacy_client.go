package relay

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/router/internal/cond"
)

// Legacy is a client of the original Positivity Exchange protocol. It joins rooms through the relay, under the
// guest name from the router's greeting.
type Legacy struct {
	conn  clientConn
	relay *Relay
	user  string

	mu              cond.Mutex
	lastErrorNotice time.Time              // when an error was last sent as a chat message
	rooms           map[string]*legacyRoom // rooms that the client has joined or is joining, by name
	backlog         int                    // bytes of unanswered joins, and of messages neither stored nor rejected
}

// legacyRoom is a legacy client's state in one room, starting with its join_room. The client's mu guards it.
type legacyRoom struct {
	client   *Legacy
	seat     *client.Seat
	answered bool // the shard has accepted or rejected the join
	messages int  // number of the client's messages in this room that are not stored yet
	entered  bool // the client was added to the Room; used only by Relay.Run
}

// errorNoticeInterval is the minimum time between errors that are shown to a legacy client as chat messages.
const errorNoticeInterval = time.Second

// NewLegacy creates the state for a connection that has sent a room command without a hello.
func NewLegacy(r *Relay, c Conn, user string) *Legacy {
	return &Legacy{conn: clientConn{c}, relay: r, user: user, rooms: map[string]*legacyRoom{}}
}

// Handle executes a command, or passes it to the relay, which replies later. It blocks while the client's backlog is
// full, so that further commands are not read. Only the connection's reader calls Handle and Close.
func (o *Legacy) Handle(command comms.Command) {
	if !o.mu.Await(o.conn.Context(), comms.LobbyTimeout, func() bool { return o.backlog <= maxBacklog }) {
		// The backlog is stuck, so close the connection. The client may already have disconnected, which would go
		// unnoticed because its EOF is queued behind the unread commands.
		o.conn.Cancel()
		return
	}
	switch command := command.(type) {
	case comms.JoinRoom:
		o.join(command.Room)
	case comms.LeaveRoom:
		o.leave(command.Room)
	case comms.SendMessage:
		o.post(command)
	}
}

// join asks the room's shard to add the client's user to the room.
func (o *Legacy) join(room string) {
	s := &legacyRoom{client: o}
	s.seat = &client.Seat{Room: room, User: o.user, Data: s}
	err := CheckPrivateName(room, comms.Person{User: o.user})
	if outside := o.relay.opts.Names.CheckLogin(o.user, ""); outside != nil {
		err = &client.RefusedError{Code: comms.AsError(outside).Code, Message: comms.AsError(outside).Message}
	}
	o.mu.Lock()
	switch {
	case err != nil:
	case o.rooms[room] != nil:
		err = &client.RefusedError{Code: comms.CodeJoined, Message: "you have already joined the room"}
	case !roomlist.HasSpace(o.rooms, o.user, room):
		err = &client.RefusedError{Code: roomlist.ErrFull.Code, Message: roomlist.ErrFull.Message}
	default:
		o.rooms[room] = s
		o.backlog += commandSize
	}
	o.mu.Unlock()
	if err != nil {
		o.sendRejection(room, err)
		return
	}
	o.relay.session.Join(s.seat) //nolint:errcheck // fails only if the router is stopping
}

// leave leaves a room, once the client's messages there are stored.
func (o *Legacy) leave(room string) {
	o.mu.Lock()
	s := o.rooms[room]
	o.mu.Unlock()
	if s == nil {
		o.sendRejection(room, client.ErrNotJoined)
		return
	}
	o.mu.Await(o.relay.ctx, progressTimeout, func() bool { return s.messages == 0 })
	if s.remove() {
		o.relay.session.Leave(s.seat) //nolint:errcheck // the user may already have left the room, or the router is stopping
	}
}

// post sends a message to the room's shard.
func (o *Legacy) post(m comms.SendMessage) {
	o.mu.Lock()
	s := o.rooms[m.Room]
	if s != nil {
		s.messages++
		o.backlog += commandSize + len(m.Content)
	}
	o.mu.Unlock()
	if s == nil {
		o.sendRejection(m.Room, client.ErrNotJoined)
		return
	}
	record := client.Pending{Room: m.Room, Content: m.Content, Kind: comms.KindMessage}
	if err := o.relay.session.Post(s.seat, record, false); err != nil {
		s.Posted(client.Said{Record: record, Err: err})
	}
}

// sendRejection tells the client why a command failed. Legacy clients do not display error events, so the reason is also
// sent as a chat message. Those messages are rate limited, so that a bot that replies to every message does not loop.
func (o *Legacy) sendRejection(room string, err error) {
	refusal := comms.Error{Code: comms.CodeNotJoined, Message: "join the room first", Room: room}
	var refused *client.RefusedError
	switch {
	case errors.As(err, &refused):
		refusal = errorEvent(err, "", room)
	case !errors.Is(err, client.ErrNotJoined):
		return
	}
	o.conn.send(refusal)
	o.mu.Lock()
	tell := refusal.Code != comms.CodeJoined && time.Since(o.lastErrorNotice) >= errorNoticeInterval // a duplicate join is harmless, so the user is not told
	if tell {
		o.lastErrorNotice = time.Now()
	}
	o.mu.Unlock()
	if tell {
		o.conn.send(comms.UserMessage{Room: room, User: comms.NoticeUser, Content: refusal.Message})
	}
}

// Close removes a client that has quit or disconnected from its rooms. It first waits for the backlog to be stored,
// as long as there is progress, and for the client's own last messages to be written back to it.
func (o *Legacy) Close() {
	o.mu.Await(o.relay.ctx, progressTimeout, func() bool { return o.backlog == 0 })
	ctx, cancel := context.WithTimeout(o.relay.ctx, progressTimeout)
	defer cancel()
	o.conn.Writer().WaitWritten(ctx) //nolint:errcheck // the connection is closed either way
	o.mu.Lock()
	rooms := o.rooms
	o.rooms = nil
	o.mu.Unlock()
	for _, s := range rooms {
		o.relay.session.Leave(s.seat) //nolint:errcheck // the user may already have left the room, or the router is stopping
	}
}

// completeJoin records that the shard has accepted or rejected the join, and reports whether the client is still in the
// room.
func (s *legacyRoom) completeJoin() (in bool) {
	o := s.client
	o.mu.Lock()
	defer o.mu.Unlock()
	if !s.answered {
		s.answered = true
		o.shrinkBacklog(commandSize)
	}
	return o.rooms[s.seat.Room] == s
}

// Joined implements Subscriber.
func (s *legacyRoom) Joined(a *Room, _ comms.UserJoinedRoom) {
	if s.completeJoin() {
		a.addLegacy(s)
	}
}

// Left implements Subscriber.
func (s *legacyRoom) Left(a *Room, err error) {
	s.completeJoin()
	evicted, entered := s.remove(), s.entered
	if evicted {
		s.client.sendRejection(s.seat.Room, err)
	}
	if a != nil {
		a.removeLegacy(s)
	}
	if evicted && entered { // the client rejoins only if it knows that it has left
		s.client.conn.send(comms.RoomParticipation{Room: s.seat.Room, User: s.client.user, Status: "left"})
	}
}

// Posted implements Subscriber. It reports only rejections, because a stored message reaches the client through the
// room's ring.
func (s *legacyRoom) Posted(e client.Said) {
	o := s.client
	o.sendRejection(s.seat.Room, e.Err)
	o.mu.Lock()
	defer o.mu.Unlock()
	s.messages--
	o.shrinkBacklog(commandSize + len(e.Record.Content))
}

// remove deletes the room from the client's map of rooms, and reports whether it was in the map.
func (s *legacyRoom) remove() (wasIn bool) {
	o := s.client
	o.mu.Lock()
	defer o.mu.Unlock()
	wasIn = o.rooms[s.seat.Room] == s
	if wasIn {
		delete(o.rooms, s.seat.Room)
	}
	return wasIn
}

// shrinkBacklog subtracts n bytes from the backlog. The caller holds mu.
func (o *Legacy) shrinkBacklog(n int) {
	o.backlog -= n
	o.mu.Broadcast()
}
