package relay

import (
	"context"
	"log/slog"
	"net"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/limits"
)

// Options configures a Relay. All fields are required.
type Options struct {
	Name, Boot string // the router's name, and the ID of this run of its process
	Router     string // address at which Dial reaches the router, to locate rooms
	Dial       func(ctx context.Context, addr string) (net.Conn, error)
	Keys       comms.Keys
	Names      *accounts.Directory
	Limiter    *limits.ConnLimiter // limits how many rooms each client address may create
	Pool       *fanout.Pool        // writes to the connections
	Go         func(func())        // starts a goroutine for which the router waits
	Logger     *slog.Logger

	// RefreshAccounts brings Names up to date.
	RefreshAccounts func(context.Context)

	// CloseStreams closes a user's HTTP streams of a room, or all HTTP streams of the room if user is empty. It runs on
	// the relay goroutine and must not block.
	CloseStreams func(room, user string)
}

// Relay serves all clients whose rooms go through this router. One session reads their rooms and posts their
// messages. The relay dispatches each event once, to its Room.
type Relay struct {
	opts    Options
	ctx     context.Context // ends when the router shuts down
	session *client.Relay
	calls   chan func() // functions that Do has queued for the relay goroutine

	// Only the relay goroutine (Run) uses these fields.
	rooms map[string]*Room // rooms that the relay has joined, by name
	dirty []*Room          // rooms with buffered events that are not yet flushed to clients
}

// New creates a Relay that works until ctx ends. The caller must call Run, which also closes the session.
func New(ctx context.Context, opts Options) *Relay {
	return &Relay{opts: opts, ctx: ctx, calls: make(chan func()), rooms: map[string]*Room{}, session: client.NewRelay(client.RelayOptions{
		Name: opts.Name, Boot: opts.Boot, Router: opts.Router, Dial: opts.Dial, Logger: opts.Logger,
		Ticket: func() string {
			ticket, _ := opts.Keys.Issue(comms.AsMember, opts.Name, time.Now())
			return ticket
		},
	})}
}

// Session returns the session that all relayed clients share. The Data of each room subscription (client.Seat) must
// be a Subscriber.
func (r *Relay) Session() *client.Relay { return r.session }

// Subscriber receives the join, leave and post results for one user's subscription to a room (a client.Seat). Its
// methods run on the relay goroutine and must not block.
type Subscriber interface {
	// Joined is called when the shard has accepted the join.
	Joined(a *Room, answer comms.UserJoinedRoom)
	// Left is called when the subscription has ended or the join was rejected, with the reason in err. The Room may
	// be nil.
	Left(a *Room, err error)
	// Posted is called with the outcome of a record that the subscriber has posted.
	Posted(e client.Said)
}

// Limits for each relayed client.
const (
	maxBacklog      = comms.MaxUnstored // bytes of pending commands above which no more commands are read
	commandSize     = 1 << 10           // bytes that a command adds to the backlog besides its text
	progressTimeout = time.Second       // how long a leaving client's pending messages may make no progress
)

const (
	// idleInterval is how often idle rooms release memory and send keep-alives to HTTP readers.
	idleInterval = 15 * time.Second
	// maxEventBatch is how many events the relay handles before it flushes the rings.
	maxEventBatch = 64
)

// Do runs f on the relay goroutine, where it may use that goroutine's state. It does nothing if the router is
// shutting down.
func (r *Relay) Do(f func()) {
	select {
	case r.calls <- f:
	case <-r.ctx.Done():
	}
}

// lastEdit returns the last edit that was relayed in a room, or nil if the relay is not in the room. Only Run calls
// it.
func (r *Relay) lastEdit(room string) *edit {
	a := r.rooms[room]
	if a == nil {
		return nil
	}
	return a.lastEdit
}

// Run relays events until the router shuts down.
func (r *Relay) Run() {
	r.opts.Go(func() {
		<-r.ctx.Done()
		r.session.Close()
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
func (r *Relay) handle(e client.Event) {
	switch e := e.(type) {
	case client.Joined:
		r.rooms[e.Room] = newRoom(r, e)
	case client.Seated:
		if a := r.rooms[e.Seat.Room]; a != nil {
			e.Seat.Data.(Subscriber).Joined(a, e.Answer)
		}
	case client.Unseated:
		e.Seat.Data.(Subscriber).Left(r.rooms[e.Seat.Room], e.Err)
	case client.Said:
		e.Seat.Data.(Subscriber).Posted(e)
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
			a.notifyProxies(comms.HistoryCut{Room: e.Room, At: e.At})
		default:
			a.truncate(e.At)
		}
	case client.NamesTaken:
		if a := r.rooms[e.Room]; a != nil {
			a.notifyProxies(comms.NamesTaken(e))
		}
	case client.FactTold:
		if a := r.rooms[e.Room]; a != nil {
			a.notifyProxies(comms.FactTold{Room: e.Room, Key: e.Fact.Key, Value: e.Fact.Value, Clients: e.Clients, Phone: e.Phone})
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
