package router

import (
	"context"
	"net"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// relay serves all clients whose rooms go through this router. One session reads their rooms and posts their
// messages. The relay dispatches each event once, to the relayRoom of its room.
type relay struct {
	router  *Router
	session *client.Relay
	calls   chan func() // functions for run to call

	// Only run uses these.
	rooms map[string]*relayRoom // by room
	dirty []*relayRoom          // rooms whose rings need flushing
}

// subscriber receives the join, leave and post results for one seat. Its methods run on the relay goroutine and must
// not block.
type subscriber interface {
	// joined is called when the shard has granted the seat.
	joined(a *relayRoom, answer comms.UserJoinedRoom)
	// left is called when the seat has ended or was refused. room may be nil, and err is as in client.Unseated.
	left(a *relayRoom, err error)
	// posted is called with the outcome of a record that the subscriber has posted.
	posted(e client.Said)
}

// selfAddr is the pseudo-address at which the relay's session dials its own router.
const selfAddr = "self"

// startRelay starts the router's relay.
func (r *Router) startRelay() *relay {
	started := &relay{router: r, calls: make(chan func()), rooms: map[string]*relayRoom{}, session: client.NewRelay(client.RelayOptions{
		Name: r.opts.Name, Boot: r.opts.Boot, Router: selfAddr, Dial: r.dialForRelay, Logger: r.logger,
		Ticket: func() string {
			ticket, _ := r.opts.Keys.Issue(comms.AsMember, r.opts.Name, time.Now())
			return ticket
		},
	})}
	r.wg.Go(started.run)
	return started
}

// dialForRelay connects the router's relay to a shard, or to this router.
func (r *Router) dialForRelay(ctx context.Context, addr string) (net.Conn, error) {
	if addr != selfAddr {
		return r.opts.Dial(ctx, addr)
	}
	ours, theirs := net.Pipe()
	r.wg.Go(func() { r.serve(theirs, true) })
	return ours, nil
}

// Limits for each relayed client.
const (
	maxRoomsPerClient = 1000              // rooms that it may be in
	maxBacklog        = comms.MaxUnstored // bytes of pending commands above which the client is not read
	commandSize       = 1 << 10           // bytes that a command adds to the backlog besides its text
	progressTimeout   = time.Second       // how long a leaving client's backlog is awaited without progress
)

const (
	// idleInterval is how often idle rooms release memory and send keep-alives to HTTP readers.
	idleInterval = 15 * time.Second
	// maxEventBatch is how many events the relay handles before it flushes the rings.
	maxEventBatch = 64
)

// do runs f on the relay goroutine, where it may use that goroutine's state. It does nothing if the router is
// shutting down.
func (r *relay) do(f func()) {
	select {
	case r.calls <- f:
	case <-r.router.ctx.Done():
	}
}

// lastEdit returns the last edit that was relayed in a room, or nil if the relay is not in the room. Only run calls
// it.
func (r *relay) lastEdit(room string) *edit {
	a := r.rooms[room]
	if a == nil {
		return nil
	}
	return a.lastEdit
}

// run relays events until the router shuts down.
func (r *relay) run() {
	r.router.wg.Go(func() {
		<-r.router.ctx.Done()
		r.session.Close() //nolint:errcheck // never fails
	})
	rest := time.NewTicker(idleInterval)
	defer rest.Stop()
	events := r.session.Events()
	for {
		select {
		case e, open := <-events:
			if !open {
				return
			}
			r.handle(e)
		case f := <-r.calls:
			f()
		case <-rest.C:
			for _, a := range r.rooms {
				a.releaseIdle()
			}
		}
		for n := 1; n < maxEventBatch && len(events) > 0; n++ {
			if e, open := <-events; open {
				r.handle(e)
			}
		}
		for _, a := range r.dirty {
			a.dirty = false
			a.legacyRing.Wake()
			a.records.Wake()
			for _, f := range a.feeds {
				f.ring.Wake()
			}
		}
		clear(r.dirty)
		r.dirty = r.dirty[:0]
	}
}

// handle dispatches one event to its room or subscriber.
func (r *relay) handle(e client.Event) {
	switch e := e.(type) {
	case client.Joined:
		r.rooms[e.Room] = newRelayRoom(r, e)
	case client.Seated:
		if a := r.rooms[e.Seat.Room]; a != nil {
			e.Seat.Data.(subscriber).joined(a, e.Answer)
		}
	case client.Unseated:
		e.Seat.Data.(subscriber).left(r.rooms[e.Seat.Room], e.Err)
	case client.Said:
		e.Seat.Data.(subscriber).posted(e)
	case client.Left:
		delete(r.rooms, e.Room)
	case client.Message:
		if a := r.rooms[e.Room]; a != nil {
			a.handleRecord(e)
		}
	case client.Cut:
		switch a := r.rooms[e.Room]; {
		case a == nil:
		case e.Removed:
			a.notify(comms.HistoryCut{Room: e.Room, At: e.At})
		default:
			a.truncate(e.At)
		}
	case client.NamesTaken:
		if a := r.rooms[e.Room]; a != nil {
			a.notify(comms.NamesTaken(e))
		}
	case client.FactTold:
		if a := r.rooms[e.Room]; a != nil {
			a.notify(comms.FactTold{Room: e.Room, Key: e.Fact.Key, Value: e.Fact.Value, Clients: e.Clients, Phone: e.Phone})
		}
	case client.Presence:
		if a := r.rooms[e.Room]; a != nil {
			a.handlePresence(e)
		}
	case client.People:
		if a := r.rooms[e.Room]; a != nil {
			a.handleUserList(e)
		}
	}
}
