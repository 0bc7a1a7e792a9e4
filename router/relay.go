package router

import (
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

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
