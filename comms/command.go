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
	AsMember   = "member"   // the caller is another node of the cluster
	AsRouter   = "router"   // a router that relays commands for users (see Person); requires an AsMember ticket
	AsOperator = "operator" // a holder of the cluster secret
)

// Hello starts a session. It must be the first command sent to a shard. A router treats a connection without it as a
// legacy client. The response is Welcome, or Error followed by Goodbye.
type Hello struct {
	Version int    `json:"v"`
	User    string `json:"u,omitempty"`       // username; a router generates a guest name if it is empty, and a shard requires the one in the ticket
	Ticket  string `json:"ticket,omitempty"`  // signed access token; required by shards, and renewed by routers without a new login
	As      string `json:"as,omitempty"`      // connection role; empty means AsClient
	Name    string `json:"name,omitempty"`    // for node-to-node connections: the caller's stable node name
	Boot    string `json:"boot,omitempty"`    // for node-to-node connections: the caller's boot ID, which changes on every restart
	Key     string `json:"key,omitempty"`     // sent to routers: the user's public key; see Hello.Sign
	Sig     string `json:"sig,omitempty"`     // sent to routers: the login signature, made with the private half of Key
	Channel string `json:"channel,omitempty"` // sent to routers: the TLS channel binding, which Sig covers; "" without TLS
	Claim   bool   `json:"claim,omitempty"`   // asks a router to register the name as an account if it is unregistered
	Code    string `json:"code,omitempty"`    // sent to routers with Claim: a one-time code that adds Key to an existing account
	// Device is the name of the user's device in a Hello to a router. In an operator's Hello to a shard, it says where
	// the operator connects from, for the audit log.
	Device string `json:"device,omitempty"`
	From   string `json:"from,omitempty"` // the user's IP address, if a gateway sends the Hello; see Keys.Vouch
	// Client is an ID that all of one client's connections to shards have in common. When one of them joins a room, the
	// shard removes the others from that room.
	Client string `json:"client,omitempty"`
	// Discover asks a router for RouterList events.
	Discover bool `json:"discover,omitempty"`
	// Cluster makes a router reject the Hello unless this is its Welcome.Cluster. Clients set it at addresses that they
	// have learned, which may since have been reassigned.
	Cluster string `json:"cluster,omitempty"`
	// Externals declares that a gateway supports external accounts, whose logins nodes otherwise reject if From is set.
	Externals bool `json:"externals,omitempty"`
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
	// Back means that the user is about to rejoin. Other users are told that the user left only if rejoining takes more
	// than a few seconds.
	Back bool `json:"back,omitempty"`
}

// SendMessage posts a message to a joined room. The sender's own copy of the UserMessage, with ID and Seq, is the
// acknowledgement. A rejection is an Error or Redirect with Room and ID set.
type SendMessage struct {
	Room    string `json:"r"`
	Content string `json:"c"`
	ID      string `json:"id,omitempty"`    // idempotency key, unique per user; required by shards
	Again   bool   `json:"again,omitempty"` // this is a retry, and the outcome of the earlier attempt is unknown
	// Seen is set in a retry. It is the last sequence number that the sender had received at the first attempt, so a
	// stored copy of the message can only come after it.
	Seen uint64 `json:"seen,omitempty"`
	// Answers is the sequence number of the message that this one replies to, or 0. The Content of a reply must be
	// built with Answer.Content.
	Answers uint64 `json:"answers,omitempty"`
	// AnswersTime is the Record.Time of that message as the sender saw it, or 0. The shard rejects the reply if storage has
	// since lost the message, whose number another may have taken.
	AnswersTime int64 `json:"answers_t,omitempty"`
	// InThread keeps a reply in its thread; see Fields.InThread. Set it on every part of a long reply. The shard drops it
	// from other messages, and in direct conversations and groups.
	InThread bool `json:"in_thread,omitempty"`
	// File attaches the file that was uploaded with PutFile under the same ID. Content must then be File.Content.
	File File `json:"file,omitzero"`
	// AfterFile is the ID of a file that the sender has just posted, with the same Answers and InThread; it need not be
	// acknowledged yet. This record, a further file or the comment, then forms one message with it; see Fields.Files.
	// If there is no such file, the record is stored as a message of its own.
	AfterFile string `json:"after_file,omitempty"`
	// NoWait makes the shard reject the message with CodeTooMany if slow mode would delay it.
	NoWait bool `json:"no_wait,omitempty"`
	// Here notifies the users who are in the room. Content must contain @here; see MentionsHere. The shard rejects the
	// message with CodeNotAllowed if the sender lacks permission, or the room's limit is reached.
	Here bool `json:"here,omitempty"`
	// Everyone is like Here for all members of the room, also absent ones. The shard drops it unless Content contains
	// @channel or @everyone (see MentionsEveryone), and in direct conversations and groups.
	Everyone bool `json:"everyone,omitempty"`
	// Literal marks Content as a program's output; see Fields.Literal. The shard ignores it when it compares a retry with
	// the stored message.
	Literal bool `json:"literal,omitempty"`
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
	Key   string `json:"key"`            // name of the room setting, such as FactSlow
	Value string `json:"val,omitempty"`  // new value; "" removes the setting
	Live  bool   `json:"live,omitempty"` // do not store the value; allowed for FactRead, which is then broadcast, and required for FactAway
	Why   string `json:"why,omitempty"`  // an operator's reason, for the audit log
	Tag   string `json:"tag,omitempty"`  // echoed in the response; see CheckID

	// Replaces is the HashText of the text that an edit replaces. If it is set, and the message has neither that text nor
	// the new one, the response is CodeEditConflict.
	Replaces string `json:"replaces,omitempty"`
}

// ListFacts requests all settings of a room. The response is RoomFacts, Redirect or Error.
type ListFacts struct {
	Room string `json:"r"`
	Tag  string `json:"tag,omitempty"`
}

// ListDevices requests an account's devices. Routers list the user's own account, and shards list any account for an
// operator. The response is DeviceList or Error.
type ListDevices struct {
	User string `json:"u"`
	Tag  string `json:"tag,omitempty"` // echoed in the response; see CheckID

	// Remaining requests the webhooks of other accounts that outlast User's operator role. Only operators may set it.
	Remaining bool `json:"remaining,omitempty"`
	Bots      bool `json:"bots,omitempty"`   // requests DeviceList.Bots instead
	Access    bool `json:"access,omitempty"` // requests DeviceList.Access from a router instead; only for operators

	// Webhooks requests the webhooks and read tokens of all accounts from a router instead. Only operators may set it.
	Webhooks bool   `json:"webhooks,omitempty"`
	After    string `json:"after,omitempty"` // with Webhooks: the DeviceList.Next of the previous page

	// Unsent requests DeviceList.Unsent from a router instead. Only operators may set it.
	Unsent bool `json:"unsent,omitempty"`
}

// Quit ends the session. The server sends Goodbye and closes the connection.
type Quit struct{}

// History requests one page of a room's records: the Limit records below Before if that is set, and otherwise those
// starting at From. The room need not be joined. The response is HistoryPage, Redirect or Error (CodeBadRange).
type History struct {
	Room   string `json:"r"`
	Before uint64 `json:"before,omitempty"` // return records below this sequence number; any value above the newest selects the last page
	From   uint64 `json:"from,omitempty"`   // return records starting at this sequence number
	Limit  int    `json:"n"`                // maximum number of records: 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the response; see CheckID
	// Brief omits the records of reactions to messages on the same page. They are redundant, because each message
	// includes its reactions.
	Brief bool `json:"brief,omitempty"`
}

// SearchRoom requests the newest messages and topics of a room that contain Text, as matched by Finder. The room need
// not be joined. The response is SearchPage, Redirect or Error (CodeNotReady with a retry delay while the shard is
// busy with other searches). If Words is set, it replaces Text, which must still pass CheckSearchText.
type SearchRoom struct {
	Room   string `json:"r"`
	Text   string `json:"c"`                // text to search for; must pass CheckSearchText
	Before uint64 `json:"before,omitempty"` // search only below this sequence number; 0 starts at the newest record
	Since  int64  `json:"since,omitempty"`  // stop at the first record that was written before this time, Unix milliseconds
	Limit  int    `json:"n"`                // maximum number of matches: 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the response; see CheckID

	Words WordQuery `json:"words,omitzero"`

	// Also names more rooms for the same search. The shard searches those that it serves and that the user may read, and
	// returns them in SearchPage.Also. Limit then counts the newest matches of all rooms together. Repeat
	// the request for every room that the response omits.
	Also SearchCursors `json:"also,omitempty"`
	// Thread replaces Text and Words: it selects the replies in the thread that contains the message with this sequence
	// number. It excludes Also.
	Thread uint64 `json:"thread,omitempty"`
	// After is for reading a thread forwards. Unless Before is set, the shard may skip the replies that follow the first Limit
	// above this sequence number, and then sets SearchPage.Skipped.
	After uint64 `json:"after,omitempty"`
	// Followed replaces Text, Words and Thread: it selects the threads that the user follows, in the order of their
	// newest replies, for SearchPage.Followed.
	Followed bool `json:"followed,omitempty"`
}

// WordQuery makes a SearchRoom a word search. A record matches if it meets all conditions except Literal. It also
// matches if it contains Literal, whatever the other fields are. Empty fields are ignored.
type WordQuery struct {
	Terms   string `json:"terms,omitempty"`   // word prefixes and "phrases", in any order; case and accents are ignored
	Author  string `json:"author,omitempty"`  // username
	Authors string `json:"authors,omitempty"` // usernames separated by spaces; one of them must be the author
	Literal string `json:"literal,omitempty"` // a substring, as matched by Finder
	Since   int64  `json:"since,omitempty"`   // only records written at or after this time, Unix milliseconds
	Until   int64  `json:"until,omitempty"`   // only records written before this time, Unix milliseconds
	Link    bool   `json:"link,omitempty"`    // only records that contain an HTTP or HTTPS URL
	File    bool   `json:"file,omitempty"`    // only messages with a file, and the comments of files
}

// CreateRoom creates a persistent room. The response is RoomCreated, Redirect or Error (CodeRoomExists).
type CreateRoom struct {
	Room        string `json:"r"`
	Description string `json:"d,omitempty"`
	// Members holds usernames separated by spaces, and makes the room a group of these users and the sender.
	Members string `json:"members,omitempty"`
}

// ListRooms requests from a router the rooms whose names start with Prefix and sort after After, in name order. The
// response is RoomList.
type ListRooms struct {
	Prefix string `json:"prefix,omitempty"`
	After  string `json:"after,omitempty"`
	Limit  int    `json:"n,omitempty"` // maximum number of rooms; 0 means MaxPage
	Tag    string `json:"tag,omitempty"`

	// Usage asks for Room.Active and Room.Size. The router may first respond with CodeNotReady.
	Usage bool `json:"usage,omitempty"`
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
	Focus *Focus `json:"focus,omitempty"` // requests and filters load statistics; if nil, the response has no Activity
	Rooms bool   `json:"rooms,omitempty"` // nodes only: requests StatusReport.Rooms and Settings from a shard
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

// Call is a request to the shard that owns a user's PersonalRoom; see Add and Failure. Release 0.13.0 also sends one for each
// message that may require a push notification. Only nodes may send it. The response is Done, Redirect or Error.
type Call struct {
	User  string `json:"u"`               // the user to notify
	Room  string `json:"r"`               // room of the message
	By    string `json:"by"`              // author of the message
	Time  int64  `json:"t"`               // when the message was stored, Unix milliseconds
	Text  string `json:"c,omitempty"`     // the start of the message, on one line
	Joins bool   `json:"joins,omitempty"` // the user currently has a client in the room
	Seq   uint64 `json:"seq,omitempty"`   // the message's sequence number, used to reread it before notifying
	Tag   string `json:"tag,omitempty"`

	Reason string `json:"reason,omitempty"` // one of the Reason constants
	Edit   uint64 `json:"edit,omitempty"`   // the sequence number of the edit that has added the mention, if one has

	Title string `json:"title,omitempty"` // the room's FactTitle, which the notifying shard reads from storage

	// Add asks for Room to be added to the user's room list, with the messages from Seq on unread.
	Add bool `json:"add,omitempty"`

	// Failure is the reason why a push notification failed, or "" if it succeeded. It is used only if Room is empty,
	// which makes the command a report about a test notification. Time is then 0, or when the user set its target.
	Failure string `json:"failure,omitempty"`
}

// WatchRooms asks a shard to report the rooms of its assigned partitions, immediately and after every change, until
// the connection closes. Only nodes may send it. The shard responds with RoomReport events. Sending it again triggers
// another full report.
type WatchRooms struct{}
