package faulttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
)

// freezeQuietRoomOwner freezes the shard that owns a room, and writes to the room only through the shard that takes it
// over. The resumed owner therefore cannot learn from a rejected append that it has been replaced.
func freezeQuietRoomOwner(ctx context.Context, e *Episode) error {
	room, err := e.Load.createQuietRoom(ctx, "quiet-"+e.ID)
	if err != nil {
		return err
	}
	w, err := openPinned(ctx, e.Load, room, "witness-"+e.ID)
	if err != nil {
		return e.ErrUnlessOverlapping(fmt.Errorf("the witness: %w", err))
	}
	defer w.leave()
	p, err := e.ClaimOwnerOf(room)
	if err != nil {
		return err
	}
	reader, err := e.Load.enterRouterless(ctx, room, "routerless-"+e.ID)
	if err != nil {
		return e.ErrUnlessOverlapping(err)
	}
	defer reader.leave() //nolint:errcheck // deferred cleanup; the normal path checks this error below
	if err := p.Freeze(ctx); err != nil {
		return err
	}
	defer p.Thaw()
	e.RecordStart(p.Name)
	p.MayEnd() // The shard that takes over kills p if p holds a file lock.
	defer p.MustLive()
	limited, cancel := context.WithTimeout(ctx, e.takeoverTimeout())
	defer cancel()
	writer := e.Load.newUser("writer-" + e.ID)
	if err := writer.Enter(limited, room); err != nil {
		return fmt.Errorf("join the room of a frozen owner: %w", err)
	}
	defer writer.Leave()
	for i := range successorAcks {
		writer.Post(room, fmt.Sprint("quiet ", i), 0)
	}
	err = waitFor(ctx, e.takeoverTimeout(), "answer to all messages through the successor", func() bool { return writer.Unanswered() == 0 })
	if err = errors.Join(err, writer.Err()); err != nil {
		return err
	}
	sleep(ctx, e.Length)
	p.Thaw()
	woke := time.Now()
	if err := e.checkResumed(ctx, p, w, "", 0); err != nil {
		return err
	}
	if !e.alone || e.Cluster.Named(p.Name) != p {
		return nil // The frozen shard was killed, so it cannot redirect the reader.
	}
	err = waitFor(ctx, time.Until(woke.Add(failThreshold(redirectLimit)+e.slack())), "reader without a router who has all messages", func() bool { return reader.last.Load() == successorAcks })
	e.Note("%s had %d messages %s after that", reader.session.User(), reader.last.Load(), time.Since(woke).Round(time.Millisecond))
	return errors.Join(err, reader.leave())
}

// routerlessReader is a reader that is cut off from all routers. Only shards can tell it where its room is.
type routerlessReader struct {
	routers []string
	session *client.Session
	last    atomic.Uint64 // sequence of the newest message
	wrong   error         // first gap or reordering seen; set before ended is closed
	ended   chan struct{}

	mu    sync.Mutex
	cut   bool
	conns []net.Conn // open connections to routers
}

// enterRouterless joins a room and then cuts the reader off from the routers.
func (l *Load) enterRouterless(ctx context.Context, room, user string) (*routerlessReader, error) {
	r := &routerlessReader{routers: l.routers, ended: make(chan struct{})}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var err error
	if r.session, err = client.Connect(ctx, client.Options{Routers: l.routers, User: user, Dial: r.dial}); err != nil {
		return nil, fmt.Errorf("%s: %w", user, err)
	}
	go r.read()
	if err := r.session.Join(ctx, room, nil); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: join #%s: %w", user, room, err), r.leave())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cut = true
	for _, nc := range r.conns {
		nc.Close()
	}
	return r, nil
}

func (r *routerlessReader) dial(ctx context.Context, addr string) (net.Conn, error) {
	var d net.Dialer
	nc, err := d.DialContext(ctx, "tcp", addr)
	if err != nil || !slices.Contains(r.routers, addr) {
		return nc, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cut {
		return nil, errors.Join(errors.New("the way to the routers is cut"), nc.Close())
	}
	r.conns = append(r.conns, nc)
	return nc, nil
}

// read checks that the room's messages arrive in order and without gaps.
func (r *routerlessReader) read() {
	defer close(r.ended)
	for e := range r.session.Events() {
		m, ok := e.(client.Message)
		if !ok {
			continue
		}
		if last := r.last.Swap(m.Seq); m.Seq != last+1 && r.wrong == nil {
			r.wrong = fmt.Errorf("I3 gap-free: %s was given %d after %d", r.session.User(), m.Seq, last)
		}
	}
}

// leave closes the reader and returns the first ordering error that it saw.
func (r *routerlessReader) leave() error {
	r.session.Close()
	<-r.ended
	return r.wrong
}
