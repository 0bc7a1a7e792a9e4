package client

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

const (
	silentFor    = 75 * time.Second // a connection over which nothing comes for so long is closed; servers ping after comms.PingAfter
	answerIn     = 3 * time.Second  // an answer that takes longer is overdue if nothing else came meanwhile
	slowAnswerIn = 30 * time.Second // an answer that takes longer is overdue even if other things came
)

// update notes whether something was read from conn since the last update.
func (t *traffic) update(conn *comms.Conn, now time.Time) {
	if conn == nil {
		return
	}
	if reads := conn.Reads(); reads != t.reads {
		t.reads, t.lastRead = reads, now
	}
}

// overdue reports whether the server should have answered by now what it was asked at since.
// It should if nothing came from it for a while. If other things came, the answer may only be
// long, or the network slow, and the server gets more time. Time in which the session did not
// read from its connections does not count.
func (l *link) overdue(since, now time.Time) bool {
	owed := now.Sub(since)
	return owed > answerIn && now.Sub(l.session.events.lastFull) > answerIn && (now.Sub(l.traffic.lastRead) > answerIn || owed > slowAnswerIn)
}

// open dials the server and says hello, in a goroutine that then reads. The loop calls handle
// with each event, and lost with the reason once the connection has ended.
func (l *link) open(hello comms.Hello, handle func(comms.Event), lost func(error)) {
	ctx, end := context.WithCancel(l.session.ctx)
	l.end, l.readerDone = end, make(chan struct{})
	l.session.wg.Go(func() {
		defer close(l.readerDone)
		defer end()
		err := l.read(ctx, hello, handle)
		l.session.fromNetwork(func() { lost(err) })
	})
}

// read dials the server, says hello and passes events to handle until the connection ends. It
// returns the reason for that.
func (l *link) read(ctx context.Context, hello comms.Hello, handle func(comms.Event)) error {
	s := l.session
	nc, err := s.opts.Dial(ctx, l.addr)
	if err != nil {
		return err
	}
	conn := comms.NewClientConn(nc)
	defer conn.Close() //nolint:errcheck // what is returned says more
	conn.SetIdle(silentFor)
	defer context.AfterFunc(ctx, func() { conn.Close() })() //nolint:errcheck // ends the reads
	switch {
	case hello.Ticket == "" && hello.Client == "" && (s.opts.Key != nil || s.opts.Vouch != nil): // Only routers send a greeting to sign.
		if hello, err = signed(conn, nc, hello, &s.opts); err != nil {
			return err
		}
	case s.opts.Vouch != nil:
		hello = s.opts.Vouch(hello, "", nil)
	}
	if err := conn.WriteCommand(hello); err != nil {
		return err
	}
	writer := newWriter(conn)
	s.wg.Go(writer.run)
	defer writer.finish()
	s.fromNetwork(func() { l.conn, l.writer = conn, writer })
	for {
		e, line, err := conn.ReadEventLine()
		if err != nil {
			return err
		}
		switch e := e.(type) {
		case comms.PingEvent:
			writer.send(comms.Pong(e), comms.Person{}, "")
			continue
		case comms.Error:
			if e.Code == comms.CodeTLS {
				return &e
			}
		}
		kept := "" // only a Relay needs the line, which the next read overwrites
		if s.relay != nil {
			kept = string(line)
		}
		s.fromNetwork(func() {
			if !l.closed {
				l.traffic.unansweredSince, l.line = time.Time{}, kept
				handle(e)
			}
		})
	}
}

// noBinding stands in a login for the bytes that only the two ends of the connection know, if TLS has none.
// Only a router with --behind-proxy takes it.
const noBinding = "none"

// signed waits for the router's greeting, and returns the hello with a signature for this very
// connection, or with a gateway's word.
func signed(conn *comms.Conn, nc net.Conn, hello comms.Hello, opts *Options) (comms.Hello, error) {
	binding, err := tlsconn.Binding(nc)
	if err != nil {
		binding = []byte(noBinding)
	}
	e, err := conn.ReadAnyEvent()
	if err != nil {
		return hello, err
	}
	greeting, ok := e.(comms.LoginSuccessful)
	if refused, is := e.(comms.Error); is {
		return hello, &refused
	}
	if !ok {
		return hello, errors.New("what listens there is no router")
	}
	if opts.Vouch != nil {
		return opts.Vouch(hello, greeting.Session, binding), nil
	}
	return hello.Sign(opts.Key, greeting.Session, binding), nil
}

// noteWelcome notes that the server has accepted the hello, and sends the requests that
// waited for that.
func (l *link) noteWelcome(name string) {
	l.welcomed, l.name = true, name
	for _, r := range l.requests {
		l.sendFor(r.command, r.person, r.addedTag)
	}
}

// ask sends a request, as soon as the server has accepted the hello.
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

// takeAnswer passes e to the request that it answers, and returns that request's command. A server
// answers commands in their order, and many refusals do not say which command they refuse: the
// oldest one that fits is meant. If there is none, e is dropped.
func (l *link) takeAnswer(e comms.Event) comms.Command {
	room, tag := subject(e)
	if l.line != "" {
		tag = comms.TagOf(l.line)
	}
	i := slices.IndexFunc(l.requests, func(r *request) bool { return r.mayBeAnsweredBy(e, room, tag) })
	if i < 0 {
		return nil
	}
	r := l.requests[i]
	l.session.agenda.add(r.room) // which the answer may change
	l.requests = slices.Delete(l.requests, i, i+1)
	r.done(e)
	return r.command
}

// send queues a command for the writer. Without an open connection the command is dropped.
func (l *link) send(command comms.Command) { l.sendFor(command, comms.Person{}, "") }

// sendFor is send of a command that a Relay gives for a person.
func (l *link) sendFor(command comms.Command, who comms.Person, tag string) {
	if l.conn == nil || l.closed {
		return
	}
	if l.traffic.unansweredSince.IsZero() {
		l.traffic.unansweredSince = time.Now()
	}
	l.writer.send(command, who, tag)
}

// close ends the connection and the requests that wait for answers over it.
func (l *link) close() {
	l.closed = true
	l.end()
	waiting := l.requests
	l.requests = nil
	for _, r := range waiting {
		r.done(nil)
	}
}
