package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// Session is one user's connection to a cluster, across all its routers and shards. Create it with [Connect]. Its
// methods are safe for concurrent use.
type Session struct {
	opts   Options            // as passed to Connect, with defaults applied
	ctx    context.Context    // canceled when the session ends
	cancel context.CancelFunc // cancels ctx
	wg     sync.WaitGroup     // counts the loop, and the reader and writer of each connection

	calls   chan func() // functions to run on the loop, from API calls
	network chan func() // functions to run on the loop, from connection readers

	relay *relayState // nil unless the session belongs to a Relay

	waitingJoins atomic.Int64 // number of Join calls waiting for a server
	waitingCalls atomic.Int64 // number of other API calls waiting for a server

	// Only the loop changes the fields below.

	user          string                           // the requested user name, then the one assigned by the router
	hasAccounts   bool                             // the cluster supports accounts
	server        atomic.Pointer[comms.ServerInfo] // as last reported by a router; any goroutine may read it
	authenticated bool                             // the last login authenticated with Options.Key
	guestReason   string                           // why Options.Claim failed; empty if it succeeded or no reason was given
	clientID      string                           // sent to shards, so that they recognize this session across connections
	ids           *comms.IDSource                  // generates record IDs
	events        eventQueue                       // events that the application has not read yet
	ticket        ticket                           // credential for connecting to shards
	login         login                            // state of the first login
	routers       routers                          // connections to routers
	shards        shards                           // connections to shards
	rooms         map[string]*room                 // rooms that are joined, being joined or being left, by name
	dirty         dirtyRooms                       // rooms that the next step visits
	changes       changeQueues                     // see QueueChange
	revoked       error                            // the *RefusedError that revoked the login, or nil; see loginRevoked
	closing       bool                             // Close has begun and is waiting for the shards to disconnect
}

// room returns the named room, or nil. It marks the room dirty, because the caller may change it.
func (s *Session) room(name string) *room {
	s.dirty.add(name)
	return s.rooms[name]
}

// joinedRoom returns the named room if it is joined or being joined, and otherwise nil. A room that is being left
// does not count.
func (s *Session) joinedRoom(name string) *room {
	r := s.room(name)
	if r != nil && r.leave.begun {
		return r.leave.next
	}
	return r
}

// newSession returns a session whose event loop has not been started. It outlives ctx, which only decides whether
// its panics are contained.
func newSession(ctx context.Context, opts Options) *Session {
	s := &Session{
		opts:     opts,
		calls:    make(chan func()),
		network:  make(chan func()),
		user:     opts.User,
		clientID: comms.NewSessionID(),
		ids:      comms.NewIDSource(),
		events:   newEventQueue(opts.EventBuffer),
		login:    newLogin(),
		routers:  routers{known: newKnownRouters()},
		shards:   shards{links: map[string]*link{}, suspects: map[string]time.Duration{}},
		rooms:    map[string]*room{},
		changes:  changeQueues{byRoom: map[string][]*Change{}},
		dirty:    dirtyRooms{rooms: map[string]bool{}},
	}
	s.ctx, s.cancel = contain.Detach(ctx)
	return s
}

// start runs work in a goroutine of the session.
func (s *Session) start(work func()) {
	s.wg.Go(func() {
		defer contain.Guard(s.ctx)
		work()
	})
}

// Events returns the channel of the session's events, which are ordered within each room. The application must read
// it unless Options.EventBuffer is negative: while the channel is full and no call is waiting for a server, the
// session stops reading from its servers. Every method is safe to call from the goroutine that reads events.
func (s *Session) Events() <-chan Event { return s.events.out }

// User returns the user name that the router assigned at login.
func (s *Session) User() (user string) {
	s.inspect(func() { user = s.user })
	return user
}

// Own reports whether the session is authenticated to an account: it logged in with Options.Key, and the name cannot
// be used without the account's keys.
func (s *Session) Own() (own bool) {
	s.inspect(func() { own = s.authenticated })
	return own
}

// WhyGuest returns the reason why Options.Claim did not register the name. It returns nil if registration succeeded
// or the router gave no reason.
func (s *Session) WhyGuest() (why error) {
	s.inspect(func() {
		if s.guestReason != "" {
			why = errors.New(s.guestReason)
		}
	})
	return why
}

// HasNames reports whether the cluster supports accounts. Every cluster of this release does.
func (s *Session) HasNames() (has bool) {
	s.inspect(func() { has = s.hasAccounts })
	return has
}

// Cluster returns the ID of the session's cluster (comms.Keys.Cluster), which never changes. It is empty if the
// routers are too old to report it.
func (s *Session) Cluster() (cluster string) {
	s.inspect(func() { cluster = s.routers.cluster })
	return cluster
}

// Server returns the server's settings, such as the team's name.
func (s *Session) Server() comms.ServerInfo {
	if server := s.server.Load(); server != nil {
		return *server
	}
	return comms.ServerInfo{}
}

// setServer records the settings that a router has reported.
func (s *Session) setServer(server comms.ServerInfo) {
	if s.routers.loggedIn && server != s.Server() {
		s.events.add(ServerChanged{server})
	}
	s.server.Store(&server)
}
