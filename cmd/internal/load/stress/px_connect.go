package stress

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

// Timeouts for one retried join, and for all joins together.
const (
	connectTimeout = 20 * time.Second
	joinTimeout    = 2 * time.Minute
)

// Px is the Dialect of px: a router locates each room's shard, and sessions connect to the shards.
type Px struct {
	routers []string
	tls     *tls.Config // nil: without TLS

	mu        sync.Mutex
	next      int               // index of the router to ask next
	shardAddr map[string]string // shard address by room
}

// NewPx returns a dialect for the cluster behind routers. A nil config means no TLS.
func NewPx(routers []string, config *tls.Config) *Px {
	return &Px{routers: routers, tls: config, shardAddr: map[string]string{}}
}

// Numbered implements Dialect.
func (p *Px) Numbered() bool { return true }

// Place implements Dialect.
func (p *Px) Place(room string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shardAddr[room]
}

// Addrs lists the shards that serve the rooms passed to Prepare. It may contain duplicates.
func (p *Px) Addrs() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var addrs []string
	for _, addr := range p.shardAddr {
		addrs = append(addrs, addr)
	}
	return addrs
}

// nextRouter returns the routers round-robin.
func (p *Px) nextRouter() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next++
	return p.routers[(p.next-1)%len(p.routers)]
}

// open connects to a router or shard. greet exchanges the first lines with it.
func (p *Px) open(ctx context.Context, addr string, greet func(*comms.Conn) error) (net.Conn, *comms.Conn, error) {
	nc, err := tlsconn.Dial(ctx, addr, p.tls)
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, func() { nc.SetDeadline(time.Unix(1, 0)) })
	conn := comms.NewClientConn(nc)
	err = greet(conn)
	if !stop() && err == nil {
		err = ctx.Err() // ctx has ended and put a deadline on the connection, so later reads would fail.
	}
	if err == nil {
		err = nc.SetDeadline(time.Time{})
	}
	if err != nil {
		nc.Close()
		return nil, nil, err
	}
	return nc, conn, nil
}

// hello connects to a router or shard and performs the handshake.
func (p *Px) hello(ctx context.Context, addr, user, ticket string) (nc net.Conn, conn *comms.Conn, w comms.Welcome, err error) {
	nc, conn, err = p.open(ctx, addr, func(conn *comms.Conn) error {
		err := conn.WriteCommand(comms.Hello{Version: comms.Version, User: user, Ticket: ticket})
		if err == nil {
			w, err = readWelcome(conn)
		}
		return err
	})
	return nc, conn, w, err
}

// readWelcome reads events until the answer to a hello comes.
func readWelcome(conn *comms.Conn) (comms.Welcome, error) {
	for {
		event, err := conn.ReadEvent()
		if err != nil {
			return comms.Welcome{}, err
		}
		switch event := event.(type) {
		case comms.Welcome:
			return event, nil
		case comms.Error:
			return comms.Welcome{}, &event
		case comms.Goodbye:
			return comms.Welcome{}, fmt.Errorf("the server ended the session: %s", event.Reason)
		}
	}
}

// Login implements Dialect. It asks the routers in turn.
func (p *Px) Login(ctx context.Context, user string) (string, error) {
	addr := p.nextRouter()
	_, conn, w, err := p.hello(ctx, addr, user, "")
	if err != nil {
		return "", fmt.Errorf("router %s: %w", addr, err)
	}
	return w.Ticket, conn.Close()
}

// Connect implements Dialect.
func (p *Px) Connect(ctx context.Context, addr, user, ticket string) (net.Conn, error) {
	nc, _, _, err := p.hello(ctx, addr, user, ticket)
	return nc, err
}

// Prepare implements Dialect.
func (p *Px) Prepare(ctx context.Context, rooms []string) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	// Fail immediately if the router is unreachable. The SDK would keep retrying.
	if _, err := p.Login(ctx, ""); err != nil {
		return err
	}
	session, err := client.Connect(ctx, client.Options{Routers: p.routers, TLS: p.tls, EventBuffer: -1})
	if err != nil {
		return err
	}
	defer session.Close()
	for _, room := range rooms {
		err := session.Create(ctx, room, "made by px stress")
		if err != nil && refusal.Code(err) != comms.CodeRoomExists {
			return fmt.Errorf("create #%s: %w", room, err)
		}
		at, err := session.Where(ctx, room)
		if err != nil {
			return fmt.Errorf("locate #%s: %w", room, err)
		}
		p.mu.Lock()
		p.shardAddr[room] = at.Addr
		p.mu.Unlock()
	}
	return nil
}
