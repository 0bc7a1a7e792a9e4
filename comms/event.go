package comms

// Event is a message from a server to a client. It is encoded as one line of JSON whose "_et" field names the type.
type Event interface {
	// EventType returns the value of the "_et" field.
	EventType() string
}

// Room is an entry of a room list.
type Room struct {
	Name        string `json:"n"`
	Description string `json:"d"`                  // the topic
	Title       string `json:"title,omitempty"`    // see FactTitle
	Archived    bool   `json:"archived,omitempty"` // see FactArchived
	Team        bool   `json:"team,omitempty"`     // see FactTeam

	// These fields require ListRooms.Usage, and may be a few minutes old.
	Active int64 `json:"active,omitempty"` // the time of the newest record, in Unix milliseconds
	Size   int   `json:"size,omitempty"`   // the number of members; only on a private server
}

// LoginSuccessful is the greeting that a router sends on every new connection. It is part of the legacy protocol.
type LoginSuccessful struct {
	Session string `json:"s"`
	User    string `json:"u"`
	Rooms   []Room `json:"rs"`
}

// RoomParticipation notifies a legacy client that a user joined or left. Only routers send it.
type RoomParticipation struct {
	Room   string `json:"r"`
	User   string `json:"u"`
	Status string `json:"s"` // "joined" or "left"
}

// UserJoinedRoom is the response to JoinRoom. If Epoch is 0, it uses the legacy encoding, which has only Room and
// Users. Shards always set Epoch.
type UserJoinedRoom struct {
	Room        string   `json:"r"`
	Users       []string `json:"us"`               // participants, sorted, at most MaxUsersListed
	Silent      bool     `json:"silent,omitempty"` // the room is recovering from a crash, so Users is not known yet and follows in a PresenceList
	Count       int      `json:"count,omitempty"`  // total number of participants
	Description string   `json:"d,omitempty"`
	Head        uint64   `json:"head"`  // sequence number of the newest record; 0 in a new room
	HeadEpoch   uint64   `json:"he"`    // epoch of the newest record
	Epoch       uint64   `json:"epoch"` // ownership epoch of the responding shard
	// Seat is set if a router relayed the join, and identifies the user's membership of the room; see Person. Users is
	// then empty.
	Seat uint64 `json:"seat,omitempty"`
	// Cut replaces a HistoryCut event if a router relayed the join. It is set if storage lacks the position that the
	// client asked to resume from. The room's records then continue at *Cut+1.
	Cut *uint64 `json:"cut,omitempty"`

	Keeps int64  `json:"keeps,omitempty"` // retention period in milliseconds; 0 means unlimited
	First uint64 `json:"first,omitempty"` // sequence number of the oldest retained record; 0 if none has expired

	Own []string `json:"own,omitempty"` // the subset of Users who have an account; omitted in private rooms

	Title    string `json:"title,omitempty"`     // see FactTitle
	Archived bool   `json:"archived,omitempty"`  // see FactArchived
	Team     bool   `json:"team,omitempty"`      // see FactTeam
	ReadOnly string `json:"read_only,omitempty"` // why the user cannot post; empty if the user can
	// ReadOnlyNamesAt has the byte offsets of the usernames in ReadOnly, separated by spaces.
	ReadOnlyNamesAt string `json:"read_only_names_at,omitempty"`

	// Slow is the interval of slow mode in milliseconds, or 0 if slow mode is off or the user is exempt.
	Slow int64 `json:"slow,omitempty"`

	Shard string `json:"shard,omitempty"` // name of the room's shard, also if a router relayed the join

	Audience Audience `json:"audience,omitzero"`
}

// UserMessage is a stored chat message. If Seq is 0, it uses the legacy encoding, which has only Room, User and
// Content. Shards always set Seq.
type UserMessage struct {
	Room    string `json:"r"`
	User    string `json:"u"`
	Content string `json:"c"`
	ID      string `json:"id"`            // the sender's client message ID
	Seq     uint64 `json:"seq"`           // sequence number in the room, counting records of all kinds from 1
	Epoch   uint64 `json:"epoch"`         // ownership epoch in which it was stored
	Time    int64  `json:"t"`             // Unix milliseconds, by the shard's clock
	Own     bool   `json:"own,omitempty"` // the author was authenticated as the account; false for guests
	Taken   bool   `json:"taken,omitempty"`
	Fields  Fields `json:"fields,omitempty"`
}

// TopicChanged is the record of a change to a room's topic.
type TopicChanged struct {
	Room  string `json:"r"`
	User  string `json:"u"`
	Topic string `json:"d"`
	ID    string `json:"id"`
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch"`
	Time  int64  `json:"t"`
	Own   bool   `json:"own,omitempty"` // the author was authenticated as the account; false for guests
	Taken bool   `json:"taken,omitempty"`
}

// Kinds of a record in HistoryPage.
const (
	KindMessage = "message"
	KindTopic   = "topic"
)

// Record is one entry in a room's history. Newer kinds of record are sent as KindMessage, with a readable description
// in Content and the actual kind in Fields.
type Record struct {
	Kind    string `json:"k"`
	Seq     uint64 `json:"seq"`               // sequence number in the room
	Epoch   uint64 `json:"epoch"`             // ownership epoch in which it was stored
	User    string `json:"u"`                 // author
	ID      string `json:"id"`                // the author's client message ID
	Time    int64  `json:"t"`                 // Unix milliseconds, by the shard's clock
	Content string `json:"c"`                 // the message text, or the new topic
	Own     bool   `json:"own,omitempty"`     // the author was authenticated as the account; false for guests
	Taken   bool   `json:"taken,omitempty"`   // the author was a guest, and the name has since been registered
	Skipped uint64 `json:"skipped,omitempty"` // number of reaction records omitted just before this record, if the request set History.Brief
	Fields  Fields `json:"fields,omitempty"`
}

// Record converts the message to a history record.
func (m UserMessage) Record() Record {
	return Record{Kind: KindMessage, Seq: m.Seq, Epoch: m.Epoch, User: m.User, ID: m.ID, Time: m.Time, Content: m.Content, Own: m.Own, Taken: m.Taken, Fields: m.Fields}
}

// Record converts the topic change to a history record.
func (t TopicChanged) Record() Record {
	return Record{Kind: KindTopic, Seq: t.Seq, Epoch: t.Epoch, User: t.User, ID: t.ID, Time: t.Time, Content: t.Topic, Own: t.Own, Taken: t.Taken}
}

// Event converts a record of the given room back to a UserMessage or TopicChanged.
func (r Record) Event(room string) Event {
	if r.Kind == KindTopic {
		return TopicChanged{Room: room, User: r.User, Topic: r.Content, ID: r.ID, Seq: r.Seq, Epoch: r.Epoch, Time: r.Time, Own: r.Own, Taken: r.Taken}
	}
	return UserMessage{Room: room, User: r.User, Content: r.Content, ID: r.ID, Seq: r.Seq, Epoch: r.Epoch, Time: r.Time, Own: r.Own, Taken: r.Taken, Fields: r.Fields}
}

// UnknownEvent represents an event of a type that this version does not recognize. If Room and Seq are set, it is a
// record of that room. A client does not display such a record, but counts it as received when it resumes the room.
type UnknownEvent struct {
	Name  string `json:"_et"`
	Room  string `json:"r"`
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch"`
}

// HistoryPage is the response to History. Its records are contiguous and in ascending order. It may hold fewer than
// requested in order to fit MaxEventFrame. More reports whether further records exist in the requested direction.
type HistoryPage struct {
	Room    string   `json:"r"`
	Records []Record `json:"records"`
	Head    uint64   `json:"head"`  // sequence number of the newest record; 0 in a new room
	Epoch   uint64   `json:"epoch"` // ownership epoch of the responding shard
	More    bool     `json:"more"`
	First   uint64   `json:"first,omitempty"` // sequence number of the oldest retained record; 0 if none has expired
	Tag     string   `json:"tag,omitempty"`
}

// SearchPage is the response to SearchRoom. A shard searches for at most SearchTime, so a page may be short or empty
// even though older matches exist. To continue, repeat the search with Before set to From, until From is 1.
type SearchPage struct {
	Room    string   `json:"r"`
	Records []Record `json:"records"` // newest first
	From    uint64   `json:"from"`    // lowest sequence number searched; 1 means there are no older records
	Time    int64    `json:"t"`       // time of the record at From, Unix milliseconds; 0 in an empty room
	Epoch   uint64   `json:"epoch"`   // ownership epoch of the responding shard
	Tag     string   `json:"tag,omitempty"`

	// Also holds the pages of the rooms in SearchRoom.Also that the shard has searched. With several rooms, Time may be
	// older than the record at From: the records that remain to be searched are no newer than Time.
	Also    []SearchPage `json:"also,omitempty"`
	Root    uint64       `json:"root,omitempty"`    // the root of the thread that SearchRoom.Thread selects
	Skipped uint64       `json:"skipped,omitempty"` // the oldest of the replies that SearchRoom.After has skipped

	Followed []FollowedThread `json:"followed,omitempty"` // replaces Records if SearchRoom.Followed is set
}

// HistoryCut notifies a client that the room's stream continues at At+1. If the client has seen later records,
// storage has lost them, and their sequence numbers will be reused. If it has not reached At, the records up to At
// have expired under the room's retention period.
type HistoryCut struct {
	Room string `json:"r"`
	At   uint64 `json:"at"`
}

// Welcome is the response to Hello.
type Welcome struct {
	Version int    `json:"v"`
	Session string `json:"s"`
	User    string `json:"u"`
	Role    string `json:"role"` // "router" or "shard"
	Name    string `json:"name"` // stable name of the server
	Boot    string `json:"boot"` // boot ID of the server, which changes on every restart
	Ticket  string `json:"ticket,omitempty"`
	Expires int64  `json:"expires,omitempty"` // Unix milliseconds
	Cluster string `json:"cluster,omitempty"` // sent by routers: the cluster's name, which is the same on every router
	Own     bool   `json:"own,omitempty"`     // routers only: the client is authenticated as the account
	Guest   string `json:"guest,omitempty"`   // routers only: why registration failed, leaving the client a guest
	Names   bool   `json:"names,omitempty"`   // routers only: the cluster supports accounts
	Release string `json:"release,omitempty"` // the server's Release

	Server ServerInfo `json:"server,omitzero"` // routers only
}

// RouterList lists the addresses of the routers that a client can use, beginning with the sender's. It is empty if
// there are no others. After a Hello with Discover, a router sends it before the Welcome unless it is empty, and again
// after every change.
type RouterList struct {
	Routers []string `json:"routers,omitempty"`
}

// Ticket delivers a new ticket: a short-lived signed token that authenticates a user to shards.
type Ticket struct {
	Ticket  string `json:"ticket"`
	Expires int64  `json:"expires"` // Unix milliseconds
}

// RoomLeft is the response to LeaveRoom.
type RoomLeft struct {
	Room string `json:"r"`
}

// RoomCreated is the response to CreateRoom.
type RoomCreated struct {
	Room        string `json:"r"`
	Description string `json:"d,omitempty"`
	Epoch       uint64 `json:"epoch"`
}

// Done is the response to SetFact, ChangeName and Call. It confirms that the change was applied or was already in
// effect.
type Done struct {
	Room string `json:"r"`
	Tag  string `json:"tag,omitempty"`
	Head uint64 `json:"head,omitempty"` // the room's newest sequence number after a SetFact, if the user may read the room

	Answer string `json:"answer,omitempty"` // the mail server's answer, after a request from NewEmailRequest
}

// NamesTaken lists names that guests recently posted under in a room and that have since been registered.
type NamesTaken struct {
	Room  string   `json:"r"`
	Users []string `json:"us"` // sorted
}

// FactTold broadcasts a transient key-value pair, such as a read position, to all clients in a room without storing
// it; see SetFact.Live.
type FactTold struct {
	Room  string `json:"r"`
	Key   string `json:"key"`
	Value string `json:"val"`

	// Clients is the number of clients that have joined the user's PersonalRoom, or 0 if the event does not report
	// it. The shard sends such an event whenever a client joins or leaves, and its Value is then meaningless. A push
	// notification target counts as a client, because whether to notify depends on the read positions that clients
	// broadcast.
	Clients int  `json:"clients,omitempty"`
	Phone   bool `json:"phone,omitempty"` // Clients includes the user's push notification target
}

// RoomFacts is the response to ListFacts.
type RoomFacts struct {
	Room  string `json:"r"`
	Facts []Fact `json:"facts"` // sorted by key

	Operators []string `json:"operators,omitempty"` // some of the cluster's operators, whom users can contact

	Unreachable []string `json:"unreachable,omitempty"` // room owners who cannot act, such as blocked or external users
	Audience    Audience `json:"audience,omitzero"`

	ReadOnly        string `json:"read_only,omitempty"` // see UserJoinedRoom
	ReadOnlyNamesAt string `json:"read_only_names_at,omitempty"`

	Tag string `json:"tag,omitempty"`
}

// RoomList is the response to ListRooms.
type RoomList struct {
	Rooms []Room `json:"rs"`
	Next  string `json:"next,omitempty"` // pass as After to get the next page; empty on the last page
	Tag   string `json:"tag,omitempty"`
}

// Presence is the net change in a room's participants since the previous event. It is sent at most four times a
// second per room, and not to legacy clients.
type Presence struct {
	Room   string   `json:"r"`
	Joined []string `json:"joined,omitempty"`
	Left   []string `json:"left,omitempty"`
	Count  int      `json:"count"`
	Own    []string `json:"own,omitempty"` // the subset of Joined who have an account
}

// PresenceList replaces the client's list of a room's participants.
type PresenceList struct {
	Room  string   `json:"r"`
	Users []string `json:"us"` // sorted, at most MaxUsersListed
	Count int      `json:"count"`
	Own   []string `json:"own,omitempty"` // the subset of Users who have an account; omitted in private rooms, which have no guests
}

// Located is the response to Locate.
type Located struct {
	Room      string `json:"r"`
	Partition int    `json:"p"`
	Shard     string `json:"shard"` // stable name of the shard
	Addr      string `json:"addr"`  // host:port for clients
	Epoch     uint64 `json:"epoch"` // ownership epoch, which only the partition's owner knows; 0 if Shard is a guess

	Pinned string `json:"pinned,omitempty"` // sent by shards: the shard that the partition is pinned to, if any
	Moving bool   `json:"moving,omitempty"` // sent by shards: the partition is due to move to another shard
}

// Redirect is sent instead of a response when the shard does not own the room. The connection stays open. The client
// should retry at Addr, and ask a router after two consecutive redirects.
type Redirect struct {
	Room      string `json:"r"`
	Partition int    `json:"p"`
	Shard     string `json:"shard,omitempty"`
	Addr      string `json:"addr,omitempty"`  // empty if no shard is known; try again after Retry
	Epoch     uint64 `json:"epoch"`           // epoch in which Shard owns the partition; 0 if Shard is a guess
	ID        string `json:"id,omitempty"`    // ID of the redirected message
	Retry     int64  `json:"retry,omitempty"` // milliseconds to wait before retrying
	Seat      uint64 `json:"seat,omitempty"`  // if a router relayed the message: identifies the sender's membership of the room; see Person
	Tag       string `json:"tag,omitempty"`   // tag of the redirected request
}

// RoomMoving announces that a partition is about to move. The client should connect to Addr now, but keep using the
// current shard until RoomMoved.
type RoomMoving struct {
	Partition int      `json:"p"`
	Rooms     []string `json:"rs"` // the partition's rooms that this session has joined
	Shard     string   `json:"shard"`
	Addr      string   `json:"addr"`
}

// RoomMoved announces that a partition has moved. The client should rejoin its rooms at Addr with JoinRoom.After, and
// resend unacknowledged messages.
type RoomMoved struct {
	Partition int      `json:"p"`
	Rooms     []string `json:"rs"`
	Shard     string   `json:"shard,omitempty"`
	Addr      string   `json:"addr,omitempty"`  // host:port of the new shard; if empty, the client must ask a router
	Epoch     uint64   `json:"epoch,omitempty"` // the new ownership epoch; 0 if unknown
	// Spread is the upper bound, in milliseconds, of a random delay before the client rejoins, so that clients do not
	// all reconnect at once.
	Spread  int64  `json:"spread,omitempty"`
	Ticket  string `json:"ticket,omitempty"`  // a new ticket for the shard at Addr
	Expires int64  `json:"expires,omitempty"` // when Ticket expires by the sender's clock, Unix milliseconds
}

// PingEvent ("_et":"ping") requests a Pong command.
type PingEvent struct {
	N uint64 `json:"n"`
}

// PongEvent ("_et":"pong") is the response to a Ping command.
type PongEvent struct {
	N uint64 `json:"n"`
}

// Goodbye is the last event of a connection.
type Goodbye struct {
	Reason string `json:"reason"` // one of the Code constants
}

// DrainProgress reports the progress of a Drain. A shard that cannot hand off every partition ends with an Error, and
// leaves the cluster anyway.
type DrainProgress struct {
	Name     string `json:"name"`
	Held     int    `json:"held"`     // partitions still held
	Sessions int    `json:"sessions"` // sessions still connected
	Left     bool   `json:"left"`     // the shard owns no partitions and is leaving
}

// Values of Yielded.Answer.
const (
	YieldNo       = "no"       // the owner's partition table still assigns the partition to the owner
	YieldReleased = "released" // the partition can be acquired now
	YieldQueued   = "queued"   // the partition will be released soon; redirect clients to the owner until then
	YieldNotHeld  = "not_held" // the shard does not own the partition
)

// Yielded is the response to Yield.
type Yielded struct {
	Partition int    `json:"p"`
	Answer    string `json:"a"`
}

// Offered is the response to Offer.
type Offered struct {
	Partition int  `json:"p"`
	OK        bool `json:"ok"`
}

// RoomReport is one page of the list of a partition's rooms. If More is set, the list continues in the next report
// for the same partition.
type RoomReport struct {
	Partition int    `json:"p"`
	Rooms     []Room `json:"rs"`
	First     bool   `json:"first"` // this is the first page, and replaces the previous list
	More      bool   `json:"more,omitempty"`
	Failed    string `json:"failed,omitempty"` // why the shard cannot read the room list from storage; the list stays unknown until that is repaired
}
