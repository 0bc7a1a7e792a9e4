package router

import (
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Limits for each relayed client.
const (
	maxStays       = 1000              // rooms that it may be in
	maxBacklog     = comms.MaxUnstored // bytes of pending commands above which the client is not read
	commandSize    = 1 << 10           // bytes that a command adds to the backlog besides its text
	progressWithin = time.Second       // how long a leaving client's backlog is awaited without progress
)

const (
	// idleInterval is how often idle rooms release memory and send keep-alives to HTTP readers.
	restEvery = 15 * time.Second
	// maxEventBatch is how many events the relay handles before it flushes the rings.
	wakeAfter = 64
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
func (r *relay) lastChange(room string) *change {
	a := r.audiences[room]
	if a == nil {
		return nil
	}
	return a.lastChange
}

// run relays events until the router shuts down.
func (r *relay) run() {
	r.router.wg.Go(func() {
		<-r.router.ctx.Done()
		r.session.Close() //nolint:errcheck // never fails
	})
	rest := time.NewTicker(restEvery)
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
			for _, a := range r.audiences {
				a.rest()
			}
		}
		for n := 1; n < wakeAfter && len(events) > 0; n++ {
			if e, open := <-events; open {
				r.handle(e)
			}
		}
		for _, a := range r.changed {
			a.changed = false
			a.ring.Wake()
			a.records.Wake()
			for _, f := range a.feeds {
				f.ring.Wake()
			}
		}
		clear(r.changed)
		r.changed = r.changed[:0]
	}
}

// handle dispatches one event to its room or subscriber.
func (r *relay) handle(e client.Event) {
	switch e := e.(type) {
	case client.Joined:
		r.audiences[e.Room] = newAudience(r, e)
	case client.Seated:
		if a := r.audiences[e.Seat.Room]; a != nil {
			e.Seat.Data.(holder).seated(a, e.Answer)
		}
	case client.Unseated:
		e.Seat.Data.(holder).unseated(r.audiences[e.Seat.Room], e.Err)
	case client.Said:
		e.Seat.Data.(holder).said(e)
	case client.Left:
		delete(r.audiences, e.Room)
	case client.Message:
		if a := r.audiences[e.Room]; a != nil {
			a.hear(e)
		}
	case client.Cut:
		switch a := r.audiences[e.Room]; {
		case a == nil:
		case e.Removed:
			a.tell(comms.HistoryCut{Room: e.Room, At: e.At})
		default:
			a.cut(e.At)
		}
	case client.NamesTaken:
		if a := r.audiences[e.Room]; a != nil {
			a.tell(comms.NamesTaken(e))
		}
	case client.FactTold:
		if a := r.audiences[e.Room]; a != nil {
			a.tell(comms.FactTold{Room: e.Room, Key: e.Fact.Key, Value: e.Fact.Value, Clients: e.Clients, Phone: e.Phone})
		}
	case client.Presence:
		if a := r.audiences[e.Room]; a != nil {
			a.change(e)
		}
	case client.People:
		if a := r.audiences[e.Room]; a != nil {
			a.list(e)
		}
	}
}
