package relay

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/router/internal/cond"
)

// Proxy relays the rooms of a px client that cannot reach the shards; see Conn.PublicAddr. To the client, the router
// looks like a shard that serves all its rooms.
//
// The client resends unacknowledged messages, possibly through another router, and none may be stored twice. Its
// subscription to a room (its seat) is therefore granted by the shard, and never renewed by the router. When the room
// moves to another shard, the client is told that the room has moved to this router. The client rejoins, and only
// then resends its messages; see comms.Person.
type Proxy struct {
	conn       clientConn
	relay      *Relay
	user, key  string        // user name and public key; key is "" for a guest
	client     string        // ID that the client program sent in its hello
	querySlots chan struct{} // semaphore for commands that wait for a shard

	mu      cond.Mutex
	rooms   map[string]*proxyRoom // rooms that the client has joined or is joining, by name
	backlog int                   // bytes of unacknowledged messages, in all rooms
}

// disconnectGrace is how long a user stays present after the connection is lost. Shards use the same delay.
const disconnectGrace = 5 * time.Second

// NewProxy creates the proxy for a connection that has sent hello with a ticket. key is the public key in that
// ticket, or "" for a guest.
func NewProxy(r *Relay, c Conn, hello comms.Hello, key string) *Proxy {
	return &Proxy{
		conn: clientConn{c}, relay: r, user: hello.User, key: key, client: cmp.Or(hello.Client, comms.NewSessionID()),
		querySlots: make(chan struct{}, maxQueries), rooms: map[string]*proxyRoom{},
	}
}

// person returns the user on whose behalf the relay acts. It is not a field, to keep a Proxy small.
func (v *Proxy) person() comms.Person { return comms.Person{User: v.user, Key: v.key} }

// Handle executes a command that a shard would normally serve. It returns false for other commands, which the router
// handles itself. Only the connection's reader calls Handle and Close.
func (v *Proxy) Handle(command comms.Command, tag string) bool {
	if !v.mu.Await(v.conn.Context(), comms.LobbyTimeout, func() bool { return v.backlog <= maxBacklog }) {
		v.conn.Cancel() // the backlog is stuck, or the connection has ended
	}
	switch command := command.(type) {
	case comms.JoinRoom:
		v.join(command, tag)
	case comms.LeaveRoom:
		v.leave(command, tag)
	case comms.SendMessage:
		v.post(client.Pending{
			Room: command.Room, ID: command.ID, Content: command.Content, Seen: command.Seen, Kind: comms.KindMessage,
			Answers: command.Answers, AnswersTime: command.AnswersTime, InThread: command.InThread, File: command.File,
			Here: command.Here, Everyone: command.Everyone, AfterFile: command.AfterFile, NoWait: command.NoWait,
			Literal: command.Literal,
		}, command.Again)
	case comms.SetTopic:
		v.post(client.Pending{Room: command.Room, ID: command.ID, Content: command.Topic, Seen: command.Seen, Topic: true, Kind: comms.KindTopic}, command.Again)
	case comms.History:
		v.forwardPage(command.Room, "", tag, func(ctx context.Context) (comms.Event, error) {
			page, err := v.relay.session.History(ctx, v.person(), command)
			page.Tag = "" // drop the tag of the relay's own request
			return page, err
		})
	case comms.SearchRoom:
		v.forwardPage(command.Room, command.Also, tag, func(ctx context.Context) (comms.Event, error) {
			page, err := v.relay.session.Search(ctx, v.person(), command)
			page.Tag = "" // drop the tag of the relay's own request
			return page, err
		})
	case comms.ListThreads:
		v.forwardPage(command.Room, "", tag, func(ctx context.Context) (comms.Event, error) {
			list, err := v.relay.session.Threads(ctx, v.person(), command)
			list.Tag = "" // drop the tag of the relay's own request
			return list, err
		})
	case comms.ListUnread:
		v.forward(command.Room, tag, comms.CodeNotReady, func(ctx context.Context) (comms.Event, error) {
			list, err := v.relay.session.Unread(ctx, v.person(), command)
			list.Tag = "" // drop the tag of the relay's own request
			return list, err
		})
	case comms.SetFact:
		v.forward(command.Room, tag, comms.CodeUnknownFate, func(ctx context.Context) (comms.Event, error) {
			who := v.person()
			if command.Key == comms.FactAway { // applies to one of the user's clients
				who.Client = v.client
			}
			done, err := v.relay.session.SetFact(ctx, who, command)
			done.Tag = "" // drop the tag of the relay's own request
			return done, err
		})
	case comms.ListFacts:
		v.forward(command.Room, tag, comms.CodeNotReady, func(ctx context.Context) (comms.Event, error) {
			facts, err := v.relay.session.Facts(ctx, v.person(), command.Room)
			facts.Tag = "" // drop the tag of the relay's own request
			return facts, err
		})
	case comms.Whois:
		v.forward(command.Room, tag, comms.CodeNotReady, func(ctx context.Context) (comms.Event, error) {
			status, err := v.relay.session.Whois(ctx, v.person(), command.Room)
			status.Tag = "" // drop the tag of the relay's own request
			return status, err
		})
	case comms.CreateRoom:
		v.forward(command.Room, tag, comms.CodeUnknownFate, func(ctx context.Context) (comms.Event, error) {
			if err := v.chargeNewRoom(); err != nil {
				return nil, err
			}
			made, err := v.relay.session.Create(ctx, v.person(), command)
			if err != nil {
				v.relay.opts.Limiter.RefundQuota(limits.RoomQuota, v.payer())
			}
			return made, err
		})
	case comms.Locate:
		if command.At != "" {
			return false
		}
		v.forward(command.Room, tag, comms.CodeNotReady, func(ctx context.Context) (comms.Event, error) {
			at, err := v.relay.session.Where(ctx, command.Room)
			at.Addr = v.conn.PublicAddr()
			return at, err
		})
	default:
		return false
	}
	return true
}

// join asks the room's shard to add the client's user to the room.
func (v *Proxy) join(c comms.JoinRoom, tag string) {
	if v.resumeJoin(c, tag) {
		return
	}
	s := &proxyRoom{proxy: v, tag: tag}
	s.seat = &client.Seat{Room: c.Room, User: v.user, Key: v.key, Client: v.client, After: c.After, Data: s}
	if err := CheckPrivateName(c.Room, v.person()); err != nil {
		v.conn.reply(errorEvent(err, "", c.Room), tag)
		return
	}
	v.mu.Lock()
	refusal := comms.Error{Room: c.Room}
	switch {
	case v.rooms[c.Room] != nil:
		refusal.Code, refusal.Message = comms.CodeJoined, "you have already joined the room"
	case !roomlist.HasSpace(v.rooms, v.user, c.Room):
		refusal.Code, refusal.Message = roomlist.ErrFull.Code, roomlist.ErrFull.Message
	default:
		v.rooms[c.Room] = s
		s.joinTimer = time.AfterFunc(queryTimeout, s.onJoinTimeout)
	}
	v.mu.Unlock()
	switch {
	case refusal.Code != "":
		v.conn.reply(refusal, tag)
	case comms.RoomPeople(c.Room) != nil:
		v.relay.opts.Go(s.joinPrivate)
	default:
		v.relay.session.Join(s.seat) //nolint:errcheck // fails only if the router is stopping
	}
}

// resumeJoin resumes an earlier join that timed out, and reports whether there was one. If each retry started a new
// join, a client could never join a room on a slow shard.
func (v *Proxy) resumeJoin(c comms.JoinRoom, tag string) bool {
	v.mu.Lock()
	s := v.rooms[c.Room]
	if s == nil || !s.timedOut {
		v.mu.Unlock()
		return false
	}
	after := s.seat.After
	if same := after == c.After || after != nil && c.After != nil && *after == *c.After; !same {
		delete(v.rooms, c.Room)
		v.mu.Unlock()
		v.relay.session.Leave(s.seat) //nolint:errcheck // the join may just have been rejected
		return false
	}
	s.timedOut, s.tag = false, tag
	s.joinTimer.Reset(queryTimeout)
	granted := s.granted
	v.mu.Unlock()
	if granted != nil {
		v.relay.Do(func() {
			if a := v.relay.rooms[c.Room]; a != nil {
				s.Joined(a, *granted)
			}
		})
	}
	return true
}

// awaitAcks waits briefly until all of the client's pending messages are stored or rejected.
func (v *Proxy) awaitAcks() {
	ctx, cancel := context.WithTimeout(v.conn.Context(), progressTimeout)
	defer cancel()
	if v.mu.Await(ctx, progressTimeout, func() bool { return v.backlog == 0 }) {
		v.conn.Writer().WaitWritten(ctx) //nolint:errcheck // times out if the client is not reading
	}
}

// leave leaves a room. It first waits briefly for the client's pending messages to be stored or rejected.
func (v *Proxy) leave(c comms.LeaveRoom, tag string) {
	v.awaitAcks()
	v.mu.Lock()
	s := v.rooms[c.Room]
	delete(v.rooms, c.Room)
	in := s != nil && s.answered
	if s != nil {
		s.seat.Back = c.Back
	}
	if in {
		s.leaveReply = comms.AppendAnswer(nil, comms.RoomLeft{Room: c.Room}, tag)
	}
	v.mu.Unlock()
	if !in {
		v.conn.reply(comms.Error{Code: comms.CodeNotJoined, Message: "you are not in the room", Room: c.Room}, tag)
	}
	if s != nil {
		v.relay.session.Leave(s.seat) //nolint:errcheck // if the subscription has already ended, proxyRoom.Left still sends the reply
	}
}

// post sends a record to the room's shard. again means that the record may already be stored by an earlier attempt.
func (v *Proxy) post(p client.Pending, again bool) {
	v.mu.Lock()
	s := v.rooms[p.Room]
	if s != nil && !s.answered {
		s = nil
	}
	if s != nil {
		v.backlog += commandSize + len(p.Content)
	}
	v.mu.Unlock()
	refusal := comms.Error{Room: p.Room, ID: p.ID}
	switch {
	case p.ID == "":
		refusal.Code, refusal.Message = comms.CodeBadID, "the message has no \"id\" field; give each message a unique ID"
	case s == nil:
		refusal.Code, refusal.Message = comms.CodeNotJoined, "join the room before you post in it"
	case v.relay.session.Post(s.seat, p, again) != nil:
		// The room has moved to another shard, and the client is being notified of that.
		refusal.Code, refusal.Message, refusal.Retry = comms.CodeNotReady, "the room is moving to another shard; join the room again", 200
	default:
		return
	}
	if s != nil {
		v.shrinkBacklog(p)
	}
	v.conn.send(refusal)
}

// Close removes the client from its rooms. After a quit, it first waits for pending messages. After a lost
// connection, it delays leaving by disconnectGrace, because the client may reconnect at once.
func (v *Proxy) Close(connLost bool) {
	if !connLost {
		v.awaitAcks()
	}
	v.mu.Lock()
	rooms := v.rooms
	v.rooms = nil
	v.mu.Unlock()
	leave := func() {
		for _, s := range rooms {
			v.relay.session.Leave(s.seat) //nolint:errcheck // the user may already have left the room
		}
	}
	if connLost {
		time.AfterFunc(disconnectGrace, leave)
	} else {
		leave()
	}
}
