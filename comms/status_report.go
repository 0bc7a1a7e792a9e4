package comms

// MemberStatus describes one node in a StatusReport. It combines gossip data with the node's own report.
type MemberStatus struct {
	Name     string `json:"name"`              // node name, which stays the same across restarts
	Role     string `json:"role"`              // "router" or "shard"
	State    string `json:"state"`             // "joining", "active", "draining" or "leaving"
	Client   string `json:"client"`            // host:port for clients
	Gossip   string `json:"gossip"`            // host:port for other nodes
	Boot     string `json:"boot"`              // boot ID, which changes on every restart
	Owned    int    `json:"owned"`             // partitions held now
	Rooms    int    `json:"rooms"`             // rooms loaded in memory
	Sessions int    `json:"sessions"`          // client sessions; for a router, all connections
	Stored   uint64 `json:"stored,omitempty"`  // messages and topics stored since startup
	Unknown  bool   `json:"unknown,omitempty"` // the node was not queried or did not respond, so only gossip data is set
	// Cut means that the node cannot reach or write to storage. Other shards take over its partitions, unless they all
	// have the same problem.
	Cut bool `json:"cut,omitempty"`
	// HeartbeatGap is the longest recent time between two of a shard's heartbeats to storage, in milliseconds. It is
	// about 500 while the shard and its storage are fast.
	HeartbeatGap int64 `json:"heartbeat_gap_ms,omitempty"`

	// Stuck means that storage rejects writes in every room that has messages. If no room has messages yet, it means
	// that storage rejects writes in every room.
	Stuck           bool   `json:"stuck,omitempty"`
	Refused         uint64 `json:"refused,omitempty"`          // messages and topics that storage rejected since startup
	Slowed          uint64 `json:"slowed,omitempty"`           // messages and topics delayed by the rate limit since startup
	TurnedAway      uint64 `json:"turned_away,omitempty"`      // connections rejected or closed by connection limits since startup
	MissingReplicas int    `json:"missing_replicas,omitempty"` // number of configured NATS replicas of this node's rooms that do not respond
	DiskFree        uint64 `json:"disk_free,omitempty"`        // free bytes on the data disk
	DiskSize        uint64 `json:"disk_size,omitempty"`        // size of the data disk in bytes; 0 if unknown, as with NATS
	CertificateEnds int64  `json:"certificate_ends,omitempty"` // TLS certificate expiry, Unix milliseconds; 0 without a certificate
	LastBackup      int64  `json:"last_backup,omitempty"`      // end of the last complete export on the node's host, Unix milliseconds
	Version         string `json:"version,omitempty"`          // px version
	Secrets         string `json:"secrets,omitempty"`          // fingerprints of the accepted secrets; see Keys.Secrets

	BytesIn  uint64 `json:"bytes_in,omitempty"`  // bytes of messages and topics stored since startup
	BytesOut uint64 `json:"bytes_out,omitempty"` // event bytes sent, summed over all connections
	Delays   Delays `json:"delays,omitzero"`     // storage latency of messages and topics
	Memory   uint64 `json:"memory,omitempty"`    // process memory in bytes

	PushAccepted uint64 `json:"push_accepted,omitempty"` // push notifications that their targets accepted since startup
	PushFailed   uint64 `json:"push_failed,omitempty"`   // failed attempts to post a push notification since startup

	Unindexed   int   `json:"unindexed,omitempty"`    // partitions whose search index is still being built
	IndexMemory int64 `json:"index_memory,omitempty"` // bytes of memory that the search index uses
	IndexFull   bool  `json:"index_full,omitempty"`   // the index has reached its memory limit, so searches scan some rooms

	Unerased        int   `json:"unerased,omitempty"`         // estimated number of changed messages and file chunks that await erasure
	UnerasedSeconds int64 `json:"unerased_seconds,omitempty"` // how long the oldest of them has waited

	Panics uint64 `json:"panics,omitempty"` // panics that the node's process has contained since startup

	Load uint64 `json:"load_us,omitempty"` // like ShardActivity.Load, but without private rooms

	RebalanceWait string `json:"rebalance_wait,omitempty"` // why automatic rebalancing moves nothing; only from the shard that runs it
}

// StatusReport is the response to Status.
type StatusReport struct {
	Cluster    string         `json:"cluster"`
	Partitions int            `json:"partitions"`
	Table      string         `json:"table"` // version of the sender's partition table, in hexadecimal
	Members    []MemberStatus `json:"members"`
	Faults     []Fault        `json:"faults,omitempty"`   // current problems
	Door       string         `json:"door,omitempty"`     // registration policy, in the format of accounts.Policy; "" means open
	Hooks      string         `json:"hooks,omitempty"`    // routers only: base URL for webhooks, see AddHook; "" if unknown
	Web        string         `json:"web,omitempty"`      // routers only: URL of the web client; "" if unknown
	Activity   *Activity      `json:"activity,omitempty"` // load statistics, if the request asked for them

	// NoAnonymousRead reports that this router serves the HTTP API, itself or through gateways, and requires a token for reading
	// rooms through it.
	NoAnonymousRead bool `json:"no_anonymous_read,omitempty"`

	Pins []PartitionPin `json:"pins,omitempty"` // routers only: the pinned partitions

	AutoRebalance bool `json:"auto_rebalance,omitempty"` // routers only: see SetAutoRebalance

	FileBytes int64 `json:"file_bytes,omitempty"` // routers only: bytes that uploaded files take in storage
	FileSpace int64 `json:"file_space,omitempty"` // routers only: the limit on FileBytes; 0 if uploads are off

	// Settings is the input of px config, in an internal format. Only a shard sends it, and only to the holder of the
	// cluster secret.
	Settings string `json:"settings,omitempty"`

	Rooms []Room `json:"initial_rooms,omitempty"` // a shard's initial rooms, if the request asked for them
}

// IsDiskLow reports whether less than a tenth of the node's data disk is free.
func (m MemberStatus) IsDiskLow() bool { return m.DiskFree < m.DiskSize/10 }

// IsFileSpaceLow reports whether uploaded files use over 90% of their quota.
func (r StatusReport) IsFileSpaceLow() bool { return r.FileSpace > 0 && r.FileBytes > r.FileSpace/10*9 }

// LastBackup returns when the last complete export on any node's host finished, in Unix milliseconds, or 0 if unknown.
func (r StatusReport) LastBackup() (last int64) {
	for _, m := range r.Members {
		last = max(last, m.LastBackup)
	}
	return last
}

// PartitionPin assigns a partition to a shard whenever that shard is active.
type PartitionPin struct {
	Partition int    `json:"partition"`
	Shard     string `json:"shard"`
	Room      string `json:"room,omitempty"` // the room for which the partition was pinned; "" if it is private

	// Exception means that px has placed the partition to balance the load, and may move it again. Room is then "".
	Exception bool `json:"exception,omitempty"`
}
