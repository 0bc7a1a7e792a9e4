package router

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/idle"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
)

// Gossip lists the members and says where rooms are. *membership.Cluster does.
type Gossip interface {
	Table() *membership.Table
	Members() []membership.Member
	Watch() (changed <-chan struct{}, stop func())
}

// Options configures a Router; all but HTTP, Hooks, HooksURL, TLS, Dial, ReadNames, ReadActs, ReadSaid, Places, Rooms, Health, Missing,
// Logger and Public are needed.
type Options struct {
	Name, Boot, Cluster string
	Listener, HTTP      net.Listener // for clients, and for health, status and metrics; the Router closes both
	Hooks               net.Listener // for tools that post and read by HTTP, nil: there is none; the Router closes it
	HooksURL            string       // at which tools reach Hooks, or those of another router, without a slash at the end
	TLS                 *tls.Config  // of Listener and Hooks; nil: without TLS
	Gossip              Gossip
	Gone                func(boot string) bool // whether a shard has ended, and does not only look dead
	Peers               *peer.Pool
	Dial                peer.Dial // to shards, for the original's clients; nil: TCP
	Keys                comms.Keys
	Names               *accounts.Directory                                                      // keys and rights of all names; nil: any name may be used
	ReadNames           func(context.Context) error                                              // brings Names up to date at once; nil: they are read again soon
	ReadActs            func(ctx context.Context, before uint64, limit int) ([]comms.Act, error) // as comms.ListActs asks for them
	Places              *limits.Places                                                           // shared by the listeners of the process; nil: the process has no other
	Rooms               []comms.Room                                                             // of the rooms file: shown first, and taken to exist until a shard reports their partition
	Health              *health.Board                                                            // what this member finds wrong; nil: the Router has its own
	Missing             func() []string                                                          // names of shards that look as if they had ended without a goodbye; nil: not known
	Logger              *slog.Logger

	// ReadSaid returns what is stored of a person, as comms.ListSaid asks for it.
	ReadSaid func(ctx context.Context, user string, from comms.Place) (comms.SaidPage, error)

	// Public is this router's address for people that reach no shard, since there is a firewall, a proxy
	// or a container between. They are in rooms through this router, or another one with such an address:
	// see visitor. Empty: people reach the shards.
	Public string

	// NoAnonymousRead makes /rooms/ROOM at Hooks require a token. Published pages stay readable: their owners chose that.
	NoAnonymousRead bool

	// BehindProxy takes logins with a key although a proxy ends the TLS of the clients.
	BehindProxy bool
}

// Router is one router.
type Router struct {
	opts   Options
	logger *slog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	ready  chan struct{} // closed once all partitions were reported, as rooms or as failed
	lobby  *limits.Lobby
	places *limits.Places
	pool   *fanout.Pool // writes to the connections

	parkingLot *idle.Lot     // watches the connections of silent clients, which have no reader
	relay      func() *relay // returns the relay; the first call starts it
	tools      *toolServer   // answers at Options.Hooks; nil: there is none

	arrivals arrivals // who has logged in here lately

	dayIndexes dayIndexes // of the published rooms

	readsSaid chan struct{} // is full while listSaid reads

	locatedAnew  atomic.Bool // a connection has asked for a room since watchGone last looked
	namingDevice atomic.Bool // nameDevice is under way
	warnUnbound  sync.Once   // logs that a connection has TLS without a binding

	directory atomic.Pointer[directory] // stored with mu held
	stale     atomic.Bool               // the directory lacks the newest reports; stored with mu held

	mu       sync.Mutex
	conns    map[*conn]struct{}
	readers  map[*reader]struct{}
	reported map[int][]comms.Room // rooms of each partition, as the shards reported them
	outdated map[int][]comms.Room // partitions reported since the directory was made, with the rooms that it has of them
	failed   map[int]string       // why no shard can list the rooms of a partition, by partition

	shards  shardReports // what the shards last said of themselves
	watches watches
}

// conn is one connection to the router. One goroutine at a time is its reader.
type conn struct {
	router   *Router
	reader   *comms.Reader   // reads the commands
	out      *fanout.Outlet  // writes the events
	ctx      context.Context // ends with the connection, or with the router
	cancel   context.CancelFunc
	closed   chan struct{} // closed once the connection is
	original *original     // nil unless this is one of the original's clients
	visitor  *visitor      // nil unless this is one of px's clients that is in rooms through this router
	leave    func()        // leaves the lobby, which ends connections without a login

	isOwn bool // the client at the other end is the router's own relay, over a pipe

	// Only the reader uses these.
	quit    bool       // the client said quit
	pings   int        // number of pings sent since the last command
	canPark bool       // place can be used: the system tells when something comes on the connection
	place   idle.Place // the connection's place in the parking lot, where it has no reader

	from    net.Addr // address from which the client has connected
	userAt  net.Addr // address of its user, which is another one behind a gateway
	session string   // id in the greeting, which clients sign to log in
	binding []byte   // see tlsconn.Binding; clients sign it, too
	unbound bool     // the connection has TLS, but no binding

	mu        sync.Mutex
	user      string
	key       string             // public key with which the client has shown that the name is its own; "" for guests
	aware     bool               // it said hello, and so knows this protocol
	hasSecret bool               // it has shown the cluster's secret
	signer    comms.Signer       // the secret that has let the client in, if one has
	located   map[string]located // by room
	questions uint64             // how often it asked where a room is
}

// located is a room that a connection asked for. The connection is told when its shard
// is gone.
type located struct {
	boot     string // of the room's shard
	served   bool   // the client named the shard itself, so it is connected there
	question uint64 // conn.questions at the last question for this room
}

// relay serves all people that are in rooms through this router. One session reads their rooms, and posts
// their messages. The relay passes each event on once, to the audience of its room.
type relay struct {
	router  *Router
	session *client.Relay
	calls   chan func() // functions for run to call

	// Only run uses these.
	audiences map[string]*audience // by room
	changed   []*audience          // those that have something new in their rings
}

// holder has a seat in a room. It is a stay of one of the original's clients, or a visit of one of px's.
// Only relay.run calls its methods.
type holder interface {
	// seated tells that the room's owner has given the seat.
	seated(a *audience, answer comms.UserJoinedRoom)
	// unseated tells that the seat has ended, or is not given; a may be nil. err is as in
	// client.Unseated.
	unseated(a *audience, err error)
	// said tells what became of a record that the holder had posted.
	said(e client.Said)
}

// audience is a room as it is passed on to this router's people. There are two rings: one has the
// owner's lines unchanged, for px's clients, and the other what the original would have written, for
// its clients. Each event comes once, and is written to everybody from there.
//
// The original's clients are told at once when one of them joins or leaves; the owner's later notices
// about them are skipped. Their ring numbers what they get, without gaps: they do not get changes of
// the topic.
type audience struct {
	relay   *relay
	room    string       // name of the room
	records *fanout.Ring // the newest events for px's clients, numbered by their sequences
	ring    *fanout.Ring // the newest events for the original's clients
	feeds   []*feed      // the newest records for readers by HTTP, one for each form that somebody has asked for
	changed bool         // a ring is to be written from: the audience is in relay.changed
	past    past         // older records, from the room's owner
	line    []byte       // memory for the event that is being encoded

	lastChange *change                       // of messages; never nil
	followers  map[holder]func(comms.Record) // get each record
	head       comms.Position                // of the newest record that was passed on; only relay.run uses it

	mu       sync.Mutex          // a connection's outlet is locked after it
	present  map[string]bool     // users whom the clients were told of, and not that they left; all values are true
	here     map[string]presence // this router's people
	count    int                 // number of users whom the owner last counted
	crowd    bool                // the owner names only some of the users, and counts all
	named    []string            // users whom the owner last named
	listedAt uint64              // newest sequence when the owner last listed all users: authors of older messages may have left
	numbers  numbers             // the room's sequences of what the ring has or had
}

// presence is what an audience knows of one of this router's people.
type presence struct {
	stays  int       // number of the user's connections that are in the room
	leftAt time.Time // when the last of them left it
}

// change is a change to messages of a room. Only relay.run uses it.
type change struct {
	seqs []uint64 // sequences of the messages
	next *change  // the one that was passed on after it; nil: there is none yet
}

// until returns the messages that were changed after c, up to the change last. It is not ok if last does
// not come after c: then the room was left meanwhile.
func (c *change) until(last *change) (seqs []uint64, ok bool) {
	for c != nil && c != last {
		if c = c.next; c != nil {
			seqs = append(seqs, c.seqs...)
		}
	}
	return seqs, c != nil
}

// original is one of the original's clients. It is in rooms through the router's relay, under the
// name with which the router greeted it.
type original struct {
	conn  *conn
	relay *relay
	user  string

	mu      guard
	toldAt  time.Time        // when the client last got a refusal as a message
	stays   map[string]*stay // rooms that the client has joined or is joining, by name
	backlog int              // bytes of joins without an answer, and of messages that are neither stored nor refused
}

// stay is the time of one of the original's clients in a room, from its join_room on. The client's
// mu guards it.
type stay struct {
	client   *original
	seat     *client.Seat
	answered bool // the join was answered
	messages int  // the client's messages in the room that are in the backlog
	entered  bool // the client is in the room's audience; only relay.run uses this
}

// visitor is one of px's clients that is in rooms through this router, since people reach no shard:
// see Options.Public. To the client, the router is the shard that serves all its rooms.
//
// No message may be stored twice, although the client sends what has no answer again, perhaps over
// another router. So the client's seat in a room is given by the room's owner, and is never renewed
// here. When the owner changes, the client is told that the room has moved to this router. It joins
// again, and only then repeats its messages: see comms.Person.
type visitor struct {
	conn      *conn
	relay     *relay
	person    comms.Person  // name and key of the user
	client    string        // id of the client program
	questions chan struct{} // has a value for each command that waits for an owner

	mu         guard
	visits     map[string]*visit // rooms that the client has joined or is joining, by name
	unanswered int               // bytes of messages without an answer, in all rooms
}

// visit is the time of a visitor in one room. The visitor's mu guards it.
type visit struct {
	visitor  *visitor
	seat     *client.Seat
	tag      string                // of the join_room
	overdue  *time.Timer           // calls giveUp if the room's owner does not answer the join; nil once it was answered
	late     bool                  // the client was told to try again: its next join_room takes over what is under way
	granted  *comms.UserJoinedRoom // the owner's answer, if it came while late
	answered bool                  // the join was answered
	counted  bool                  // the room was new, and counts as one of the client's address
	left     []byte                // answer to the leave_room; nil: the client has not left

	entered bool // the client is in the room's audience; only relay.run uses this
}
