package membership

// Cluster-wide constants. Some of them determine how partitions are assigned to shards (see constantsHash), and nodes
// that differ in those reject each other.
const (
	Partitions        = 271
	ReplicationFactor = 200
	LoadFactor        = 1.25
	MaxName           = 32 // maximum length of a node name, which consists of a-z, 0-9 and '-'
	MaxAddr           = 64 // maximum length of a host:port address
)

// Role is the kind of a node.
type Role string

// Node roles.
const (
	RoleShard  Role = "shard"
	RoleRouter Role = "router"
)

// State is the lifecycle state that a node last announced.
type State string

// Node states. The partition table contains only active shards; see Placed.
const (
	StateJoining  State = "joining"  // starting; not in the partition table yet
	StateActive   State = "active"   // serves clients
	StateDraining State = "draining" // handing off its partitions; no longer in the partition table
	StateLeaving  State = "leaving"  // about to exit
)

// Member describes a node, which is one shard or router process. It is safe to copy.
type Member struct {
	Name   string // stable name, the same after a restart
	Boot   string // boot ID: identifies one run of the process, and sorts by start time
	Role   Role
	State  State
	Cut    bool   // the node reports that it cannot reach storage
	Public bool   // a router that relays rooms for clients that cannot reach shards
	Client string // host:port for clients
	Gossip string // host:port for gossip

	MachineTLS  bool // the client port also accepts the TLS with which machines authenticate each other
	checksStore bool // the node verifies that other nodes use the same storage; see Options.StoreCheck
}
