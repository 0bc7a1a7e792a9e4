package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/membership"
	"positivity-exchange/resources"
	"positivity-exchange/shard/phone"
	"positivity-exchange/shard/room"
)

// Config configures a member of a cluster. The zero value of a field means its
// default.
type Config struct {
	Name            string   // stable name; needed
	Cluster         string   // gossip label; empty: membership.DefaultCluster
	Data            string   // shared data directory; needed
	SecretFile      string   // file with the cluster's secret; empty: Secret, then Data/secret
	Secret          string   // hexadecimal or base64 of 32 bytes (PX_SECRET)
	Listen          string   // host:port for clients
	HTTP            string   // host:port for health and status; empty: nowhere; routers only
	Hooks           string   // host:port for tools that post and read by HTTP, or systemd; empty: nowhere; routers only
	HooksURL        string   // where tools reach Hooks, or those of another router; empty: at the router's host
	NoAnonymousRead bool     // reading a room at Hooks requires a token
	Advertise       string   // host or host:port where others reach us, if not Listen
	Public          string   // of a router: host:port where people reach it who reach no shard; empty: they reach the shards
	BehindProxy     bool     // of a router: a proxy ends its clients' TLS
	Gossip          string   // host:port for gossip; empty: 127.0.0.1:7946 or the next free
	Join            []string // gossip addresses of members to start from
	Start           string   // of a shard: how operators start it again, in words
	RoomsFile       string   // rooms file; empty: the embedded one

	Log  string // where rooms are stored: empty for SQLite below Data, or nats://host[,host...]
	NATS NATS   // for a Log on NATS
	// AnyCluster reads and fills SQLite files of any cluster, and does not claim
	// them for one. Export and import need that; members must not set it.
	AnyCluster bool
	LocalDisk  bool // Data is on a disk of this machine, whatever its file system is called
	Imports    bool // rooms are imported: a new Log is marked as unfinished, and one with this mark is opened
	TLS        TLS  // of clients and of members that ask each other; zero: plain

	// TalkRate is how many messages a second one person may say in a room, after TalkBurst
	// times as many at once; below 0: there is no limit. 0 is 50, and no limit in a cluster of the first release.
	TalkRate int
	// Crowd is how many people are in a room whose members do not get all names any more; below 0: they always
	// get them. 0 is 1000, and always in a cluster of the first release.
	Crowd int
	// History is for how long rooms keep what is said whose owners have set nothing; 0: for ever. Private rooms keep all.
	History time.Duration
	// Shared are the addresses behind which many people are, as behind a proxy, so that there
	// are no limits for one of them; nil: those of this machine.
	Shared []netip.Prefix

	Phones     phone.Hosts   // to which shards post what people's phones hear
	PhonePause time.Duration // for which a message waits to be seen before a phone hears of it; 0: PhonePause

	Sync        string // empty: roomlog.SyncNormal
	NoFenceKill bool   // never end a frozen process by force
	Alone       bool   // this process runs shards and nothing else
	Logger      *slog.Logger
	Network     Network         // nil: this machine's
	Starting    context.Context // its end ends the wait for the servers of Log; nil: nothing does

	places *limits.Places // of a process with several members; nil: the member has its own
	names  *names         // the same
}

const (
	// TalkRate is the default of Config.TalkRate, and Crowd that of Config.Crowd.
	TalkRate, Crowd = 50, 1000
	// TalkBurst is how many seconds' talk somebody may say at once.
	TalkBurst = 100
)

// PhonePause is the default of Config.PhonePause.
const PhonePause = time.Minute

// limits returns the limits of rooms.
func (c Config) limits() room.Limits {
	limits := limitsOf(cmp.Or(c.TalkRate, TalkRate), cmp.Or(c.Crowd, Crowd))
	limits.Keeps = c.History
	return limits
}

// limitsOf returns the limits of rooms for a Config.TalkRate and a Config.Crowd. At 0, as below it, there is none.
func limitsOf(talkRate, crowd int) room.Limits {
	return room.Limits{Talk: ratelimit.PerSecond(talkRate, TalkBurst*talkRate), Crowd: max(crowd, 0)}
}

// NATS configures the connection to the NATS servers of Config.Log.
type NATS struct {
	Creds, NKey   string   // files of credentials
	CA, Cert, Key string   // files for TLS
	Replicas      int      // of each stream; 0: 3 with three hosts or more, else 1
	Monitor       []string // monitoring URLs, for roomlog.SyncFull
	Existing      bool     // make no room log where there is none

	TLSFirst    bool   // begin with the TLS handshake
	InboxPrefix string // of the subjects of replies; empty: _INBOX
	Domain      string // JetStream domain; empty: that of the servers
	StreamSize  string // limit of each stream that is made; empty: none
}

// Network connects members. Tests have one in memory.
type Network interface {
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
	Gossip() (membership.Transport, error)
}

// DefaultData is the data directory used when none is named: one per user, so
// that processes of one person find each other. It is empty if the user has no home.
func DefaultData() string {
	if dir := profile.Home("XDG_DATA_HOME", ".local/share"); filepath.IsAbs(dir) {
		return dir
	}
	return ""
}

// DataWithoutHome is where data may lie that were made without a home, below the directory in
// which px was started.
func DataWithoutHome() string {
	return filepath.Join(os.Getenv("HOME"), ".local/share/positivity-exchange") // HOME is empty, or no whole path
}

// rooms reads the rooms file, or the embedded one. Only rooms that a command
// could create are taken.
func (c Config) rooms() ([]comms.Room, error) {
	list, err := resources.Rooms()
	if c.RoomsFile != "" {
		list, err = resources.LoadRooms(c.RoomsFile)
	}
	if err != nil {
		return nil, err
	}
	rooms := make([]comms.Room, len(list))
	for i, r := range list {
		if err := comms.CheckRoomName(r.Name); err != nil {
			return nil, fmt.Errorf("rooms file %s: %w", c.RoomsFile, err)
		}
		if err := comms.CheckDescription(r.Description); err != nil {
			return nil, fmt.Errorf("rooms file %s: room %q: %w", c.RoomsFile, r.Name, err)
		}
		rooms[i] = comms.Room{Name: r.Name, Description: r.Description}
	}
	return rooms, nil
}

// bind listens on addr for health and status.
func (c Config) bind(addr string) (net.Listener, error) { return c.listenOn("--http", addr) }

// listenOn listens on the address that a flag names.
func (c Config) listenOn(flag, addr string) (net.Listener, error) {
	listen := membership.Listen
	if c.Network != nil {
		listen = c.Network.Listen
	}
	ln, err := listen(addr)
	var call *os.SyscallError
	if errors.As(err, &call) { // the address stands beside it
		err = call.Err
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: name another, or port 0 for any free one", flag, addr, err)
	}
	return ln, nil
}

// listen binds addr for clients and returns the address to tell others.
func (c Config) listen(addr string) (net.Listener, string, error) {
	ln, err := c.listenOn("--listen", addr)
	if err != nil {
		return nil, "", err
	}
	advertise := c.Advertise
	if host, _, err := net.SplitHostPort(ln.Addr().String()); err == nil && isUnspecified(host) && c.Public != "" && advertise == "" {
		advertise = cmp.Or(advertiseHost(c.Gossip), membership.Loopback()) // people come to Public, and other members reach this one where it gossips
	}
	public, err := publicAddr(addr, ln.Addr().String(), advertise)
	if err != nil {
		return nil, "", errors.Join(err, ln.Close())
	}
	return ln, public, nil
}

// isUnspecified reports whether a host stands for all addresses of this machine.
func isUnspecified(host string) bool {
	ip := net.ParseIP(host)
	return ip != nil && ip.IsUnspecified()
}

// publicAddr is the address at which others reach a listener. addr is the configured
// one, bound the one that the listener got.
func publicAddr(addr, bound, advertise string) (string, error) {
	host, port, err := net.SplitHostPort(bound)
	if err != nil {
		return "", fmt.Errorf("address %q: %w", bound, err)
	}
	if advertise != "" {
		if h, p, err := net.SplitHostPort(advertise); err == nil {
			host = h
			if p != "0" && p != "" {
				port = p
			}
		} else {
			host = advertise
		}
	}
	if isUnspecified(host) {
		return "", fmt.Errorf("%s is no address that others can reach: add --advertise HOST", addr)
	}
	public := net.JoinHostPort(host, port)
	if len(public) > membership.MaxAddr {
		return "", fmt.Errorf("advertised address %q is longer than %d bytes", public, membership.MaxAddr)
	}
	return public, nil
}

// advertiseHost is the host part of an advertised address.
func advertiseHost(advertise string) string {
	if h, _, err := net.SplitHostPort(advertise); err == nil {
		return h
	}
	return advertise
}
