package botapi

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/ctxtime"
)

const (
	keepAliveInterval = 15 * time.Second
	writeTimeout      = 30 * time.Second
	tokenTimeout      = 10 * time.Second // for a WebSocket's first frame
	pongLifetime      = time.Second      // how long a pong proves that a WebSocket's client is there
	// maxReplay limits what a WebSocket delivers after an absence. Bots for Mattermost do not expect old commands.
	maxReplay = time.Hour
)

// follow runs bot.Follow, and calls keepAlive periodically. Either ends the other.
func (q *request) follow(opts bot.InboxOptions, handle func(bot.Event) error, keepAlive func() error) error {
	defer q.bot.streams.Add(-1)
	if q.bot.streams.Add(1) > maxStreams {
		why := fmt.Sprintf("a token can have %d event streams at a time", maxStreams)
		return &comms.Error{Code: comms.CodeTooMany, Message: why, Retry: 1000}
	}
	from, _ := netip.ParseAddrPort(q.RemoteAddr)
	release, err := q.handler.opts.Admit(from.Addr()) // Follow opens a session of its own.
	if err != nil {
		return statusError{http.StatusTooManyRequests, err.Error()}
	}
	defer release()
	var pinging sync.WaitGroup
	defer pinging.Wait()
	ctx, cancel := context.WithCancel(q.ctx)
	defer cancel()
	pinging.Go(func() {
		defer contain.Guard(ctx)
		defer cancel()
		for ctxtime.Sleep(ctx, keepAliveInterval) == nil && keepAlive() == nil {
		}
	})
	return q.bot.Follow(ctx, opts, handle)
}

// inboxEvent is a server-sent event.
type inboxEvent struct {
	Type      string `json:"type"`
	Reason    string `json:"reason"`
	Cursor    string `json:"cursor"`
	Username  string `json:"username"`
	Channel   string `json:"channel_name"`
	Post      post   `json:"post"`
	EmojiName string `json:"emoji_name,omitempty"`
}

func (s *session) postOfEvent(e bot.Event) post {
	p := s.postObject(e.Message)
	if e.Type != bot.TypeMessage && e.Type != bot.TypeEdit {
		p.ID = s.postID(e.Room, e.Seq, e.TargetTime)
	}
	return p
}

// serveInbox streams the events that the bot has not acknowledged.
func (q *request) serveInbox() (any, error) {
	control := http.NewResponseController(q.w)
	control.SetReadDeadline(time.Time{})
	var mu sync.Mutex
	hasBegun := false
	write := func(text string) error {
		mu.Lock()
		defer mu.Unlock()
		if !hasBegun {
			q.w.Header().Set("Content-Type", "text/event-stream")
			q.w.Header().Set("X-Accel-Buffering", "no")
		}
		hasBegun = true
		control.SetWriteDeadline(time.Now().Add(writeTimeout))
		fmt.Fprint(q.w, text)
		return control.Flush()
	}
	keepAlive := func() error { return write(":\n\n") }
	opts := bot.InboxOptions{Manual: true, All: q.isSet("all")}
	opts.Ready = func() { keepAlive() } //nolint:errcheck // The next write fails too.
	err := q.follow(opts, func(e bot.Event) error {
		out := inboxEvent{Type: e.Type, Reason: e.Reason, Cursor: e.Cursor, Username: e.User, Channel: e.Room}
		if e.Type == bot.TypeReaction || e.Type == bot.TypeUnreaction {
			out.EmojiName, e.Text = emojiName(e.Text), ""
		}
		out.Post = q.bot.postOfEvent(e)
		return write("data: " + jsonText(out) + "\n\n")
	}, keepAlive)
	if hasBegun {
		return nil, nil // The next connection gets the reason.
	}
	return nil, err
}

func (q *request) acknowledge() (any, error) {
	body, err := decode[struct{ Cursor string }](q)
	if err != nil {
		return nil, err
	}
	return statusOK(), q.bot.Acknowledge(q.ctx, body.Cursor)
}

// jsonText encodes a value of this package, which cannot fail.
func jsonText(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

// action is a frame from a WebSocket's client.
type action struct {
	Seq    int64  `json:"seq"`
	Action string `json:"action"`
	Data   struct {
		typing
		Token string `json:"token"`
	} `json:"data"`
}

type actionReply struct {
	Status string            `json:"status"`
	Seq    int64             `json:"seq_reply"`
	Data   map[string]string `json:"data,omitempty"`
	Error  *appError         `json:"error,omitempty"`
}

type socketEvent struct {
	Event     string            `json:"event"`
	Seq       int64             `json:"seq"`
	Data      map[string]string `json:"data"` // Mattermost nests JSON in strings
	Broadcast struct {
		UserID    string `json:"user_id"`
		ChannelID string `json:"channel_id"`
		TeamID    string `json:"team_id"`
	} `json:"broadcast"`
}

// socket is Mattermost's WebSocket. Its clients acknowledge nothing, so an event counts as handled once it is written.
type socket struct {
	*request
	conn  *websocket.Conn
	seq   int64
	tasks sync.WaitGroup // the reader and the pings

	mu     sync.Mutex
	pongAt time.Time
	pong   chan struct{} // is closed and replaced at each pong
}

func (q *request) serveSocket() (any, error) {
	if token := bearerToken(q.Request); token != "" {
		release, err := q.logIn(token)
		if err != nil {
			return nil, err
		}
		defer release()
	}
	s := &socket{request: q, pong: make(chan struct{})}
	// Mattermost's clients send various origins. A page on another site gains nothing, because cookies are ignored.
	opts := &websocket.AcceptOptions{InsecureSkipVerify: true, OnPongReceived: s.notePong}
	conn, err := websocket.Accept(q.w, q.Request, opts)
	if err != nil {
		return nil, nil //nolint:nilerr // Accept has responded.
	}
	defer conn.CloseNow()
	s.conn = conn
	if q.bot == nil {
		release, err := s.awaitToken()
		if err != nil {
			return nil, nil //nolint:nilerr // The client has got the reason in a frame.
		}
		defer release()
	}
	s.run()
	return nil, nil
}

func (s *socket) awaitToken() (release func(), err error) {
	ctx, cancel := context.WithTimeout(s.ctx, tokenTimeout)
	defer cancel()
	var first action
	if err = wsjson.Read(ctx, s.conn, &first); err == nil {
		release, err = s.logIn(first.Data.Token)
		s.reply(first, err)
	}
	return release, err
}

func (s *socket) run() {
	defer s.tasks.Wait()
	defer s.conn.CloseNow()
	var cancel func()
	s.ctx, cancel = context.WithCancel(s.ctx)
	defer cancel()
	s.tasks.Go(func() {
		defer contain.Guard(s.ctx)
		defer cancel()
		for {
			var next action
			if wsjson.Read(s.ctx, s.conn, &next) != nil {
				return
			}
			s.reply(next, s.perform(next))
		}
	})
	hello := socketEvent{Event: "hello", Data: map[string]string{"connection_id": strings.ToLower(rand.Text())}}
	hello.Data["server_version"] = serverVersion
	hello.Broadcast.UserID = s.bot.ids.user(s.bot.User())
	if s.send(hello) != nil {
		return
	}
	opts := bot.InboxOptions{All: true, Since: time.Now().Add(-maxReplay)}
	s.follow(opts, s.deliver, s.awaitPong) //nolint:errcheck // The next connection gets the reason.
}

func (s *socket) notePong(context.Context, []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.pong)
	s.pongAt, s.pong = time.Now(), make(chan struct{})
}

// awaitPong returns nil once the client has shown that it is there. Any pong will do: Mattermost's Go client does not
// echo the ping's payload, which Conn.Ping waits for.
func (s *socket) awaitPong() error {
	s.mu.Lock()
	pongAt, pong := s.pongAt, s.pong
	s.mu.Unlock()
	if time.Since(pongAt) < pongLifetime {
		return nil
	}
	ended := make(chan error, 1)
	s.tasks.Go(func() {
		defer contain.Recover(func() { ended <- contain.ErrPanic })
		ctx, cancel := context.WithTimeout(s.ctx, writeTimeout)
		defer cancel()
		ended <- s.conn.Ping(ctx)
	})
	select {
	case <-pong:
		return nil
	case err := <-ended:
		return err
	}
}

func (s *socket) perform(a action) error {
	switch a.Action {
	case "authentication_challenge", "ping":
		return nil
	case "user_typing":
		ctx, cancel := context.WithTimeout(s.ctx, time.Second)
		defer cancel()
		return s.bot.showTyping(ctx, a.Data.ChannelID)
	}
	return statusError{http.StatusNotImplemented, "px does not support this action"}
}

func (s *socket) reply(to action, err error) {
	reply := actionReply{Status: "OK", Seq: to.Seq}
	if err != nil {
		described, _ := describe(err)
		reply.Status, reply.Error = "FAIL", new(newAppError(described))
	} else if to.Action == "ping" {
		reply.Data = map[string]string{"text": "pong"}
	}
	s.write(reply) //nolint:errcheck // A failed write closes the connection.
}

func (s *socket) write(frame any) error {
	ctx, cancel := context.WithTimeout(s.ctx, writeTimeout)
	defer cancel()
	return wsjson.Write(ctx, s.conn, frame)
}

func (s *socket) send(e socketEvent) error {
	e.Seq = s.seq
	s.seq++
	return s.write(e)
}

func (s *socket) deliver(e bot.Event) error {
	p, c := s.bot.postOfEvent(e), s.bot.channelObject(s.ctx, e.Room)
	out := socketEvent{Data: map[string]string{}}
	out.Broadcast.ChannelID = c.ID
	switch e.Type {
	case bot.TypeMessage:
		out.Event, out.Data = "posted", map[string]string{
			"post": jsonText(p), "sender_name": "@" + e.User, "team_id": c.TeamID,
			"channel_type": c.Type, "channel_name": c.Name, "channel_display_name": c.DisplayName,
		}
		if e.Reason == comms.ReasonMention || e.Reason == comms.ReasonDirect {
			out.Data["mentions"] = jsonText([]string{s.bot.ids.user(s.bot.User())})
		}
	case bot.TypeEdit:
		p.UpdateAt = time.Now().UnixMilli() // matterbridge drops a post that equals an earlier one, as after undoing an edit.
		out.Event, out.Data["post"] = "post_edited", jsonText(p)
	case bot.TypeDelete:
		p.DeleteAt = e.Time
		out.Event, out.Data["post"] = "post_deleted", jsonText(p)
	case bot.TypeReaction:
		out.Event, out.Data["reaction"] = "reaction_added", jsonText(s.bot.reactionObject(p, e.User, e.Text))
	case bot.TypeUnreaction:
		out.Event, out.Data["reaction"] = "reaction_removed", jsonText(s.bot.reactionObject(p, e.User, e.Text))
	case bot.TypeGap:
		out.Event, out.Data["reason"] = "gap", e.Text
	default:
		return nil
	}
	if err := s.awaitPong(); err != nil { // Writing to a host that is asleep or cut off would succeed, and lose the event.
		return err
	}
	return s.send(out)
}
