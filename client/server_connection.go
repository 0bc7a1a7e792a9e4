package client

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/resources/contain"
)

// link is one connection, to a router or a shard. Only the loop uses it.
type link struct {
	session    *Session
	addr       string        // address that was dialled
	name       string        // server name; empty until the hello is accepted
	ticket     string        // signed credential presented to the shard on this connection
	conn       *comms.Conn   // nil until the dial completes
	writer     *writer       // writes commands to conn; nil until the dial completes
	cancel     func()        // cancels the dial or closes the connection
	readerDone chan struct{} // closed when the reader has stopped
	welcomed   bool          // the server has accepted the hello
	closed     bool          // closed by the session; further events are dropped
	err        error         // why a shard connection was lost; set before its requests are completed
	requests   []*request    // commands awaiting responses, oldest first
	traffic    traffic       // detects an unresponsive server
	line       string        // raw protocol line of the event being handled; set only in a Relay
	remote     netip.Addr    // IP address of the server; zero until the dial completes, and if the connection is not TCP
	probedAt   time.Time     // when probeShard sent a ping that has no response yet; zero if none

	// These fields apply only to connections that serve rooms.
	dialedAt time.Time
	replaces string // address of the unreachable router for which this one relays, if any; see relay_fallback.go

	// These fields apply only to routers.
	learned    bool     // addr is not in Options.Routers
	operator   bool     // the hello authenticated with the cluster secret
	routerList []string // the latest comms.RouterList
}

// traffic tracks activity on a connection, to distinguish a slow server from an unresponsive one.
type traffic struct {
	reads           uint64    // number of reads from the connection at the last update
	lastRead        time.Time // time of the last update that saw new data, even a partial event
	unansweredSince time.Time // when the first command since the server's last event was sent; zero if none
}

const (
	idleTimeout         = 75 * time.Second // a connection that receives nothing for this long is closed; servers ping after comms.PingAfter
	responseTimeout     = 3 * time.Second  // a response is overdue after this long if nothing else has arrived
	slowResponseTimeout = 30 * time.Second // a response is overdue after this long even if other data has arrived
)

// update records whether anything was read from conn since the last update.
func (t *traffic) update(conn *comms.Conn, now time.Time) {
	if conn == nil {
		return
	}
	if reads := conn.Reads(); reads != t.reads {
		t.reads, t.lastRead = reads, now
	}
}

// overdue reports whether the response to a command sent at since is overdue. If other data is arriving, the server
// gets more time, because the response may be large or the network slow. Time during which the session paused its
// reads does not count.
func (l *link) overdue(since, now time.Time) bool {
	owed := now.Sub(since)
	if owed <= responseTimeout || !l.session.hasBeenReading(responseTimeout, now) {
		return false
	}
	return now.Sub(l.traffic.lastRead) > responseTimeout || owed > slowResponseTimeout
}

// open starts a goroutine that dials the server, sends the hello and reads. The loop calls handle for each event, and
// lost with the reason when the connection ends.
func (l *link) open(hello comms.Hello, handle func(comms.Event), lost func(error)) {
	ctx, end := context.WithCancel(l.session.ctx)
	l.cancel, l.readerDone = end, make(chan struct{})
	l.session.start(func() {
		defer close(l.readerDone)
		defer end()
		err := l.read(ctx, hello, handle)
		l.session.runFromReader(func() { lost(err) })
	})
}

// read dials the server, sends the hello and passes events to handle. It returns the error that ended the connection.
func (l *link) read(ctx context.Context, hello comms.Hello, handle func(comms.Event)) error {
	s := l.session
	nc, err := s.opts.dial(ctx, l.addr, l.learned)
	if err != nil {
		return err
	}
	conn := comms.NewClientConn(nc)
	defer conn.Close()
	conn.SetIdle(idleTimeout)
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	switch {
	case hello.Ticket == "" && hello.Client == "" && (s.opts.Key != nil || s.opts.Vouch != nil):
		// A hello without a ticket or client ID is for a router. Only routers send the greeting that signHello needs.
		if hello, err = signHello(conn, nc, hello, &s.opts); err != nil {
			return err
		}
	case s.opts.Vouch != nil:
		hello = s.opts.Vouch(hello, "", nil)
	}
	if err := conn.WriteCommand(hello); err != nil {
		return err
	}
	writer := newWriter(conn)
	s.start(writer.run)
	defer writer.finish()
	remote, _ := nc.RemoteAddr().(*net.TCPAddr) // nil yields the zero AddrPort
	s.runFromReader(func() {
		l.conn, l.writer, l.remote, l.operator = conn, writer, remote.AddrPort().Addr().Unmap(), hello.As == comms.AsOperator
	})
	for {
		e, line, err := conn.ReadEventLine()
		if err != nil {
			return err
		}
		contain.Inject("sdk-reader", line)
		switch e := e.(type) {
		case comms.PingEvent:
			writer.send(comms.Pong(e), comms.Person{}, "")
			continue
		case comms.Error:
			if e.Code == comms.CodeTLS {
				return &e
			}
		}
		kept := "" // Only a Relay needs a copy of the line, which the next read overwrites.
		if s.relay != nil {
			kept = string(line)
		}
		s.runFromReader(func() {
			if !l.closed {
				l.traffic.unansweredSince, l.probedAt, l.line = time.Time{}, time.Time{}, kept
				handle(e)
			}
		})
	}
}

// noBinding replaces the TLS channel binding in a login when none is available. Only a router with --behind-proxy
// accepts it.
const noBinding = "none"

// signHello waits for the router's greeting and returns the hello, signed for this specific connection or vouched for
// by a gateway.
func signHello(conn *comms.Conn, nc net.Conn, hello comms.Hello, opts *Options) (comms.Hello, error) {
	binding, err := tlsconn.Binding(nc)
	if err != nil {
		binding = []byte(noBinding)
	}
	e, err := readGreeting(conn, nc)
	if err != nil {
		return hello, err
	}
	greeting, ok := e.(comms.LoginSuccessful)
	if refused, is := e.(comms.Error); is {
		return hello, &refused
	}
	if !ok {
		return hello, errors.New("the server is not a px router")
	}
	if opts.Vouch != nil {
		vouched := opts.Vouch(hello, greeting.Session, binding)
		vouched.Discover = hello.Discover // Vouch may return a new hello.
		return vouched, nil
	}
	return hello.Sign(opts.Key, greeting.Session, binding), nil
}

// lateGreeting is how long readGreeting waits before it checks whether the server requires TLS.
const lateGreeting = 500 * time.Millisecond

// readGreeting returns the server's first event. A server that requires TLS sends nothing until it has received a TLS
// record header, which has five bytes. If the greeting is late, readGreeting therefore sends five spaces: such a server
// responds with comms.CodeTLS, and any other reads them as white space before the hello.
func readGreeting(conn *comms.Conn, nc net.Conn) (comms.Event, error) {
	sent := make(chan struct{})
	timer := time.AfterFunc(lateGreeting, func() {
		defer close(sent)
		nc.Write([]byte("     ")) //nolint:errcheck // the read reports a broken connection
	})
	e, err := conn.ReadGreeting()
	if !timer.Stop() {
		<-sent // After the hello, the spaces would begin a line that times out.
	}
	return e, err
}

// handleWelcome records that the server accepted the hello, and sends the queued requests.
func (l *link) handleWelcome(name string) {
	l.welcomed, l.name = true, name
	for _, r := range l.requests {
		l.sendFor(r.command, r.person, r.addedTag)
	}
}

// ask sends a request, or queues it until the server has accepted the hello.
func (l *link) ask(r *request) {
	if l.session.relay != nil && r.tag == "" {
		r.addedTag = l.session.ids.Next()
		r.tag = r.addedTag
	}
	l.requests = append(l.requests, r)
	if l.welcomed {
		l.sendFor(r.command, r.person, r.addedTag)
	}
}

// dispatchResponse passes e to the matching request and returns that request's command. Servers respond in order, and
// many errors do not identify their command, so the oldest match wins. If nothing matches, e is dropped.
func (l *link) dispatchResponse(e comms.Event) comms.Command {
	room, tag := roomAndTag(e)
	if l.line != "" {
		tag = comms.TagOf(l.line)
	}
	i := slices.IndexFunc(l.requests, func(r *request) bool { return r.matches(e, room, tag) })
	if i < 0 {
		return nil
	}
	if located, ok := e.(comms.Located); ok && located.Shard == l.name && located.Addr != l.addr {
		l.session.shards.public = located.Addr
	}
	r := l.requests[i]
	l.session.dirty.add(r.room) // The response may change the room's state.
	l.requests = slices.Delete(l.requests, i, i+1)
	r.done(e)
	return r.command
}

// send queues a command for the writer. Without an open connection the command is dropped.
func (l *link) send(command comms.Command) { l.sendFor(command, comms.Person{}, "") }

// sendFor is like send, for a command that a Relay sends on behalf of a user.
func (l *link) sendFor(command comms.Command, who comms.Person, tag string) {
	if l.conn == nil || l.closed {
		return
	}
	if l.traffic.unansweredSince.IsZero() {
		l.traffic.unansweredSince = time.Now()
	}
	l.writer.send(command, who, tag)
}

// close closes the connection and completes its pending requests with nil.
func (l *link) close() {
	l.closed = true
	l.cancel()
	waiting := l.requests
	l.requests = nil
	for _, r := range waiting {
		r.done(nil)
	}
}

// room returns the named room if it is joined over this connection. Otherwise it returns nil, and the shard's events
// for that room are dropped, except responses to requests.
func (l *link) room(name string) *room {
	if r := l.session.room(name); r != nil && r.shard == l && r.state == stateUp {
		return r
	}
	return nil
}
