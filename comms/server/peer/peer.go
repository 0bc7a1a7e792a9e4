package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"positivity-exchange/comms"
)

// ErrOtherBoot means that another process answers at the shard's address.
var ErrOtherBoot = errors.New("another boot answers at this address")

var errClosed = errors.New("the pool is closed")

const (
	// callTimeout bounds a Call whose context has no deadline.
	callTimeout = 2 * time.Second
	// hungAfter is how long a connection may bring nothing while a question waits. Then
	// the pool closes it: after a cut, TCP would wait about as long again before it
	// resends, and a new connection works at once.
	hungAfter = time.Second
)

// Dial connects to host:port; a refused dial wraps syscall.ECONNREFUSED.
type Dial func(ctx context.Context, addr string) (net.Conn, error)

// Pool keeps one connection per address. Safe for concurrent use.
type Pool struct {
	keys       comms.Keys
	name, boot string
	connect    Dial

	mu     sync.Mutex
	conns  map[string]*Conn // by address
	closed bool
	wg     sync.WaitGroup // the connections' readers
}

// NewPool makes a pool for the member with this name and boot id. A nil dial means TCP.
func NewPool(keys comms.Keys, name, boot string, dial Dial) *Pool {
	if dial == nil {
		dial = func(ctx context.Context, addr string) (net.Conn, error) {
			var d net.Dialer
			return d.DialContext(ctx, "tcp", addr)
		}
	}
	return &Pool{keys: keys, name: name, boot: boot, connect: dial, conns: map[string]*Conn{}}
}

// Conn is the connection to one address. All callers that name the address share it.
type Conn struct {
	conn *comms.Conn
	boot string        // of the shard that answered
	done chan struct{} // closed when the connection broke

	asking sync.Mutex // held by ask, which locks mu after it

	mu        sync.Mutex
	questions []question             // without an answer yet, the oldest first
	heard     time.Time              // when the last event came
	report    func(comms.RoomReport) // of the latest Watch
}

// question is a command that waits for its answer. Answers of one kind come in the
// order of the commands.
type question struct {
	matches func(comms.Event) bool // whether an event is the answer
	answer  chan comms.Event       // nil: the caller gave up, and the answer is dropped
	asked   time.Time
}

// Done returns a channel that is closed when the connection breaks.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Close does nothing: the pool keeps the connection for other callers.
func (c *Conn) Close() error { return nil }

// Link returns the connection to addr, and opens it if there is none. It returns
// ErrOtherBoot if another boot than this one answers; "" means any. The error of a
// refused dial wraps syscall.ECONNREFUSED.
func (p *Pool) Link(ctx context.Context, addr, boot string) (*Conn, error) {
	p.mu.Lock()
	c := p.conns[addr]
	p.mu.Unlock()
	if c != nil && c.boot < boot {
		// Boot ids sort by start, so the shard was started again since. If its machine
		// lost power, the connection to the earlier boot never broke.
		c.conn.Close() //nolint:errcheck // it is over either way
		select {
		case <-c.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		c = nil
	}
	if c == nil {
		var err error
		if c, err = p.dial(ctx, addr); err != nil {
			return nil, err
		}
	}
	if boot != "" && c.boot != boot {
		return nil, fmt.Errorf("%s: %w: %s, not %s", addr, ErrOtherBoot, c.boot, boot)
	}
	return c, nil
}

// dial connects to addr, says hello, and adds the connection to the pool.
func (p *Pool) dial(ctx context.Context, addr string) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	nc, err := p.connect(ctx, addr)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { nc.SetDeadline(time.Unix(1, 0)) }) //nolint:errcheck // ends the reads below
	conn := comms.NewClientConn(nc)
	ticket, _ := p.keys.Issue(comms.AsMember, p.name, time.Now())
	err = conn.WriteCommand(comms.Hello{Version: comms.Version, User: p.name, Ticket: ticket, As: comms.AsMember, Name: p.name, Boot: p.boot})
	var e comms.Event
	if err == nil {
		e, err = conn.ReadEvent()
	}
	if !stop() && err == nil {
		err = ctx.Err() // the deadline that ctx set would end later reads, too
	}
	welcome, ok := e.(comms.Welcome)
	if err == nil && !ok {
		if refusal, is := e.(comms.Error); is {
			err = &refusal
		} else {
			err = fmt.Errorf("%s answered %T to hello", addr, e)
		}
	}
	if err == nil {
		err = nc.SetDeadline(time.Time{})
	}
	if err != nil {
		conn.Close() //nolint:errcheck // the first error counts
		return nil, fmt.Errorf("member connection to %s: %w", addr, err)
	}
	c := &Conn{conn: conn, boot: welcome.Boot, done: make(chan struct{})}
	p.mu.Lock()
	defer p.mu.Unlock()
	if have := p.conns[addr]; have != nil || p.closed {
		conn.Close() //nolint:errcheck // another caller was faster, or the pool is closed
		if p.closed {
			return nil, errClosed
		}
		return have, nil
	}
	p.conns[addr] = c
	p.wg.Go(func() {
		c.read()
		p.mu.Lock()
		if p.conns[addr] == c {
			delete(p.conns, addr)
		}
		p.mu.Unlock()
		close(c.done)
	})
	return c, nil
}

// read gives each event to the question that it answers, until the connection breaks.
func (c *Conn) read() {
	defer c.conn.Close() //nolint:errcheck // it broke
	for {
		e, err := c.conn.ReadEvent()
		if err != nil {
			return
		}
		c.mu.Lock()
		c.heard = time.Now()
		c.mu.Unlock()
		switch e := e.(type) {
		case comms.PingEvent:
			if c.conn.WriteCommand(comms.Pong(e)) != nil {
				return
			}
			continue
		case comms.RoomReport:
			c.mu.Lock()
			report := c.report
			c.mu.Unlock()
			if report != nil {
				report(e)
			}
			continue
		}
		c.mu.Lock()
		for i, q := range c.questions {
			if q.matches(e) {
				c.questions = append(c.questions[:i], c.questions[i+1:]...)
				if q.answer != nil {
					q.answer <- e
				}
				break
			}
		}
		c.mu.Unlock()
	}
}

// Call sends a command to the shard at addr and returns the answer. If that is a
// comms.Error, Call returns it as an error.
func (p *Pool) Call(ctx context.Context, addr string, cmd comms.Command) (comms.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	c, err := p.Link(ctx, addr, "")
	if err != nil {
		return nil, err
	}
	q := question{matches: answers(cmd), answer: make(chan comms.Event, 1), asked: time.Now()}
	if err := c.ask(q, cmd); err != nil {
		return nil, fmt.Errorf("ask %s: %w", addr, err)
	}
	var answer comms.Event
	select {
	case answer = <-q.answer:
	case <-c.done:
		select {
		case answer = <-q.answer: // it came before the end
		default:
			return nil, fmt.Errorf("ask %s: the connection broke", addr)
		}
	case <-ctx.Done():
		c.giveUp(q)
		return nil, fmt.Errorf("ask %s: %w", addr, ctx.Err())
	}
	if refusal, ok := answer.(comms.Error); ok {
		return nil, &refusal
	}
	return answer, nil
}

// ask adds a question and writes its command. No other comes between the two: their order tells whose an answer is.
func (c *Conn) ask(q question, cmd comms.Command) error {
	c.asking.Lock()
	defer c.asking.Unlock()
	c.mu.Lock()
	c.questions = append(c.questions, q)
	c.mu.Unlock()
	return c.conn.WriteCommand(cmd)
}

// giveUp marks a question whose caller does not wait any more. The question stays in
// the list: else its late answer would go to the next question of the same kind. If the
// connection hangs, giveUp closes it.
func (c *Conn) giveUp(q question) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.questions) > 0 && time.Since(c.questions[0].asked) > hungAfter && time.Since(c.heard) > hungAfter {
		c.conn.Close() //nolint:errcheck // the reader ends with an error
	}
	for i := range c.questions {
		if c.questions[i].answer == q.answer {
			c.questions[i].answer = nil
			return
		}
	}
}

// answers returns a function that tells whether an event answers cmd.
func answers(cmd comms.Command) func(comms.Event) bool {
	tag := "" // most have none
	switch cmd := cmd.(type) {
	case comms.ChangeName:
		tag = cmd.Tag
	case comms.Call:
		tag = cmd.Tag
	case comms.SetFact:
		tag = cmd.Tag
	}
	return func(e comms.Event) bool {
		switch refusal, refused := e.(comms.Error); {
		case refused && refusal.Code == comms.CodeUnknownType: // of an earlier version, which knows all but calls, and repeats no tag
			_, isCall := cmd.(comms.Call)
			return isCall
		case refused:
			return refusal.Tag == tag
		}
		switch cmd := cmd.(type) {
		case comms.ChangeName, comms.Call, comms.SetFact:
			switch e := e.(type) {
			case comms.Done:
				return e.Tag == tag
			case comms.Redirect:
				return e.Tag == tag
			}
		case comms.Yield:
			a, ok := e.(comms.Yielded)
			return ok && a.Partition == cmd.Partition
		case comms.Offer:
			a, ok := e.(comms.Offered)
			return ok && a.Partition == cmd.Partition
		case comms.Status:
			_, ok := e.(comms.StatusReport)
			return ok
		}
		return false
	}
}

// Watch asks the shard at addr to report its rooms, and calls report for every
// RoomReport. It returns when ctx ends or the connection breaks. report must not block.
// If several callers watch one address, only the latest gets reports: first perhaps the
// rest of a partition that had begun, then all partitions.
func (p *Pool) Watch(ctx context.Context, addr string, report func(comms.RoomReport)) error {
	c, err := p.Link(ctx, addr, "")
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.report = report
	c.mu.Unlock()
	if err := c.conn.WriteCommand(comms.WatchRooms{}); err != nil {
		return fmt.Errorf("watch rooms of %s: %w", addr, err)
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.done:
		return fmt.Errorf("watch rooms of %s: the connection broke", addr)
	}
}

// Close closes all connections and waits for their readers.
func (p *Pool) Close() error {
	p.mu.Lock()
	p.closed = true
	for _, c := range p.conns {
		c.conn.Close() //nolint:errcheck // it is over either way
	}
	p.mu.Unlock()
	p.wg.Wait()
	return nil
}
