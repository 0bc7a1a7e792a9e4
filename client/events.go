package client

import (
	"time"

	"positivity-exchange/comms"
)

// Event is a value received from [Session.Events]. It is one of [Message], [Joined], [Left], [Presence], [People],
// [NamesTaken], [FactTold], [Cut], [SendFailed], [Held], [RoomLink], [RouterLink] and [ServerChanged]. A Relay also emits
// Seated, Unseated and Said, and [Session.QueueChange] leads to [Changed].
type Event interface{ event() }

// Message delivers one record of a room: a chat message (comms.KindMessage) or another kind. A change of a setting,
// an edit or a reaction arrives as a message that describes it in words, and Fields.Fact returns the details.
//
// Every sequence number arrives exactly once and in order, even across failovers, with three exceptions:
//
//   - The acknowledgement of a Repost has the original sequence number, which may have been delivered before.
//   - A Cut rewinds the sequence, or skips expired records.
//   - Records of kinds unknown to this version of the package are skipped.
type Message struct {
	Room string
	comms.Record
	Mine bool   // this session posted the record, and this is its acknowledgement
	line string // the record's raw protocol line; set only by a Relay
}

// Line returns the record's protocol line as the shard sent it, without the line ending. It is empty except for
// messages from a Relay.
func (m Message) Line() string { return m.line }

// Joined reports that a Join has succeeded. It is not repeated when the session rejoins the room automatically.
type Joined struct {
	Room        string
	Users       []string       // participants, at most comms.MaxUsersListed
	Count       int            // number of participants
	Description string         // the room's topic
	Head        comms.Position // position of the room's newest record
	Epoch       uint64         // ownership epoch of the room's shard
	Keeps       time.Duration  // retention period; 0 means forever
	First       uint64         // sequence number of the oldest remaining record; 0 if none has expired
	Own         []string       // the Users who are logged in to an account rather than guests
	Title       string         // see comms.FactTitle
	Archived    bool           // see comms.FactArchived
	Team        bool           // see comms.FactTeam
	ReadOnly    string         // see Session.ReadOnly

	ReadOnlyNamesAt string        // see comms.UserJoinedRoom
	Slow            time.Duration // see comms.UserJoinedRoom

	Audience comms.Audience // a FactTold with the key comms.FactAudience reports each change
}

// Left reports that the session is no longer in a room. It follows Leave, or a permanent rejection of an automatic
// rejoin, for example because storage has lost the room. The application may create or join the room again.
type Left struct {
	Room string
	Err  error // why the rejoin was rejected, a *RefusedError; nil after Leave
}

// Presence is a net change of a room's participants.
type Presence struct {
	Room         string
	Joined, Left []string // names of the users who joined and who left
	Count        int      // number of participants after the change
	Own          []string // the users in Joined who have an account; see People.Own
}

// People replaces the list of a room's participants.
type People struct {
	Room  string
	Users []string // participants, at most comms.MaxUsersListed
	Count int      // number of participants
	Head  uint64   // the room's newest sequence number when the list was taken; 0 if unknown
	Own   []string // the Users who have an account; nil in private rooms, which have no guests
}

// NamesTaken lists names that guests recently posted under in a room, and that have since been registered as
// accounts.
type NamesTaken struct {
	Room  string
	Users []string
}

// FactTold delivers a transient key-value update, such as a user's read positions, which is broadcast but not stored.
// See [Session.TellRead].
type FactTold struct {
	Room    string
	Fact    comms.Fact
	Clients int  // number of the user's clients in the personal room; 0 if not reported
	Phone   bool // the user has push notifications enabled
}

// Cut reports a discontinuity in a room's records. The next record follows sequence number At.
//
// If Removed is false, storage has lost the records after At, some of which may already have been delivered. If
// Removed is true, the records up to At expired under the room's retention policy before they could be delivered.
type Cut struct {
	Room    string
	At      uint64
	Removed bool
}

// SendFailed reports that a posted record was permanently rejected.
type SendFailed struct {
	Room, ID string
	Err      error // the shard's rejection, a *RefusedError
}

// Held reports that posted records have been waiting for over a second because the room's shard is temporarily
// rejecting them, for example because its disk is full. The session keeps retrying. A Held with a nil Err reports
// that the shard accepts records again.
type Held struct {
	Room string
	Err  error // the shard's temporary rejection, a *RefusedError; nil once records are accepted again
}

// Values of RoomLink.State.
const (
	LinkUp           = "up"           // a shard serves the room
	LinkMoving       = "moving"       // the room will move soon; its shard still serves it
	LinkReconnecting = "reconnecting" // no shard serves the room; sent again if a more specific RoomLink.Err becomes known
)

// RoomLink reports a change in the connection state of a joined room.
type RoomLink struct {
	Room  string
	State string // LinkUp, LinkMoving or LinkReconnecting
	Shard string // name of the shard that serves the room; empty if none does
	Addr  string // address of the shard that serves the room
	Epoch uint64 // ownership epoch of the shard that serves the room
	Err   error  // why no shard serves the room

	// ServedBy names the room's shard even in a relayed session, where Shard and Addr are the router's. It is set only
	// with LinkUp.
	ServedBy string
}

// RouterLink reports whether the session is connected to a router. Joined rooms keep working without one.
type RouterLink struct {
	Up   bool
	Addr string // address of the router
	Err  error  // why the connection closed, such as ErrAnotherCluster; a *RefusedError means that the login is permanently revoked
}

// ServerChanged reports a change of the server's settings after the first login. See [Session.Server].
type ServerChanged struct {
	Server comms.ServerInfo
}

// Seated reports that a room's shard has admitted a relayed user to the room. See [Relay.Join].
type Seated struct {
	Seat   *Seat
	Answer comms.UserJoinedRoom // the shard's response, without the user list
}

// Unseated reports that a relayed user is no longer in a room, or was denied entry.
type Unseated struct {
	Seat *Seat
	Err  error // ErrLeft after Relay.Leave; *RefusedError if the shard rejected the user; nil if the client must rejoin
}

// Said reports the outcome of a [Relay.Post].
type Said struct {
	Seat   *Seat
	Record Pending // the record as posted
	Err    error   // nil if stored; otherwise a *RefusedError, or an error reporting that the user is no longer in the room
	Retry  int64   // comms.Error.Retry in milliseconds, if Err is a *RefusedError
	// Line is the record's raw protocol line, if the record's Message event was delivered earlier. It is empty if that
	// Message directly precedes this event.
	Line string
}

func (Said) event()          {}
func (Seated) event()        {}
func (Unseated) event()      {}
func (Message) event()       {}
func (Joined) event()        {}
func (Left) event()          {}
func (Presence) event()      {}
func (People) event()        {}
func (Cut) event()           {}
func (FactTold) event()      {}
func (NamesTaken) event()    {}
func (SendFailed) event()    {}
func (Held) event()          {}
func (RoomLink) event()      {}
func (RouterLink) event()    {}
func (ServerChanged) event() {}
