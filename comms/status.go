package comms

// MemberStatus is one member in StatusReport: what gossip tells of it, and what the member
// itself says.
type MemberStatus struct {
	Name     string `json:"name"`              // stable name
	Role     string `json:"role"`              // "router" or "shard"
	State    string `json:"state"`             // "joining", "active", "draining" or "leaving"
	Client   string `json:"client"`            // host:port for clients
	Gossip   string `json:"gossip"`            // host:port for other members
	Boot     string `json:"boot"`              // boot id
	Owned    int    `json:"owned"`             // partitions held now
	Rooms    int    `json:"rooms"`             // rooms open in memory
	Sessions int    `json:"sessions"`          // sessions of clients; of a router all connections
	Stored   uint64 `json:"stored,omitempty"`  // messages and topics stored since its start
	Unknown  bool   `json:"unknown,omitempty"` // it was not asked or did not answer: only what gossip tells is known
	Cut      bool   `json:"cut,omitempty"`     // it cannot reach the room log or write to it: others serve in its place, unless all are cut

	Stuck           bool   `json:"stuck,omitempty"`            // no room that has messages can be written to; in a new cluster, none can take a first one
	Refused         uint64 `json:"refused,omitempty"`          // messages and topics refused since its start because the store did not take them
	Slowed          uint64 `json:"slowed,omitempty"`           // messages and topics since its start that came too fast, and were stored later
	TurnedAway      uint64 `json:"turned_away,omitempty"`      // connections refused or ended since its start because there were too many
	MissingReplicas int    `json:"missing_replicas,omitempty"` // copies of its rooms that do not answer, of those that NATS should keep
	DiskFree        uint64 `json:"disk_free,omitempty"`        // bytes free on the disk that has the rooms
	DiskSize        uint64 `json:"disk_size,omitempty"`        // bytes of that disk; 0: not known, as with rooms in NATS
	CertificateEnds int64  `json:"certificate_ends,omitempty"` // when its TLS certificate expires, Unix milliseconds; 0: it has none
	Version         string `json:"version,omitempty"`          // of px
	Secrets         string `json:"secrets,omitempty"`          // marks of the secrets that it accepts, with blanks between; the first one signs

	BytesIn  uint64 `json:"bytes_in,omitempty"`  // of the messages and topics stored since its start
	BytesOut uint64 `json:"bytes_out,omitempty"` // of their events, for all connections together
	Delays   Delays `json:"delays,omitzero"`     // of these messages and topics
	Memory   uint64 `json:"memory,omitempty"`    // bytes that its process uses
}

// StatusReport answers Status.
type StatusReport struct {
	Cluster    string         `json:"cluster"`
	Partitions int            `json:"partitions"`
	Table      string         `json:"table"` // version of the sender's table, hexadecimal
	Members    []MemberStatus `json:"members"`
	Faults     []Fault        `json:"faults,omitempty"`   // what does not work now
	Door       string         `json:"door,omitempty"`     // who may come in, as accounts.Door has it; "": everybody
	Hooks      string         `json:"hooks,omitempty"`    // of a router: URL at which tools reach hooks, see AddHook; "": it knows none
	Activity   *Activity      `json:"activity,omitempty"` // if Status has a Focus; nil from members of earlier versions

	// NoAnonymousRead reports that this router serves Hooks itself, and requires a token for reading rooms there.
	NoAnonymousRead bool `json:"no_anonymous_read,omitempty"`
}
