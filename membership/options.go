package membership

import (
	"crypto/rand"
	"encoding/hex"
	"log/slog"
	mathrand "math/rand/v2"
	"time"

	"github.com/hashicorp/memberlist"
)

// DefaultCluster is the default for Options.Cluster.
const DefaultCluster = "px"

// Options configures a Cluster.
type Options struct {
	Cluster string // cluster name, used as the gossip label; empty means DefaultCluster
	Name    string // required: the node's name, which stays the same across restarts
	Boot    string // boot ID; generated if empty
	Role    Role   // required: shard or router
	Client  string // required: advertised client address
	Public  bool   // the node is a router that relays for clients that cannot reach shards

	MachineTLS bool // see Member.MachineTLS
	// Bind is the host:port on which gossip listens. Port 0 means any port. "" means 127.0.0.1 with the first free port
	// from 7946.
	Bind string
	// Advertise is the host at which other nodes reach this node's gossip port, if that differs from the host in Bind.
	// It is ignored if Bind is a loopback address.
	Advertise string
	Join      []string // gossip addresses of the nodes to join; the default port is 7946
	Dir       string   // data directory; nodes that share one discover each other; may be empty
	// Secret is the 32-byte key that encrypts gossip. If it is nil, gossip is not encrypted and may only use a loopback
	// address. Cluster.SetSecret changes the key later.
	Secret     []byte
	LogID      string     // storage ID, which must be equal on all nodes; "" skips that check
	StoreCheck StoreCheck // detects nodes that use different storage; nil assumes that there are none
	// Unhurried halves the pace of gossip, so that it detects a silent node within four seconds instead of two. That suits
	// nodes whose failure also stops a replica of storage, because the election that follows takes longer.
	Unhurried bool
	// StartsLater leaves the call of Cluster.Start to the caller. Until then, only Self, SetSecret and Run may be called.
	StartsLater bool
	// Lateness returns how late this node's heartbeats are; see patience.go. It may be nil.
	Lateness func() time.Duration

	Linker    Linker       // connects to shards; if nil, only gossip detects failures
	Transport Transport    // nil means UDP and TCP at Bind; tests use an in-memory transport
	Logger    *slog.Logger // if nil, log messages are discarded

	// DirHasStorage means that Dir holds the rooms, so that all nodes that use it must belong to one cluster.
	DirHasStorage bool
	// OutlastsRejection keeps a starting node running although its peers reject it, for a caller that checks its peers itself.
	OutlastsRejection bool
	// OutlastsOtherStorage does the same if a node has another LogID, for storage that a majority of machines has confirmed.
	OutlastsOtherStorage bool

	// OnClockReading receives another host's time, and when it was requested. It must not block, and may be nil.
	OnClockReading func(host string, unixMilli int64, sent time.Time)
}

// defaultPort is the default gossip port, the same as memberlist's.
const defaultPort = 7946

// memberlistConfig returns the memberlist settings. They are tuned to detect a failure within two seconds on a LAN.
func (c *Cluster) memberlistConfig() *memberlist.Config {
	cfg := memberlist.DefaultLANConfig()
	var suffix [18]byte
	rand.Read(suffix[:])
	// Each run of a process has a new memberlist name, so that other nodes see a fast restart as a leave and a join.
	// The names have random lengths, because memberlist's queue can confuse two broadcasts of the same length and drop
	// one (hashicorp/memberlist, pull request 263).
	cfg.Name = c.opts.Name + "#" + hex.EncodeToString(suffix[:])[:4+mathrand.IntN(32)]
	cfg.ProbeInterval, cfg.ProbeTimeout = 250*time.Millisecond, 125*time.Millisecond
	cfg.SuspicionMult, cfg.SuspicionMaxTimeoutMult, cfg.AwarenessMaxMultiplier = 4, 2, 8
	cfg.GossipInterval, cfg.GossipNodes, cfg.IndirectChecks = 100*time.Millisecond, 3, 3
	if c.opts.Unhurried {
		cfg.ProbeInterval, cfg.ProbeTimeout = 2*cfg.ProbeInterval, 2*cfg.ProbeTimeout
		cfg.GossipInterval, cfg.GossipNodes = 2*cfg.GossipInterval, 2*cfg.GossipNodes
	}
	// Each node retransmits an update this many times, multiplied by the number of digits in the cluster's size. The
	// default of 4 is too low: if a suspected node's refutation is lost, the others declare it dead. With 24, updates
	// also survive a network outage of half a second. Older updates are sent only when there is nothing newer.
	cfg.RetransmitMult = 24
	cfg.PushPullInterval, cfg.TCPTimeout = 10*time.Second, streamTimeout
	cfg.GossipToTheDeadTime, cfg.DeadNodeReclaimTime = 30*time.Second, time.Second
	cfg.EnableCompression, cfg.UDPBufferSize = false, 1400
	cfg.Label = c.opts.Cluster
	d := delegate{c}
	cfg.Delegate, cfg.Events, cfg.Merge, cfg.Alive, cfg.Ping = d, d, d, d, d
	cfg.Logger = slog.NewLogLogger(c.logger.Handler(), slog.LevelDebug)
	return cfg
}
