package app

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"

	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore/s3store"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/resources"
	"positivity-exchange/router"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// Config configures a cluster node. The zero value of a field selects its default.
type Config struct {
	Name           string   // stable node name; required
	Cluster        string   // gossip label; empty: membership.DefaultCluster
	Data           string   // shared data directory; required
	SecretFile     string   // file with the cluster secret; empty: Secret, then Data/secret
	Secret         string   // the cluster secret (PX_SECRET): 32 bytes in hexadecimal or base64
	Listen         string   // host:port for clients
	HTTP           string   // router only: host:port for health and status; empty: disabled
	HTTPIsOptional bool     // the router also runs if that address is in use
	WebhookListen  string   // router only: host:port for webhooks and the HTTP API, or "systemd"; empty: disabled
	WebhookURL     string   // public URL of this or another router's webhook listener; empty: derived from this router's host
	WebURL         string   // URL of the web client, for links; empty: none
	Advertise      string   // host or host:port at which others reach this node, if not Listen
	Public         string   // the router's public host:port for relayed clients; empty: clients connect to shards directly
	BehindProxy    bool     // router only: a proxy terminates the clients' TLS
	Gossip         string   // host:port for gossip; empty: 127.0.0.1:7946 or the next free port
	Join           []string // gossip addresses of seed nodes
	RestartCommand string   // shard only: restart instructions shown to operators
	RoomsFile      string   // rooms file; empty: the embedded one

	Log  string // storage: empty for SQLite below Data, or nats://host[,host...]
	NATS NATS   // connection settings, used if Log is a NATS URL
	// AnyCluster opens SQLite files regardless of the cluster that they belong to, and does not assign them to one.
	// Export and import need that; nodes must not set it.
	AnyCluster bool
	LocalDisk  bool // Data is on a local disk, even if its file system type suggests otherwise
	Imports    bool // set by px import: mark new storage as an unfinished import, and allow opening storage with that mark
	TLS        TLS  // certificate files for client and node connections; zero: plaintext

	// MigratesFrom is the identity of the SQLite files whose rooms a machine copies to new streams; see roomlog.Origin.
	MigratesFrom string

	// Flags has the cluster settings that the operator has passed to this process, in their normal form. Those of kind
	// settings.File and settings.Address have fields of their own.
	Flags      settings.Values
	PushTokens push.Tokens // content of --push-token-file

	// S3 is the bucket to which files can be moved. Its URL is empty if there is none.
	S3 s3store.Config

	Sync         string // when storage flushes writes to disk; empty: roomlog.SyncFull
	NoFenceKill  bool   // never kill a frozen shard process
	ShardsOnly   bool   // this process runs only shards
	Logger       *slog.Logger
	Network      Network         // nil: the real network
	StartContext context.Context // cancels the wait for the storage servers; may be nil

	// Machine is set for the nodes of px up in a cluster of several machines, and LocalStore if the process also runs
	// the machine's NATS server.
	Machine    *machine.Member
	LocalStore jetstreamlog.LocalServer
	Replicas   router.Replicas // may be nil
	Probes     *ProbePort      // already listens on HTTP; may be nil

	// DoubtsClock is a machine's shard.Options.DoubtsClock. If it is nil, gossip decides.
	DoubtsClock func() bool
	// IsStoreIntact is a machine's jetstreamlog.CacheOptions.IsIntact. It may be nil.
	IsStoreIntact func(machine string) bool

	// OnSettings receives the settings that a machine reports to the others, whenever they may have changed. It may be nil.
	OnSettings func(machine.Settings)

	customRooms []comms.Room    // content of RoomsFile, or the inherited list
	inherited   settings.Values // set by Inherit

	onMachine  bool                // set by OnMachine
	connLimits *limits.ConnLimiter // connection limits shared by the nodes of a process; nil: the node creates its own
	accounts   *accountCache       // account cache shared by the nodes of a process; nil: the node creates its own
}

// BurstSeconds is the burst size of the rate limit, in seconds' worth of messages.
const BurstSeconds = 100

// NATS configures the connection to the NATS servers of Config.Log.
type NATS struct {
	Creds, NKey   string   // credential files
	CA, Cert, Key string   // TLS files
	Replicas      int      // copies of each JetStream stream; 0: 3 with three or more hosts, else 1
	Monitor       []string // the servers' monitoring URLs, with which px verifies roomlog.SyncFull
	Existing      bool     // fail if the storage does not exist yet, instead of creating it

	TLSFirst    bool   // perform the TLS handshake before the server's greeting
	InboxPrefix string // prefix of reply subjects; empty: _INBOX
	Domain      string // JetStream domain; empty: that of the servers
	StreamSize  string // size limit of each new stream; empty: none
	ReadCache   bool   // shards keep a read cache, as they always do on several machines
}

// Network connects nodes. Tests use an in-memory implementation.
type Network interface {
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
	Gossip() (membership.Transport, error)
}

// DefaultData returns the default data directory. There is one per system user, so that a user's processes find each
// other. It returns "" if the user has no home directory.
func DefaultData() string {
	if dir := profile.Home("XDG_DATA_HOME", ".local/share"); filepath.IsAbs(dir) {
		return dir
	}
	return ""
}

// DataWithoutHome returns the default data directory as it would be computed from an empty or relative $HOME. The path
// is relative, and data may have been created there when the user had no home directory.
func DataWithoutHome() string {
	return filepath.Join(os.Getenv("HOME"), ".local/share/positivity-exchange") // HOME is empty or relative.
}

// rooms reads the rooms file, or the embedded one. It rejects rooms that a client could not create.
func (c Config) rooms() ([]comms.Room, error) {
	if c.customRooms != nil {
		return slices.Clone(c.customRooms), nil
	}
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
			return nil, fmt.Errorf("rooms file %s has an invalid room name: %w", c.RoomsFile, err)
		}
		if err := comms.CheckDescription(r.Description); err != nil {
			return nil, fmt.Errorf("rooms file %s has an invalid topic for room %q: %w", c.RoomsFile, r.Name, err)
		}
		rooms[i] = comms.Room{Name: r.Name, Description: r.Description}
	}
	return rooms, nil
}

// withRoomsLoaded returns the configuration with the content of its rooms file, if it has one.
func (c Config) withRoomsLoaded() (_ Config, err error) {
	if c.RoomsFile != "" {
		c.customRooms, err = c.rooms()
	}
	return c, err
}

func (c Config) roomsJSON() []byte {
	text, _ := json.Marshal(c.customRooms) // Rooms consist of strings and numbers.
	return text
}
