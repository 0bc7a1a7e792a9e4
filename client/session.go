package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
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

	waitingCalls atomic.Int64 // number of API calls waiting for a server

	// Only the loop changes the fields below.

	user          string           // the requested user name, then the one assigned by the router
	hasAccounts   bool             // the cluster supports accounts
	authenticated bool             // the last login authenticated with Options.Key
	guestReason   string           // why Options.Claim failed; empty if it succeeded or no reason was given
	clientID      string           // identifies all of this session's connections to shards
	ids           *comms.IDSource  // generates record IDs
	events        eventQueue       // events that the application has not read yet
	ticket        ticket           // credential for connecting to shards
	login         login            // state of the first login
	routers       routers          // connections to routers
	shards        shards           // connections to shards
	rooms         map[string]*room // rooms that are joined, being joined or being left, by name
	dirty         dirtyRooms       // rooms that the next step visits
	revoked       error            // the *RefusedError that revoked the login, or nil; see loginRevoked
	closing       bool             // Close has begun and is waiting for the shards to disconnect
}

// dirtyRooms is the set of rooms that may have pending work. A router's session has a room for every idle user, so an
// event in one room must not trigger a scan of all of them.
type dirtyRooms struct {
	rooms        map[string]bool // room names; all values are true
	nextFullScan time.Time       // when all rooms are next visited
}

// add schedules the named room, if it exists, for the next step.
func (a *dirtyRooms) add(name string) { a.rooms[name] = true }

// markAll schedules every room for the next step.
func (a *dirtyRooms) markAll() { a.nextFullScan = time.Time{} }

// login is the state of the session's first login, which Connect waits for.
type login struct {
	outcome   chan error       // delivers the result to Connect
	tried     map[string]error // last error for each dialed router address; nil if it has not failed yet
	lastError error            // most recent error from any router
	began     time.Time        // when the first router was dialled
	logAt     time.Time        // when to next log that Connect is waiting
}

// ticket is the signed, expiring credential that shards require in the hello. Routers issue it, and shards can renew
// it.
type ticket struct {
	text         string    // opaque to the client
	fromRouterAt time.Time // wall-clock time when a router issued it; zero if a shard has renewed it since
	askedAt      time.Time // when renewal was last requested
}

// routers holds the session's router connections. Only one is in use at a time.
type routers struct {
	current   *link     // the connection in use, or nil
	links     []*link   // just current if it is set; otherwise the connections still in their handshake
	nextIndex int       // index of the next router to dial, modulo len(Options.Routers)
	failures  int       // connections lost since the last login
	retryAt   time.Time // when to dial the next router, while current is nil
	loggedIn  bool      // a router has accepted the hello at least once
	cluster   string    // cluster ID from the first login; the session never switches clusters
	foreign   bool      // the last router to respond belongs to a different cluster
}

// shards holds the session's shard connections and what it knows about shards. The maps are keyed by address.
type shards struct {
	links map[string]*link // open connections
	known []string         // dialed addresses, newest first; used to locate rooms when no router is available
	// suspects maps each unresponsive shard to a shortened join timeout. A shard is suspect from when a room abandons
	// it until it responds again. Other shards may redirect the session back to it, as they cannot know whether
	// clients can reach it.
	suspects map[string]time.Duration
}

// link is one connection, to a router or a shard. Only the loop uses it.
type link struct {
	session    *Session
	addr       string        // address that was dialled
	name       string        // server name; empty until the hello is accepted
	ticket     string        // ticket presented to the shard on this connection
	conn       *comms.Conn   // nil until the dial completes
	writer     *writer       // writes commands to conn; nil until the dial completes
	cancel     func()        // cancels the dial or closes the connection
	readerDone chan struct{} // closed when the reader has stopped
	welcomed   bool          // the server has accepted the hello
	closed     bool          // closed by the session; further events are dropped
	err        error         // why a shard connection was lost; set before its requests are completed
	requests   []*request    // commands awaiting responses, oldest first
	traffic    traffic       // detects an unresponsive server
	line       string        // Relay only: the raw line of the event being handled
}

// traffic tracks activity on a connection, to distinguish a slow server from an unresponsive one.
type traffic struct {
	reads           uint64    // number of reads from the connection at the last update
	lastRead        time.Time // time of the last update that saw new data, even a partial event
	unansweredSince time.Time // when the first command since the server's last event was sent; zero if none
}

// relayState is the additional state of a Relay's session.
type relayState struct {
	RelayOptions
	warnedAt time.Time // when an outdated shard was last logged
}

// roomState is a state in the process of joining a room.
type roomState int

const (
	stateIdle     roomState = iota // waiting until locating.retryAt to look for the room's shard
	stateLocating                  // waiting for the router to name the shard
	stateJoining                   // waiting for the shard to respond to the join
	stateUp                        // joined
)

// room is a room that the application has joined or is joining. Only the loop uses it.
type room struct {
	session *Session
	name    string
	state   roomState
	shard   *link  // connection to the room's shard; nil in stateIdle and stateLocating
	epoch   uint64 // highest ownership epoch seen
	lastErr error  // why the join or the outbox is stalled; nil if unknown
	outage  error  // reason last reported in a RoomLink for the current outage; nil if none

	locating locating
	join     joining
	watch    failoverWatch
	position position
	outbox   outbox
	leave    leaving
	seating  seating // Relay only
	clients  int     // comms.PersonalRoom only: number of the user's clients present; 0 if unknown
}

// locating is the state of the search for a room's shard.
type locating struct {
	hint      string    // shard address to try before asking a router, if any
	retryAt   time.Time // earliest start of the next attempt
	failures  int       // failed attempts since the room was last joined; determines the backoff
	redirects int       // redirects since a router was last asked
	askedAt   time.Time // when the current locate or join was sent
}

// joining is the state of a room's first join. Later rejoins, after moves and lost connections, are automatic.
type joining struct {
	after  *comms.Position // position passed to Session.Join
	caller chan error      // delivers the result to Session.Join; nil once the first join has succeeded
	began  time.Time       // when Join was called
}

// failoverWatch tracks the router's watch for a room. The router watches one shard per room and notifies the session
// when that shard is gone.
type failoverWatch struct {
	addr      string    // address of the watched shard; empty if none
	disagrees bool      // the router responded to the report of addr with a different address
	reportAt  time.Time // earliest time to retry a rejected report
	locatedAt time.Time // when the room was last located because a record was stuck
}

// position tracks how far a room's records have been delivered to the application.
type position struct {
	last       comms.Position // newest record delivered
	head       comms.Position // the room's newest record at the last join
	refills    int            // number of rejoins caused by the current gap
	aheadSince time.Time      // when an own record was acknowledged ahead of missing ones, which should follow soon; zero if none
}

// outbox holds a room's posted but unacknowledged records.
type outbox struct {
	records      []*outgoing // oldest first, which is the sending order
	inFlight     int         // number of leading records sent to the current shard and not rejected
	waitingSince time.Time   // when the oldest record began waiting for the current shard; zero if empty
	pausedUntil  time.Time   // sending is paused until then after a temporary rejection
	heldReported bool        // a Held event with an error has been emitted
}

// leaving is the state of a room from Session.Leave until the shard confirms.
type leaving struct {
	begun   bool      // the application has left the room
	back    bool      // Relay only: see comms.LeaveRoom.Back
	askedAt time.Time // when the leave was last sent
	retryAt time.Time // when to retry a temporarily rejected leave; zero while awaiting the response
	next    *room     // a new Join of the same room, which starts when this leave completes
}

// seating holds a Relay's granted and requested seats in a room.
type seating struct {
	seats      map[*Seat]bool // all values are true
	retryAt    time.Time      // when to retry temporarily rejected seats; zero if there are none
	emptySince time.Time      // when the room became empty; zero while it has seats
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

// room returns the named room if it is joined over this connection. Otherwise it returns nil, and the shard's events
// for that room are dropped, except responses to requests.
func (l *link) room(name string) *room {
	if r := l.session.room(name); r != nil && r.shard == l && r.state == stateUp {
		return r
	}
	return nil
}
