package comms

// Event is what a server says to a client: one JSON object a line, tagged "_et".
type Event interface {
	// EventType is the value of "_et".
	EventType() string
}

// Room is a room's name and description (its topic).
type Room struct {
	Name        string `json:"n"`
	Description string `json:"d"`
}

// LoginSuccessful greets every connection to a router at once (an event of the original).
type LoginSuccessful struct {
	Session string `json:"s"`
	User    string `json:"u"`
	Rooms   []Room `json:"rs"`
}

// RoomParticipation tells a client of the original that somebody joined or left. Only the
// router's relay sends it.
type RoomParticipation struct {
	Room   string `json:"r"`
	User   string `json:"u"`
	Status string `json:"s"` // "joined" or "left"
}

// UserJoinedRoom answers JoinRoom. For a client of the original only r and us are written;
// a shard writes all fields (Epoch is never 0 there, and decides the form).
type UserJoinedRoom struct {
	Room        string   `json:"r"`
	Users       []string `json:"us"`               // participants, sorted, at most MaxUsersListed
	Silent      bool     `json:"silent,omitempty"` // a resume after a crash: Users is not known yet and follows as PresenceList
	Count       int      `json:"count,omitempty"`  // participants in all
	Description string   `json:"d,omitempty"`
	Head        uint64   `json:"head"`           // sequence of the room's newest record; 0 in a new room
	HeadEpoch   uint64   `json:"he"`             // epoch of that record
	Epoch       uint64   `json:"epoch"`          // of the ownership that answers
	Seat        uint64   `json:"seat,omitempty"` // to a router that joined for a Person: the number of the seat. Users is empty then
	Cut         *uint64  `json:"cut,omitempty"`  // to a router that joined for a Person: HistoryCut.At, if the log does not hold After

	Keeps int64  `json:"keeps,omitempty"` // for how long the room keeps what is said, in milliseconds; 0: for ever
	First uint64 `json:"first,omitempty"` // sequence of the oldest record that is left; 0: none was removed

	Own []string `json:"own,omitempty"` // as in PresenceList
}

// UserMessage is a message. For a client of the original only r, u, c are written; a shard
// writes all (Seq is never 0 there, and decides the form).
type UserMessage struct {
	Room    string `json:"r"`
	User    string `json:"u"`
	Content string `json:"c"`
	ID      string `json:"id"`            // the client message id its sender gave
	Seq     uint64 `json:"seq"`           // number in the room, 1, 2, 3 ... over records of all kinds
	Epoch   uint64 `json:"epoch"`         // of the ownership that stored it
	Time    int64  `json:"t"`             // owner's clock, Unix milliseconds
	Own     bool   `json:"own,omitempty"` // as in Record
	Taken   bool   `json:"taken,omitempty"`
	Fields  Fields `json:"fields,omitempty"`
}

// TopicChanged is a record: somebody changed the description.
type TopicChanged struct {
	Room  string `json:"r"`
	User  string `json:"u"`
	Topic string `json:"d"`
	ID    string `json:"id"`
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch"`
	Time  int64  `json:"t"`
	Own   bool   `json:"own,omitempty"` // as in Record
	Taken bool   `json:"taken,omitempty"`
}

// Kinds of a record in HistoryPage.
const (
	KindMessage = "message"
	KindTopic   = "topic"
)

// Record is one entry of HistoryPage. A record of a kind that came later is a
// KindMessage whose Content tells it in words, and whose Fields tell the kind.
type Record struct {
	Kind    string `json:"k"`
	Seq     uint64 `json:"seq"`               // number in the room
	Epoch   uint64 `json:"epoch"`             // of the ownership that stored it
	User    string `json:"u"`                 // author
	ID      string `json:"id"`                // the client message id its author gave
	Time    int64  `json:"t"`                 // owner's clock, Unix milliseconds
	Content string `json:"c"`                 // a message's content, a topic's new topic
	Own     bool   `json:"own,omitempty"`     // the author had shown the key of the name; a guest had not
	Taken   bool   `json:"taken,omitempty"`   // of a guest: the name belongs to somebody by now
	Skipped uint64 `json:"skipped,omitempty"` // how many records right before this one the page leaves out, since the question was History.Brief
	Fields  Fields `json:"fields,omitempty"`
}

// Record returns the message as a page of history has it.
func (m UserMessage) Record() Record {
	return Record{Kind: KindMessage, Seq: m.Seq, Epoch: m.Epoch, User: m.User, ID: m.ID, Time: m.Time, Content: m.Content, Own: m.Own, Taken: m.Taken, Fields: m.Fields}
}

// Record returns the change as a page of history has it.
func (t TopicChanged) Record() Record {
	return Record{Kind: KindTopic, Seq: t.Seq, Epoch: t.Epoch, User: t.User, ID: t.ID, Time: t.Time, Content: t.Topic, Own: t.Own, Taken: t.Taken}
}

// Event returns the record of a room as the event that brought it.
func (r Record) Event(room string) Event {
	if r.Kind == KindTopic {
		return TopicChanged{Room: room, User: r.User, Topic: r.Content, ID: r.ID, Seq: r.Seq, Epoch: r.Epoch, Time: r.Time, Own: r.Own, Taken: r.Taken}
	}
	return UserMessage{Room: room, User: r.User, Content: r.Content, ID: r.ID, Seq: r.Seq, Epoch: r.Epoch, Time: r.Time, Own: r.Own, Taken: r.Taken, Fields: r.Fields}
}

// UnknownEvent stands for an event of a type that came later. If it has a room and a
// sequence, it is a record of that room: it shows nothing, and counts.
type UnknownEvent struct {
	Name  string `json:"_et"`
	Room  string `json:"r"`
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch"`
}

// HistoryPage answers History: records in ascending order without a gap. A
// page may hold fewer than asked for (MaxEventFrame); More says that records
// exist beyond it in the direction asked for.
type HistoryPage struct {
	Room    string   `json:"r"`
	Records []Record `json:"records"`
	Head    uint64   `json:"head"`  // sequence of the room's newest record; 0 in a new room
	Epoch   uint64   `json:"epoch"` // of the ownership that answers
	More    bool     `json:"more"`
	First   uint64   `json:"first,omitempty"` // sequence of the oldest record that is left; 0: none was removed
	Tag     string   `json:"tag,omitempty"`
}

// SearchPage answers SearchRoom. A shard reads for SearchTime at most: a page may have few
// records or none, and older ones may still be found. Ask on with From as Before, until it
// is 1.
type SearchPage struct {
	Room    string   `json:"r"`
	Records []Record `json:"records"` // newest first
	From    uint64   `json:"from"`    // lowest sequence that was looked at; 1: there are no older records
	Time    int64    `json:"t"`       // when that record was written, Unix milliseconds; 0 in an empty room
	Epoch   uint64   `json:"epoch"`   // of the ownership that answers
	Tag     string   `json:"tag,omitempty"`
}

// HistoryCut tells a reader that the stream goes on from At+1. If it has seen later records, the log has lost
// them: others have their sequences from then on. If it has not seen At yet, the records up to there were removed,
// since the room keeps them for a time alone.
type HistoryCut struct {
	Room string `json:"r"`
	At   uint64 `json:"at"`
}

// Welcome answers Hello.
type Welcome struct {
	Version int    `json:"v"`
	Session string `json:"s"`
	User    string `json:"u"`
	Role    string `json:"role"` // "router" or "shard"
	Name    string `json:"name"` // stable name of the server
	Boot    string `json:"boot"` // boot id of the server
	Ticket  string `json:"ticket,omitempty"`
	Expires int64  `json:"expires,omitempty"` // Unix milliseconds
	Cluster string `json:"cluster,omitempty"` // of a router: Keys.Cluster, the same whichever router greets
	Own     bool   `json:"own,omitempty"`     // of a router: the name belongs to the client's key
	Guest   string `json:"guest,omitempty"`   // of a router: why a free name has not become the client's own, which claimed it
	Names   bool   `json:"names,omitempty"`   // of a router: names can belong to somebody in this cluster
}

// Ticket carries a fresh ticket.
type Ticket struct {
	Ticket  string `json:"ticket"`
	Expires int64  `json:"expires"` // Unix milliseconds
}

// RoomLeft answers LeaveRoom.
type RoomLeft struct {
	Room string `json:"r"`
}

// RoomCreated answers CreateRoom.
type RoomCreated struct {
	Room        string `json:"r"`
	Description string `json:"d,omitempty"`
	Epoch       uint64 `json:"epoch"`
}

// Done answers SetFact: the fact is stored, or was so before.
type Done struct {
	Room string `json:"r"`
	Tag  string `json:"tag,omitempty"`
}

// NamesTaken tells which names belong to somebody by now under which guests have lately spoken in a room.
type NamesTaken struct {
	Room  string   `json:"r"`
	Users []string `json:"us"` // sorted
}

// FactTold tells everybody in a room of a fact that is not stored: see SetFact.Live.
type FactTold struct {
	Room  string `json:"r"`
	Key   string `json:"key"`
	Value string `json:"val"`

	// Clients is how many clients of the user are in their PersonalRoom. Its owner tells them with a Value that
	// says nothing, each time one has come or gone. 0: the event says nothing about that. A Phone counts, too: it has
	// to know what was read.
	Clients int  `json:"clients,omitempty"`
	Phone   bool `json:"phone,omitempty"` // one of Clients is a Phone
}

// RoomFacts answers ListFacts.
type RoomFacts struct {
	Room  string `json:"r"`
	Facts []Fact `json:"facts"` // sorted by key

	Operators []string `json:"operators,omitempty"` // some of the cluster's, whom people can ask

	Unreachable []string `json:"unreachable,omitempty"` // owners of the room who cannot log in, such as blocked ones

	Tag string `json:"tag,omitempty"`
}

// RoomList answers ListRooms.
type RoomList struct {
	Rooms []Room `json:"rs"`
	Next  string `json:"next,omitempty"` // pass as After for the next page; empty: that was all
	Tag   string `json:"tag,omitempty"`
}

// Presence is the net change of a room's participants since the last one
// (aware clients; at most 4 a second and room).
type Presence struct {
	Room   string   `json:"r"`
	Joined []string `json:"joined,omitempty"`
	Left   []string `json:"left,omitempty"`
	Count  int      `json:"count"`
	Own    []string `json:"own,omitempty"` // those of Joined who have an account; see PresenceList
}

// PresenceList replaces all a client knew of a room's participants.
type PresenceList struct {
	Room  string   `json:"r"`
	Users []string `json:"us"` // sorted, at most MaxUsersListed
	Count int      `json:"count"`
	Own   []string `json:"own,omitempty"` // those of Users who have an account; omitted in private rooms, which have no guests
}

// Located answers Locate.
type Located struct {
	Room      string `json:"r"`
	Partition int    `json:"p"`
	Shard     string `json:"shard"` // stable name
	Addr      string `json:"addr"`  // host:port for clients
	Epoch     uint64 `json:"epoch"` // 0: a guess; owners alone know
}

// Redirect replaces the answer to a command on a room that this shard does not
// own. The connection stays open. Ask at Addr; after two in a row ask a router.
type Redirect struct {
	Room      string `json:"r"`
	Partition int    `json:"p"`
	Shard     string `json:"shard,omitempty"`
	Addr      string `json:"addr,omitempty"`  // empty: no shard is known; ask again after Retry
	Epoch     uint64 `json:"epoch"`           // of the owner record quoted; 0 for a guess
	ID        string `json:"id,omitempty"`    // of the message concerned
	Retry     int64  `json:"retry,omitempty"` // milliseconds to wait before asking
	Seat      uint64 `json:"seat,omitempty"`  // to a router: the seat that the message concerned came from
	Tag       string `json:"tag,omitempty"`   // of the request concerned
}

// RoomMoving announces that a partition's rooms will soon be served elsewhere:
// connect to Addr now, go on here until RoomMoved.
type RoomMoving struct {
	Partition int      `json:"p"`
	Rooms     []string `json:"rs"` // those of the partition this session has joined
	Shard     string   `json:"shard"`
	Addr      string   `json:"addr"`
}

// RoomMoved tells that a partition's rooms are served elsewhere from now on:
// join there with After. What was not acknowledged is sent again there.
type RoomMoved struct {
	Partition int      `json:"p"`
	Rooms     []string `json:"rs"`
	Shard     string   `json:"shard,omitempty"`
	Addr      string   `json:"addr,omitempty"`    // empty: ask a router
	Epoch     uint64   `json:"epoch,omitempty"`   // of the new ownership; 0: not known
	Spread    int64    `json:"spread,omitempty"`  // milliseconds; wait a random part of it first
	Ticket    string   `json:"ticket,omitempty"`  // a fresh one, for the shard at Addr
	Expires   int64    `json:"expires,omitempty"` // when Ticket does by the sender's clock, Unix milliseconds
}

// Error refuses a command. The connection stays open unless Goodbye follows.
type Error struct {
	Code    string `json:"code"`              // one of the Code constants
	Message string `json:"m"`                 // one sentence for people: what was wrong, what to do
	Room    string `json:"r,omitempty"`       // room concerned
	ID      string `json:"id,omitempty"`      // client message id concerned
	Tag     string `json:"tag,omitempty"`     // of the request concerned
	Retry   int64  `json:"retry,omitempty"`   // milliseconds after which to try again; 0: do not
	Seat    uint64 `json:"seat,omitempty"`    // to a router: the seat concerned. With CodeReplaced and without ID, it has ended
	Cluster string `json:"cluster,omitempty"` // of a router that refuses a login: as in Welcome
}

// PingEvent asks for a command Pong ("_et":"ping").
type PingEvent struct {
	N uint64 `json:"n"`
}

// PongEvent answers a command Ping ("_et":"pong").
type PongEvent struct {
	N uint64 `json:"n"`
}

// Goodbye is the last event of a connection.
type Goodbye struct {
	Reason string `json:"reason"` // one of the Code constants
}

// DrainProgress tells an operator how a drain goes on. A shard that could not
// give everything up says so in an Error at the end, and leaves all the same.
type DrainProgress struct {
	Name     string `json:"name"`
	Held     int    `json:"held"`     // partitions still held
	Sessions int    `json:"sessions"` // sessions still connected
	Left     bool   `json:"left"`     // the shard holds nothing and leaves now
}

// Answers of Yielded.
const (
	YieldNo       = "no"       // the holder's own table gives it the partition
	YieldReleased = "released" // acquire it now
	YieldQueued   = "queued"   // it will be released soon; send clients to the holder meanwhile
	YieldNotHeld  = "not_held" // the asked shard does not hold it
)

// Yielded answers Yield.
type Yielded struct {
	Partition int    `json:"p"`
	Answer    string `json:"a"`
}

// Offered answers Offer.
type Offered struct {
	Partition int  `json:"p"`
	OK        bool `json:"ok"`
}

// RoomReport carries all rooms of one partition, in pages (More: the list goes
// on in the next report of the same partition).
type RoomReport struct {
	Partition int    `json:"p"`
	Rooms     []Room `json:"rs"`
	First     bool   `json:"first"` // first page: replaces what was known of the partition
	More      bool   `json:"more,omitempty"`
	Failed    string `json:"failed,omitempty"` // why the partition's rooms cannot be read; until its store is repaired, they stay unknown
}
