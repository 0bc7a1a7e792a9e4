package comms

// Command is what a client says to a server: one JSON object a line, tagged
// "_ct". The concrete types below are its only implementations.
type Command interface {
	// CommandType is the value of "_ct".
	CommandType() string
}

// Roles a connection can take in Hello.As. The ticket must be of that role, but for AsRouter.
const (
	AsClient   = "client"   // a person or a bot; the default
	AsMember   = "member"   // another process of the cluster
	AsRouter   = "router"   // a router that speaks for people, each named by a Person; the ticket is a member's
	AsOperator = "operator" // somebody who holds the cluster's secret
)

// Position is a place in a room: the last record a client has, and the epoch
// under which that record was written. Seq 0 is a room in which nothing was
// said yet (its creation).
type Position struct {
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch,omitempty"` // 0: not known; only Seq is held against the room then
}

// Hello makes a connection aware of this protocol. It is the first command on
// a shard and optional on a router (without it the router takes the peer for a
// client of the original). Answered by Welcome, or by Error and Goodbye.
type Hello struct {
	Version int    `json:"v"`
	User    string `json:"u,omitempty"`       // router: name wished for, empty for a guest name; shard: must be the ticket's
	Ticket  string `json:"ticket,omitempty"`  // needed at a shard; at a router renews without a new login
	As      string `json:"as,omitempty"`      // AsClient when empty
	Name    string `json:"name,omitempty"`    // AsMember and AsRouter: stable name of the caller
	Boot    string `json:"boot,omitempty"`    // AsMember and AsRouter: boot id of the caller
	Key     string `json:"key,omitempty"`     // router: public key of the user, see Hello.Sign
	Sig     string `json:"sig,omitempty"`     // router: signature with that key
	Channel string `json:"channel,omitempty"` // router: the TLS connection that Sig is for, as the client sees it; "" without TLS
	Claim   bool   `json:"claim,omitempty"`   // router: if the name is free, it is to be the user's own from now on
	Code    string `json:"code,omitempty"`    // router, with Claim: a device code of the name, which lets Key log in under it, too; see NewDeviceCode
	Device  string `json:"device,omitempty"`  // router, with Key: what the user calls the computer that has the key; see DeviceName. Shard: from where an operator comes, for Act
	From    string `json:"from,omitempty"`    // IP address of the person, if a gateway says hello: see Keys.Vouch
	Client  string `json:"client,omitempty"`  // shard: the same on all connections of one client. A room has one of them, the last to join it; the others get CodeReplaced
}

// JoinRoom asks for a room's records from now on, or, with After, from the
// record after After on. Answered by UserJoinedRoom (then the records, in
// order), by Redirect or by Error (CodeNoRoom, CodeJoined, CodeBadRange).
// If the log does not hold After under that epoch, HistoryCut follows
// UserJoinedRoom.
type JoinRoom struct {
	Room  string    `json:"r"`
	After *Position `json:"after,omitempty"`
}

// LeaveRoom ends the participation. Answered by RoomLeft.
type LeaveRoom struct {
	Room string `json:"r"`
	Back bool   `json:"back,omitempty"` // the user joins again at once: the others hear of the leave only if that takes seconds
}

// SendMessage speaks in a joined room. Its acknowledgement is the sender's own
// copy of UserMessage, carrying ID and Seq. A refusal is an Error or Redirect
// with Room and ID set.
type SendMessage struct {
	Room    string `json:"r"`
	Content string `json:"c"`
	ID      string `json:"id,omitempty"`    // client message id, unique for its user; same id and content = same message. Needed at a shard
	Again   bool   `json:"again,omitempty"` // sent before, its fate unknown
	Seen    uint64 `json:"seen,omitempty"`  // with Again: the room's sequence its sender had seen when it first sent
	// Answers is the sequence of the message that this one answers; 0: it answers none. Content is then made by Answer.Content.
	Answers uint64 `json:"answers,omitempty"`
}

// SetTopic changes a room's description; a record like a message, acknowledged
// by the sender's own copy of TopicChanged.
type SetTopic struct {
	Room  string `json:"r"`
	Topic string `json:"d"`
	ID    string `json:"id,omitempty"`
	Again bool   `json:"again,omitempty"`
	Seen  uint64 `json:"seen,omitempty"`
}

// SetFact changes a fact about a room, which need not be joined. Answered by Done, Redirect
// or Error. The change is a record of the room: its members get a UserMessage that tells it
// in words, with the fact in its Fields.
type SetFact struct {
	Room  string `json:"r"`
	Key   string `json:"key"`            // see Fact
	Value string `json:"val,omitempty"`  // "" takes the fact away
	Live  bool   `json:"live,omitempty"` // with FactRead alone: nothing is stored, but everybody in the room gets a FactTold
	Why   string `json:"why,omitempty"`  // of operators: their reason, for Act
	Tag   string `json:"tag,omitempty"`  // echoed in the answer; see CheckID
}

// ListFacts asks for all facts about a room. Answered by RoomFacts, Redirect or Error.
type ListFacts struct {
	Room string `json:"r"`
	Tag  string `json:"tag,omitempty"`
}

// What ChangeName does to a name.
const (
	ClaimName   = "claim"   // gives a free name to a key
	UnclaimName = "unclaim" // gives a name back within an hour, if nothing was stored under it or about its owner
	UseName     = "use"     // has a name stay its owner's, since something is about to be stored. Members only
	AddKey      = "add"     // lets another key log in under a claimed name
	AddCode     = "code"    // makes a device code of a claimed name good for DeviceCodeLifetime; an older one is worth nothing then
	RecoverCode = "recover" // is AddCode, and takes all keys off the name: its owner has lost all devices
	RemoveKey   = "remove"  // takes one device's key off the name. A device code is worth nothing then: that device may have shown it
	KeepName    = "keep"    // keeps a name that nobody has claimed for programs without a key
	UnkeepName  = "unkeep"  // undoes KeepName
	BlockName   = "block"   // nobody may use the name
	UnblockName = "unblock" // undoes BlockName

	LeaveName  = "leave"  // its owner asks to be deleted: somebody with the cluster's secret does it, with DeleteName
	StayName   = "stay"   // undoes LeaveName
	DeleteName = "delete" // takes all keys off the name, and nobody ever uses it again. What is known of its owner is deleted

	AppointName = "appoint" // makes somebody with a name of their own an operator
	DismissName = "dismiss" // undoes AppointName
	NoteAct     = "note"    // changes no name: writes an action in a room to the audit log. Code identifies the action, and Value is its outcome. Members only
	SetDoor     = "door"    // changes no name: decides who may come into the cluster
	Invite      = "invite"  // makes a code with which new people get names where the door is not open to all
	AddHook     = "hook"    // lets a tool that has a secret speak under the name in one room; a free name becomes the hook's own
	AddReader   = "reader"  // is AddHook for a tool that reads the room, and says nothing
	SetPhone    = "phone"   // has the owner's phone hear of mentions: see Phone. Without a value, none does
	AdmitKey    = "admit"   // is AddKey for a key that a gateway was offered, and nobody has proven: the code alone decides
	SetHostKey  = "hostkey" // changes no name: keeps what gateways know themselves by, see KeyList.Host

	ChangeSecret = "secret" // changes no name: keeps that of the cluster, whose secret is about to change
)

// The steps of ChangeSecret.
const (
	SecretNew  = "new"  // members accept another secret
	SecretUse  = "use"  // the other one signs
	SecretDrop = "drop" // the former one is not accepted any more
)

// ChangeName changes the keys and the rights of a name. Shards take it from members and from who has the cluster's
// secret. Routers take AddCode, RemoveKey, SetPhone, UnclaimName, LeaveName and StayName from the name's owner, and from operators what keeps and blocks names.
// Answered by Done, Redirect or Error (CodeNameTaken, CodeNameBlocked, CodeBadCode).
type ChangeName struct {
	User   string `json:"u"`
	Do     string `json:"do"`               // ClaimName or another of its constants
	Key    string `json:"key,omitempty"`    // of ClaimName, AddKey and AdmitKey: the public key. Of AddCode, RemoveKey, SetPhone, UnclaimName and UseName: the key with which the owner has logged in, "" for operators
	Code   string `json:"code,omitempty"`   // HashDeviceCode of the code: of AddCode, RecoverCode and AdmitKey, and of AddKey if the person has typed one. HashInvitation of it: of Invite, and of ClaimName with an invitation. HookKey of the secret: of AddHook and AddReader. HashHostKey of the value before: of SetHostKey. Keys.Cluster: of ChangeSecret, which counts at the first change alone
	Device string `json:"device,omitempty"` // of ClaimName and AddKey: see Hello.Device. Of RemoveKey: the name of the device or hook, as DeviceList has it
	By     string `json:"by,omitempty"`     // routers alone say it: the name of the operator who asks, and who has logged in with Key
	Did    string `json:"did,omitempty"`    // of NoteAct: see Act
	Value  string `json:"val,omitempty"`    // of SetDoor: how the door is to be. Of BlockName: for how long, such as "24h0m0s"; "" is for good. Of AddHook and AddReader: the room. Of SetPhone: see Phone.String. Of SetHostKey: KeyList.Host. Of ChangeSecret: SecretNew or another of its steps, and Keys.Secrets as that step leaves them
	Places int    `json:"n,omitempty"`      // of Invite: for how many people the code is good
	Why    string `json:"why,omitempty"`    // of operators: their reason, for Act
	Tag    string `json:"tag,omitempty"`
}

// ListDevices asks for the devices that log in under a name: a router for the user's own name, a
// shard for any name, as an operator. Answered by DeviceList or Error.
type ListDevices struct {
	User string `json:"u"`
	Tag  string `json:"tag,omitempty"` // echoed in the answer; see CheckID
}

// Quit ends the session. Answered by Goodbye and the end of the connection.
type Quit struct{}

// History asks for one page of a room's records: with Before, the Limit
// records below that sequence; otherwise those from sequence From on. No need
// to have joined. Answered by HistoryPage, Redirect or Error (CodeBadRange).
type History struct {
	Room   string `json:"r"`
	Before uint64 `json:"before,omitempty"` // exclusive; head+1 or more means the newest
	From   uint64 `json:"from,omitempty"`   // inclusive
	Limit  int    `json:"n"`                // 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the answer; see CheckID
	Brief  bool   `json:"brief,omitempty"`  // without reactions to messages of the same page, which have them: see Record.Skipped
}

// SearchRoom asks for the newest records of a room that have a text: messages, and topics.
// Finder says what counts as the same text. No need to have joined. Answered by SearchPage,
// Redirect or Error (CodeNotReady with a retry delay while the shard searches for others).
type SearchRoom struct {
	Room   string `json:"r"`
	Text   string `json:"c"`                // see CheckSearchText
	Before uint64 `json:"before,omitempty"` // only records below this sequence; 0: all
	Since  int64  `json:"since,omitempty"`  // stop at the first record that was written before this time, Unix milliseconds
	Limit  int    `json:"n"`                // 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the answer; see CheckID
}

// CreateRoom makes a room that lasts. Answered by RoomCreated, Redirect or
// Error (CodeRoomExists).
type CreateRoom struct {
	Room        string `json:"r"`
	Description string `json:"d,omitempty"`
}

// ListRooms asks a router for the rooms whose name starts with Prefix, sorted
// by name, those after After. Answered by RoomList.
type ListRooms struct {
	Prefix string `json:"prefix,omitempty"`
	After  string `json:"after,omitempty"`
	Limit  int    `json:"n,omitempty"` // 0 means MaxPage
	Tag    string `json:"tag,omitempty"`
}

// Locate asks where a room is served. A router answers with its best guess
// (epoch 0), a shard with itself and its epoch, a Redirect, or CodeNoRoom. A router
// remembers the rooms a connection located and tells of their moves when the
// shard that serves them is gone: the one it named, or the one at At, which the
// client found by redirects. Answered by Located or Error (CodeNoShard with a
// retry delay).
type Locate struct {
	Room string `json:"r"`
	At   string `json:"at,omitempty"` // host:port of the shard that the client is at, or has turned to, for the room
}

// Ping asks for a Pong with the same number; either end may ask at any time.
type Ping struct {
	N uint64 `json:"n"`
}

// Pong answers an event PingEvent.
type Pong struct {
	N uint64 `json:"n"`
}

// Renew asks for a fresh ticket for the same user. Answered by Ticket.
type Renew struct{}

// Status asks a router for the state of the cluster, a shard for its own.
// Answered by StatusReport.
type Status struct {
	Focus *Focus `json:"focus,omitempty"` // nil: the answer has no Activity
}

// Drain asks a shard to give up all partitions and leave. Operators only.
// Answered by DrainProgress events until Left is true, or by an Error.
type Drain struct {
	Name string `json:"name"` // stable name of the shard meant, so that a stale address cannot drain another
}

// Yield asks the holder of a partition to give it up (members only). Answered by Yielded.
type Yield struct {
	Partition int    `json:"p"`
	Name      string `json:"name"` // stable name of the member that asks
	Boot      string `json:"boot"` // and its boot id
}

// Offer asks another shard whether it would take a partition (members only).
// Answered by Offered.
type Offer struct {
	Partition int  `json:"p"`
	Draining  bool `json:"draining,omitempty"` // the asker drains, so the table already leaves it out
}

// Call tells the owner of somebody's PersonalRoom of a stored message that mentions that person, or is for that person
// alone, and of which the person's Phone may have to hear (members only). Answered by Done, Redirect or Error.
type Call struct {
	User  string `json:"u"`               // name of the person
	Room  string `json:"r"`               // room of the message
	By    string `json:"by"`              // who has said it
	Time  int64  `json:"t"`               // when it was stored, Unix milliseconds
	Text  string `json:"c,omitempty"`     // the beginning of what was said, on one line
	Joins bool   `json:"joins,omitempty"` // the person is in the room just now, with some client
	Seq   uint64 `json:"seq,omitempty"`   // of the message, which is read again before the notification is posted; 0 from older shards
	Tag   string `json:"tag,omitempty"`

	// Failure is used in a Call without Room, which reports the result of a push notification instead of a message: why it
	// failed, or "" for success. Older shards reject such a Call.
	Failure string `json:"failure,omitempty"`
}

// WatchRooms asks a shard to report the rooms of the partitions its table
// gives it, now and at each change, until the connection ends (members only).
// Answered by RoomReport events. Said again, it has all of them reported again.
type WatchRooms struct{}
