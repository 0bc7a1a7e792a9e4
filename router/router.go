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

// Gossip provides the cluster's nodes and the partition table. *membership.Cluster implements it.
type Gossip interface {
	Table() *membership.Table
	Members() []membership.Member
	Watch() (changed <-chan struct{}, stop func())
}

// Options configures a Router. Name, Boot (the ID of this run of the process), Cluster, Listener, Gossip, Gone, Peers
// and Keys are required.
type Options struct {
	Name, Boot, Cluster string
	Listener, HTTP      net.Listener // for clients, and for health, status and metrics; the Router closes both
	Hooks               net.Listener // webhook port, for posting and reading over HTTP; may be nil; the Router closes it
	HooksURL            string       // public base URL of this or another router's webhook port, without a trailing slash
	TLS                 *tls.Config  // for Listener and Hooks; nil disables TLS
	Gossip              Gossip
	Gone                func(boot string) bool // reports whether a shard has really stopped, and is not just suspected
	Peers               *peer.Pool
	Dial                peer.Dial // connects the relay to shards; nil means TCP
	Keys                comms.Keys
	Names               *accounts.Directory                                                      // accounts, with their keys and roles; nil allows any name
	ReadNames           func(context.Context) error                                              // refreshes Names immediately; nil waits for the next poll
	ReadActs            func(ctx context.Context, before uint64, limit int) ([]comms.Act, error) // reads the audit log for comms.ListActs
	Places              *limits.Places                                                           // connection limits shared by the process's listeners; nil if there are no others
	Rooms               []comms.Room                                                             // from the rooms file: listed first, and assumed to exist until a shard reports their partition
	Health              *health.Board                                                            // this node's faults; if nil, the Router creates its own
	Missing             func() []string                                                          // names of shards that seem to have crashed; may be nil
	Logger              *slog.Logger

	// ReadSaid returns a page of a user's stored data, for comms.ListSaid.
	ReadSaid func(ctx context.Context, user string, from comms.Place) (comms.SaidPage, error)

	// Public is this router's address for clients that cannot reach the shards because of a firewall, proxy or
	// container. Their rooms are relayed by this or another public router; see the proxy type. If it is empty,
	// clients connect to shards directly.
	Public string

	// NoAnonymousRead makes /rooms/ROOM at Hooks require a token. Published pages stay readable: their owners chose that.
	NoAnonymousRead bool

	// BehindProxy accepts key logins even though a reverse proxy terminates the clients' TLS.
	BehindProxy bool
}

// Router logs clients in, locates rooms for them, and relays rooms for clients that do not connect to shards.
type Router struct {
	opts    Options
	logger  *slog.Logger
	ctx     context.Context
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	ready   chan struct{} // closed once all partitions were reported, as rooms or as failed
	lobby   *limits.Lobby
	limiter *limits.Places
	pool    *fanout.Pool // writes to the connections

	idleWatcher *idle.Lot     // watches idle connections, which have no reader goroutine
	relay       func() *relay // returns the relay; the first call starts it
	api         *apiServer    // serves Options.Hooks; nil without a webhook port

	logins recentLogins

	dayIndexes dayIndexes // for published rooms

	exportSlot chan struct{} // semaphore that allows one exportUser at a time

	newlyLocated atomic.Bool // a connection has located a room since watchFailover last scanned
	namingDevice atomic.Bool // nameDevice is running
	warnUnbound  sync.Once   // logs the first TLS connection without a channel binding

	directory atomic.Pointer[directory] // stored with mu held
	stale     atomic.Bool               // the directory lacks the newest reports; stored with mu held

	mu       sync.Mutex
	conns    map[*conn]struct{}
	readers  map[*streamReader]struct{}
	reported map[int][]comms.Room // rooms of each partition, as the shards reported them
	outdated map[int][]comms.Room // partitions reported since the directory was built, with their rooms in that directory
	failed   map[int]string       // by partition: why its rooms cannot be listed

	shardStatus statusCache
	watches     shardWatches
}

// conn is a client connection. At most one goroutine, its reader, handles its commands at a time.
type conn struct {
	router     *Router
	reader     *comms.Reader   // reads the commands
	out        *fanout.Outlet  // writes the events
	ctx        context.Context // ends with the connection, or with the router
	cancel     context.CancelFunc
	closed     chan struct{} // closed once the connection is closed
	legacy     *legacyClient // nil unless this is a legacy client
	proxy      *proxy        // nil unless this is a relayed px client
	leaveLobby func()        // leaves the lobby, which closes connections that do not log in

	isRelay bool // the peer is the router's own relay, over a pipe

	// Only the reader uses these.
	quit      bool       // the client sent quit
	pings     int        // number of pings sent since the last command
	canPark   bool       // idleEntry is usable: the OS can signal incoming data
	idleEntry idle.Place // entry in idleWatcher while the connection has no reader

	from     net.Addr // remote address of the connection
	userAddr net.Addr // the user's address; differs from the remote address behind a gateway
	session  string   // id in the greeting, which clients sign to log in
	binding  []byte   // see tlsconn.Binding; clients sign it, too
	unbound  bool     // the connection has TLS, but no channel binding

	mu          sync.Mutex
	user        string
	key         string                 // public key with which the client has authenticated; "" for guests
	helloDone   bool                   // the client has logged in with hello, so it is not a legacy client
	hasSecret   bool                   // the client has authenticated with the cluster secret
	signer      comms.Signer           // the cluster secret that admitted the client, if any
	located     map[string]locatedRoom // by room
	locateCount uint64                 // number of locate commands so far
}

// locatedRoom is a room that a connection has located. The connection is notified when the room's node is gone.
type locatedRoom struct {
	boot       string // boot ID of the node that serves the room
	served     bool   // the client named the shard itself, so it is connected there
	lastLocate uint64 // conn.locateCount at the last locate for this room
}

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

// relayRoom fans one room out to this router's clients. It has two rings: one with the shard's lines unchanged, for
// px clients, and one in the legacy server's format, for legacy clients. Each event arrives once, and is written to
// all clients from the rings.
//
// Legacy clients are notified at once when one of them joins or leaves, and the shard's later notices about those
// users are skipped. Their ring has its own consecutive numbers, because it omits records such as topic changes.
type relayRoom struct {
	relay      *relay
	room       string
	records    *fanout.Ring // recent events for px clients, numbered by sequence
	legacyRing *fanout.Ring // recent events for legacy clients
	feeds      []*feed      // recent records for HTTP readers, one feed per requested format
	dirty      bool         // the room is in relay.dirty
	cache      pageCache    // older records, fetched from the shard
	line       []byte       // buffer for the event being encoded

	lastEdit  *edit                             // never nil
	followers map[subscriber]func(comms.Record) // called with each record
	head      comms.Position                    // position of the last relayed record; used only by relay.run

	mu          sync.Mutex          // locked before any connection's outlet
	present     map[string]bool     // users whom legacy clients see as present; all values are true
	local       map[string]presence // users of this router's legacy clients
	count       int                 // the shard's last count of present users
	partialList bool                // the shard lists only some of the users, but counts all
	listed      []string            // the shard's last user list
	listedAt    uint64              // newest sequence at the last user list; authors of older messages may have left
	seqs        seqMap              // maps the numbers of legacyRing to sequences
}

// presence tracks one legacy client's user in a relayRoom.
type presence struct {
	conns  int       // number of the user's connections that are in the room
	leftAt time.Time // when the last of those connections left
}

// edit is an entry in a room's linked list of message edits and deletions. Only relay.run uses it.
type edit struct {
	seqs []uint64 // sequences of the affected messages
	next *edit    // the next edit that was relayed; nil if none yet
}

// until returns the sequences of the messages edited after c, up to and including last. ok is false if last does not
// follow c, which means that the relay has left the room in between.
func (c *edit) until(last *edit) (seqs []uint64, ok bool) {
	for c != nil && c != last {
		if c = c.next; c != nil {
			seqs = append(seqs, c.seqs...)
		}
	}
	return seqs, c != nil
}

// legacyClient is a client of the original Positivity Exchange protocol. It joins rooms through the relay, under the
// guest name from the router's greeting.
type legacyClient struct {
	conn  *conn
	relay *relay
	user  string

	mu              cond
	lastErrorNotice time.Time              // when an error was last sent as a chat message
	rooms           map[string]*legacyRoom // rooms that the client has joined or is joining, by name
	backlog         int                    // bytes of unanswered joins, and of messages neither stored nor rejected
}

// legacyRoom is a legacy client's state in one room, starting with its join_room. The client's mu guards it.
type legacyRoom struct {
	client   *legacyClient
	seat     *client.Seat
	answered bool // the join was answered
	messages int  // the client's messages in the room that are in the backlog
	entered  bool // the client was added to the relayRoom; used only by relay.run
}

// proxy relays the rooms of a px client that cannot reach the shards; see Options.Public. To the client, the router
// looks like a shard that serves all its rooms.
//
// The client resends unacknowledged messages, possibly through another router, and none may be stored twice. Its seat
// in a room is therefore granted by the shard, and never renewed by the router. When the room moves to another shard,
// the client is told that it has moved to this router. The client rejoins, and only then resends its messages; see
// comms.Person.
type proxy struct {
	conn       *conn
	relay      *relay
	person     comms.Person  // name and key of the user
	client     string        // id of the client program
	querySlots chan struct{} // semaphore for commands that wait for a shard

	mu      cond
	rooms   map[string]*proxyRoom // rooms that the client has joined or is joining, by name
	backlog int                   // bytes of unacknowledged messages, in all rooms
}

// proxyRoom is a proxied client's state in one room. The proxy's mu guards it.
type proxyRoom struct {
	proxy      *proxy
	seat       *client.Seat
	tag        string                // tag of the join_room command
	joinTimer  *time.Timer           // calls onJoinTimeout; nil once the join was answered
	timedOut   bool                  // the client was told to retry; its next join_room resumes the pending join
	granted    *comms.UserJoinedRoom // the shard's response, if it arrived after the timeout
	answered   bool                  // the join was answered
	charged    bool                  // the room was new, and was charged to the quota of the client's address
	leaveReply []byte                // reply to leave_room; nil until the client leaves

	entered bool // the client was added to the relayRoom; used only by relay.run
}
