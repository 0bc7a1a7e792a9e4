package faulttest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// pingInterval is how often a rawReader pings its shard. If no frame arrives for readTimeout, the reader locates its
// room again through a router.
const (
	pingInterval = 500 * time.Millisecond
	readTimeout  = 2 * time.Second
)

var errRestless = errors.New("restless")

// rawReader follows a room from its first record without the SDK, which would hide gaps and duplicates. It adds every
// record to the history exactly as the shard sent it. A slow reader occasionally stops reading; one with
// reconnectsOften drops its connection every few seconds.
type rawReader struct {
	load            *Load
	room, user      string
	rand            *rand.Rand
	slow            bool
	reconnectsOften bool
	last            comms.Position
}

// movedError reports that another shard serves the room.
type movedError struct {
	addr string
	wait time.Duration
}

func (e movedError) Error() string { return "the room is served at " + e.addr }

// start starts the reader and returns once it has joined its room. The reader stops when the run ends.
func (r *rawReader) start(ctx context.Context) error {
	joined := make(chan struct{})
	r.load.readers.Go(func() { r.run(r.load.readCtx, sync.OnceFunc(func() { close(joined) })) })
	select {
	case <-joined:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s cannot come into #%s: %w", r.user, r.room, ctx.Err())
	}
}

// run reads and reconnects until ctx is done. It calls onJoin after each join.
func (r *rawReader) run(ctx context.Context, onJoin func()) {
	addr := ""
	for ctx.Err() == nil {
		err := r.readConn(ctx, addr, onJoin)
		if ctx.Err() != nil {
			return
		}
		var moved movedError
		if addr = ""; errors.As(err, &moved) {
			addr = moved.addr
			r.record(checker.Redirect, checker.Event{Owner: addr})
			sleep(ctx, moved.wait)
			continue
		}
		r.record(checker.Disconnect, checker.Event{Code: fmt.Sprint(err)})
		sleep(ctx, 50*time.Millisecond+time.Duration(r.rand.IntN(100))*time.Millisecond)
	}
}

// record adds an event that the reader observed to the history.
func (r *rawReader) record(kind checker.Kind, e checker.Event) {
	e.Kind, e.Room, e.Who = kind, r.room, r.user
	r.load.history.Add(e)
}

// rawDial opens a connection, sends hello and waits for the welcome.
func rawDial(ctx context.Context, addr string, hello comms.Hello) (*comms.Conn, comms.Welcome, error) {
	d := net.Dialer{Timeout: comms.DialTimeout}
	nc, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, comms.Welcome{}, err
	}
	conn := comms.NewClientConn(nc)
	conn.SetIdle(readTimeout)
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if err = conn.WriteCommand(hello); err == nil {
		for {
			var e comms.Event
			if e, err = conn.ReadEvent(); err != nil {
				break
			}
			switch e := e.(type) {
			case comms.Welcome:
				return conn, e, nil
			case comms.Error:
				conn.Close()
				return nil, comms.Welcome{}, &e
			}
		}
	}
	conn.Close()
	return nil, comms.Welcome{}, err
}

// locate asks a router for a ticket and for the address of the room's shard.
func (r *rawReader) locate(ctx context.Context) (addr, ticket string, err error) {
	err = errors.New("no router")
	for _, router := range r.load.routers {
		var conn *comms.Conn
		var welcome comms.Welcome
		conn, welcome, err = rawDial(ctx, router, comms.Hello{Version: comms.Version, User: r.user})
		if err != nil {
			continue
		}
		defer conn.Close()
		if err = conn.WriteCommand(comms.Locate{Room: r.room}); err != nil {
			continue
		}
		for {
			var e comms.Event
			if e, err = conn.ReadEvent(); err != nil {
				break
			}
			switch e := e.(type) {
			case comms.Located:
				return e.Addr, welcome.Ticket, nil
			case comms.Error:
				return "", "", &e
			}
		}
	}
	return "", "", err
}

// enter joins the room on the shard that serves it and returns the users listed as present. It locates the room again
// if shards redirect it in a loop, which happens when they lose access to storage one after another.
func (r *rawReader) enter(ctx context.Context) (conn *comms.Conn, users []string, err error) {
	for ctx.Err() == nil {
		addr, ticket, err := r.locate(ctx)
		if err != nil {
			return nil, nil, fmt.Errorf("locate: %w", err)
		}
		for range 3 {
			conn, users, next, err := r.joinAt(ctx, addr, ticket)
			if err != nil || next == "" {
				return conn, users, err
			}
			addr = next
		}
		sleep(ctx, 20*time.Millisecond)
	}
	return nil, nil, fmt.Errorf("#%s is not found: %w", r.room, ctx.Err())
}

// joinAt joins the room at addr, or returns the address to which that shard redirects.
func (r *rawReader) joinAt(ctx context.Context, addr, ticket string) (conn *comms.Conn, users []string, next string, err error) {
	conn, _, err = rawDial(ctx, addr, comms.Hello{Version: comms.Version, User: r.user, Ticket: ticket})
	if err != nil {
		return nil, nil, "", err
	}
	conn.SetIdle(time.Minute)
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	users, next, err = joinOnce(conn, r.room)
	if err != nil || next != "" {
		conn.Close()
		return nil, nil, next, err
	}
	return conn, users, "", nil
}

// joinOnce sends one join and returns the users listed as present, or the address of a redirect.
func joinOnce(conn *comms.Conn, room string) (users []string, next string, err error) {
	if err := conn.WriteCommand(comms.JoinRoom{Room: room}); err != nil {
		return nil, "", err
	}
	for {
		e, err := conn.ReadEvent()
		if err != nil {
			return nil, "", err
		}
		switch e := e.(type) {
		case comms.UserJoinedRoom:
			if e.Silent {
				return nil, "", fmt.Errorf("who is in #%s is not known yet", room)
			}
			return e.Users, "", nil
		case comms.Redirect:
			return nil, e.Addr, nil
		case comms.Error:
			return nil, "", &e
		}
	}
}

// readConn joins the room at addr, or at the address that a router returns if addr is empty. It adds all records to
// the history until the connection closes or the room moves.
func (r *rawReader) readConn(ctx context.Context, addr string, onJoin func()) error {
	located, ticket, err := r.locate(ctx)
	if err != nil {
		return fmt.Errorf("locate: %w", err)
	}
	if addr == "" {
		addr = located
	}
	conn, welcome, err := rawDial(ctx, addr, comms.Hello{Version: comms.Version, User: r.user, Ticket: ticket})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	defer conn.Close()
	asking.Go(func() {
		defer conn.Close()
		for n := uint64(1); ctx.Err() == nil; n++ {
			if conn.WriteCommand(comms.Ping{N: n}) != nil {
				return
			}
			sleep(ctx, pingInterval)
		}
	})
	after := r.last
	if err := conn.WriteCommand(comms.JoinRoom{Room: r.room, After: &after}); err != nil {
		return err
	}
	var again <-chan time.Time
	if r.reconnectsOften {
		again = time.After(time.Second + time.Duration(r.rand.IntN(2000))*time.Millisecond)
	}
	for {
		select {
		case <-again:
			if r.load.writeCtx.Err() == nil {
				return errRestless
			}
		default:
		}
		e, err := conn.ReadEvent()
		if err != nil {
			return err
		}
		switch e := e.(type) {
		case comms.UserJoinedRoom:
			r.record(checker.Joined, checker.Event{Seq: r.last.Seq, Epoch: e.Epoch, Owner: welcome.Name + "@" + addr})
			onJoin()
		case comms.UserMessage:
			r.record(checker.Deliver, checker.Event{Seq: e.Seq, Epoch: e.Epoch, Author: e.User, ID: e.ID, Hash: checker.Hash(e.Content)})
			r.last = comms.Position{Seq: e.Seq, Epoch: e.Epoch}
			if r.slow {
				r.load.maybeStall(r.rand)
			}
		case comms.HistoryCut:
			kind := checker.Cut
			if e.At >= r.last.Seq {
				kind = checker.Removed
			}
			r.record(kind, checker.Event{Seq: e.At})
			r.last = comms.Position{Seq: e.At}
		case comms.RoomMoved:
			return movedError{e.Addr, 0}
		case comms.Redirect:
			return movedError{e.Addr, time.Duration(e.Retry) * time.Millisecond}
		case comms.Error:
			return &e
		case comms.Goodbye:
			return errors.New(e.Reason)
		case comms.PingEvent:
			if err := conn.WriteCommand(comms.Pong(e)); err != nil {
				return err
			}
		}
	}
}
