package comms

// Command is a request from a client to a server. It is encoded as one line of JSON whose "_ct" field names the type.
// Only this package's types implement it.
type Command interface {
	// CommandType returns the value of the "_ct" field.
	CommandType() string
}

// Connection roles, for Hello.As. The ticket must have been issued for the same role, except with AsRouter.
const (
	AsClient   = "client"   // a user or bot; the default
	AsMember   = "member"   // another node of the cluster
	AsRouter   = "router"   // a router that relays commands for users (see Person); requires an AsMember ticket
	AsOperator = "operator" // a holder of the cluster secret
)

// Hello starts a session. It must be the first command sent to a shard. A router treats a connection without it as a
// legacy client. The response is Welcome, or Error followed by Goodbye.
type Hello struct {
	Version int    `json:"v"`
	User    string `json:"u,omitempty"`       // router: requested name, or empty for a guest name; shard: must match the ticket
	Ticket  string `json:"ticket,omitempty"`  // required by shards; a router renews it without a new login
	As      string `json:"as,omitempty"`      // AsClient when empty
	Name    string `json:"name,omitempty"`    // AsMember and AsRouter: the caller's stable node name
	Boot    string `json:"boot,omitempty"`    // AsMember and AsRouter: the caller's boot ID, which changes on every restart
	Key     string `json:"key,omitempty"`     // router: the user's public key; see Hello.Sign
	Sig     string `json:"sig,omitempty"`     // router: signature made with Key
	Channel string `json:"channel,omitempty"` // router: the client's TLS channel binding, covered by Sig; "" without TLS
	Claim   bool   `json:"claim,omitempty"`   // router: register the name as an account if it is unregistered
	Code    string `json:"code,omitempty"`    // router, with Claim: a device code that adds Key to the account; see NewDeviceCode
	Device  string `json:"device,omitempty"`  // router, with Key: the device's name, see DeviceName; shard: an operator's origin, for the audit log
	From    string `json:"from,omitempty"`    // the user's IP address, if a gateway sends the Hello; see Keys.Vouch
	Client  string `json:"client,omitempty"`  // shard: ID shared by a client's connections; joining a room evicts the others with CodeReplaced
}

// JoinRoom subscribes to a room's new records or, if After is set, to all records after that position. The response
// is UserJoinedRoom followed by the records in order, or Redirect, or Error (CodeNoRoom, CodeJoined, CodeBadRange).
// If storage has no record at After with that epoch, HistoryCut follows UserJoinedRoom.
type JoinRoom struct {
	Room  string    `json:"r"`
	After *Position `json:"after,omitempty"`
}

// LeaveRoom unsubscribes from a room. The response is RoomLeft.
type LeaveRoom struct {
	Room string `json:"r"`
	Back bool   `json:"back,omitempty"` // the user is about to rejoin; announce the leave only if that takes seconds
}

// SendMessage posts a message to a joined room. The sender's own copy of the UserMessage, with ID and Seq, is the
// acknowledgement. A rejection is an Error or Redirect with Room and ID set.
type SendMessage struct {
	Room    string `json:"r"`
	Content string `json:"c"`
	ID      string `json:"id,omitempty"`    // idempotency key, unique per user; required by shards
	Again   bool   `json:"again,omitempty"` // this is a retry, and the outcome of the earlier attempt is unknown
	Seen    uint64 `json:"seen,omitempty"`  // with Again: the last sequence number that the sender had seen at the first attempt
	// Answers is the sequence number of the message that this one replies to, or 0. The Content of a reply must be
	// built with Answer.Content.
	Answers uint64 `json:"answers,omitempty"`
}

// SetTopic changes a room's topic. The change is stored as a record, and the sender's own copy of TopicChanged is the
// acknowledgement.
type SetTopic struct {
	Room  string `json:"r"`
	Topic string `json:"d"`
	ID    string `json:"id,omitempty"`
	Again bool   `json:"again,omitempty"`
	Seen  uint64 `json:"seen,omitempty"`
}

// SetFact changes a room setting (see Fact). The room need not be joined. The response is Done, Redirect or Error.
// The change is stored as a record: users in the room receive a UserMessage that describes it in its Content and
// carries the fact in its Fields.
type SetFact struct {
	Room  string `json:"r"`
	Key   string `json:"key"`            // see Fact
	Value string `json:"val,omitempty"`  // "" removes the fact
	Live  bool   `json:"live,omitempty"` // FactRead only: broadcast a FactTold to the room instead of storing the fact
	Why   string `json:"why,omitempty"`  // an operator's reason, for the audit log
	Tag   string `json:"tag,omitempty"`  // echoed in the response; see CheckID
}

// ListFacts requests all settings of a room. The response is RoomFacts, Redirect or Error.
type ListFacts struct {
	Room string `json:"r"`
	Tag  string `json:"tag,omitempty"`
}

// Account operations, for ChangeName.Do.
const (
	ClaimName   = "claim"   // register an unregistered name to a key
	UnclaimName = "unclaim" // unregister within an hour, if nothing was stored by or about the user
	UseName     = "use"     // make the registration permanent before something is stored; nodes only
	AddKey      = "add"     // add a device key to an account
	AddCode     = "code"    // set a device code, valid for DeviceCodeLifetime, and invalidate the previous one
	RecoverCode = "recover" // like AddCode, but also remove all keys, for a user who has lost every device
	RemoveKey   = "remove"  // remove one device's key, and invalidate the device code, which that device may know
	KeepName    = "keep"    // reserve an unregistered name for programs that have no key
	UnkeepName  = "unkeep"  // undo KeepName
	BlockName   = "block"   // block all use of the name
	UnblockName = "unblock" // undo BlockName

	LeaveName  = "leave"  // request account deletion, which a holder of the cluster secret performs with DeleteName
	StayName   = "stay"   // undo LeaveName
	DeleteName = "delete" // delete the account's keys and data, and retire the name permanently

	AppointName = "appoint" // grant the operator role to an account
	DismissName = "dismiss" // revoke the operator role
	NoteAct     = "note"    // write a room action to the audit log; Code identifies it, and Value is its outcome; nodes only
	SetDoor     = "door"    // set the cluster's registration policy
	Invite      = "invite"  // create an invitation code, for use while registration is restricted
	AddHook     = "hook"    // create a webhook that posts to one room under the name; an unregistered name is registered to it
	AddReader   = "reader"  // like AddHook, but create a read-only token
	SetPhone    = "phone"   // set the user's push notification target (see Phone); an empty value removes it
	AdmitKey    = "admit"   // like AddKey, for a key offered to a gateway without proof; only the code authorizes it
	SetHostKey  = "hostkey" // store the gateways' shared host key; see KeyList.Host

	ChangeSecret = "secret" // record a step of secret rotation, and pin the cluster's name
)

// Steps of secret rotation, for ChangeSecret.
const (
	SecretNew  = "new"  // nodes also accept the new secret
	SecretUse  = "use"  // nodes sign with the new secret
	SecretDrop = "drop" // nodes reject the old secret
)

// ChangeName changes an account or a cluster-wide setting. Shards accept it from other nodes and from holders of the
// cluster secret. Routers accept AddCode, RemoveKey, SetPhone, UnclaimName, LeaveName and StayName from the account's
// owner, and the operations that reserve and block names from operators. The response is Done, Redirect or Error
// (CodeNameTaken, CodeNameBlocked, CodeBadCode).
//
// The meaning of Key, Code and Value depends on Do.
//
// Key is the public key to add for ClaimName, AddKey and AdmitKey. For AddCode, RemoveKey, SetPhone, UnclaimName and
// UseName it is the key with which the owner logged in, or "" for operators.
//
// Code holds:
//   - AddCode, RecoverCode, AdmitKey, and AddKey if the user entered a code: the HashDeviceCode of the code
//   - Invite, and ClaimName with an invitation: the HashInvitation of the code
//   - AddHook, AddReader: the HookKey of the secret
//   - SetHostKey: the HashHostKey of the previous value
//   - ChangeSecret: Keys.Cluster, which takes effect only at the first rotation
//
// Value holds:
//   - SetDoor: the registration policy
//   - BlockName: the duration, such as "24h0m0s", or "" for a permanent block
//   - AddHook, AddReader: the room
//   - SetPhone: Phone.String
//   - SetHostKey: KeyList.Host
//   - ChangeSecret: the step, such as SecretNew, followed by Keys.Secrets as of that step
type ChangeName struct {
	User   string `json:"u"`
	Do     string `json:"do"`               // the operation, such as ClaimName
	Key    string `json:"key,omitempty"`    // a public key
	Code   string `json:"code,omitempty"`   // the hash of a code or secret
	Device string `json:"device,omitempty"` // ClaimName, AddKey: see Hello.Device; RemoveKey: the device or webhook, as named in DeviceList
	By     string `json:"by,omitempty"`     // set only by routers: the requesting operator, who logged in with Key
	Did    string `json:"did,omitempty"`    // NoteAct: see Act.Did
	Value  string `json:"val,omitempty"`    // the operation's argument
	Places int    `json:"n,omitempty"`      // Invite: how many accounts the code can register
	Why    string `json:"why,omitempty"`    // an operator's reason, for the audit log
	Tag    string `json:"tag,omitempty"`
}

// ListDevices requests an account's devices. Routers list the user's own account, and shards list any account for an
// operator. The response is DeviceList or Error.
type ListDevices struct {
	User string `json:"u"`
	Tag  string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// Quit ends the session. The server sends Goodbye and closes the connection.
type Quit struct{}

// History requests one page of a room's records: the Limit records below Before if that is set, and otherwise those
// starting at From. The room need not be joined. The response is HistoryPage, Redirect or Error (CodeBadRange).
type History struct {
	Room   string `json:"r"`
	Before uint64 `json:"before,omitempty"` // exclusive; head+1 or more means the newest
	From   uint64 `json:"from,omitempty"`   // inclusive
	Limit  int    `json:"n"`                // 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the response; see CheckID
	Brief  bool   `json:"brief,omitempty"`  // omit reaction records whose message, which includes them, is on this page; see Record.Skipped
}

// SearchRoom requests the newest messages and topics of a room that contain Text, as matched by Finder. The room need
// not be joined. The response is SearchPage, Redirect or Error (CodeNotReady with a retry delay while the shard is
// busy with other searches).
type SearchRoom struct {
	Room   string `json:"r"`
	Text   string `json:"c"`                // see CheckSearchText
	Before uint64 `json:"before,omitempty"` // only records below this sequence; 0: all
	Since  int64  `json:"since,omitempty"`  // stop at the first record that was written before this time, Unix milliseconds
	Limit  int    `json:"n"`                // 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the response; see CheckID
}

// CreateRoom creates a persistent room. The response is RoomCreated, Redirect or Error (CodeRoomExists).
type CreateRoom struct {
	Room        string `json:"r"`
	Description string `json:"d,omitempty"`
}

// ListRooms requests from a router the rooms whose names start with Prefix and sort after After, in name order. The
// response is RoomList.
type ListRooms struct {
	Prefix string `json:"prefix,omitempty"`
	After  string `json:"after,omitempty"`
	Limit  int    `json:"n,omitempty"` // 0 means MaxPage
	Tag    string `json:"tag,omitempty"`
}

// Locate asks which shard serves a room. The response is Located or Error (CodeNoShard with a retry delay). A router
// returns its best guess, with epoch 0. A shard returns itself and its epoch, a Redirect, or CodeNoRoom.
//
// A router remembers the rooms that each connection has located, and notifies the connection when their shard goes
// away. It watches the shard that it returned, or the shard given in At if the client was redirected.
type Locate struct {
	Room string `json:"r"`
	At   string `json:"at,omitempty"` // host:port of the shard that the client is using or trying for the room
}

// Ping requests a PongEvent with the same number. Either end may ping at any time.
type Ping struct {
	N uint64 `json:"n"`
}

// Pong is the response to a PingEvent.
type Pong struct {
	N uint64 `json:"n"`
}

// Renew requests a new ticket for the same user. The response is Ticket.
type Renew struct{}

// Status requests the state of the cluster from a router, or a shard's own state from a shard. The response is
// StatusReport.
type Status struct {
	Focus *Focus `json:"focus,omitempty"` // if nil, the response has no Activity
}

// Drain asks a shard to hand off all its partitions and leave the cluster. Only operators may send it. The shard
// responds with DrainProgress events until Left is true, or with an Error.
type Drain struct {
	Name string `json:"name"` // the shard's stable name, so that a stale address cannot drain the wrong shard
}

// Yield asks a partition's owner to release it. Only nodes may send it. The response is Yielded.
type Yield struct {
	Partition int    `json:"p"`
	Name      string `json:"name"` // stable name of the requesting node
	Boot      string `json:"boot"` // boot ID of the requesting node
}

// Offer asks another shard whether it would accept a partition. Only nodes may send it. The response is Offered.
type Offer struct {
	Partition int  `json:"p"`
	Draining  bool `json:"draining,omitempty"` // the sender is draining, so the partition table already excludes it
}

// Call notifies the shard that owns a user's PersonalRoom of a stored mention or direct message, which may require a
// push notification. Only nodes may send it. The response is Done, Redirect or Error.
type Call struct {
	User  string `json:"u"`               // the user to notify
	Room  string `json:"r"`               // room of the message
	By    string `json:"by"`              // author of the message
	Time  int64  `json:"t"`               // when it was stored, Unix milliseconds
	Text  string `json:"c,omitempty"`     // the start of the message, on one line
	Joins bool   `json:"joins,omitempty"` // the user currently has a client in the room
	Seq   uint64 `json:"seq,omitempty"`   // sequence number, used to reread the message before notifying; 0 from older shards
	Tag   string `json:"tag,omitempty"`

	// Failure is used in a Call without Room, which reports the result of a push notification instead of a message: why it
	// failed, or "" for success. Older shards reject such a Call.
	Failure string `json:"failure,omitempty"`
}

// WatchRooms asks a shard to report the rooms of its assigned partitions, immediately and after every change, until
// the connection closes. Only nodes may send it. The shard responds with RoomReport events. Sending it again triggers
// another full report.
type WatchRooms struct{}
