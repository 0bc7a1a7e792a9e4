package client

import (
	"time"

	"positivity-exchange/comms"
)

// Event is one of Message, Joined, Left, Presence, People, NamesTaken, FactTold, Cut, SendFailed, Held, RoomLink, RouterLink;
// a Relay also has Seated, Unseated and Said.
type Event interface{ event() }

// Message is a record of a room: a message (comms.KindMessage) or another kind. If somebody has set or
// changed something there, it is a message that says so in words, and Fields.Fact tells what.
//
// Every sequence arrives exactly once, in order, whatever happened to the cluster,
// with three exceptions. What Repost repeats is acknowledged with its own sequence, though
// it may have arrived before. Cut takes sequences back, or leaves out removed ones. A record that this version of the
// package cannot show leaves out its sequence.
type Message struct {
	Room string
	comms.Record
	Mine bool   // this session posted the record, and this is its acknowledgement
	line string // see Line
}

// Line returns the record as the room's owner sent it, without the end of the line. Only a Relay's
// messages have it.
func (m Message) Line() string { return m.line }

// Joined tells that a room was joined for the first time. When the session joins it again
// after a move, there is no Joined.
type Joined struct {
	Room        string
	Users       []string       // participants, at most comms.MaxUsersListed
	Count       int            // number of participants
	Description string         // the room's topic
	Head        comms.Position // of the room's newest record
	Epoch       uint64         // of the ownership under which the room is served
	Keeps       time.Duration  // for how long the room keeps what is said; 0: for ever
	First       uint64         // sequence of the oldest record that is left; 0: none was removed
	Own         []string       // as in People
}

// Left tells that the session is out of a room: after Leave, or because the room was refused
// for good when it was to be joined again, as when the store has lost it. The program may
// create or join it anew.
type Left struct {
	Room string
	Err  error // *RefusedError; nil after Leave
}

// Presence is a net change of a room's participants.
type Presence struct {
	Room         string
	Joined, Left []string // users
	Count        int      // number of participants after the change
	Own          []string // those of Joined who have an account; see People
}

// People replaces the list of a room's participants.
type People struct {
	Room  string
	Users []string // participants, at most comms.MaxUsersListed
	Count int      // number of participants
	Head  uint64   // sequence of the room's newest record at that time, 0 if it is not known; records up to there are older than the list
	Own   []string // those of Users who have an account; nil in private rooms, which have no guests
}

// NamesTaken tells which names belong to somebody by now under which guests have lately spoken in a room.
type NamesTaken struct {
	Room  string
	Users []string
}

// FactTold tells of a fact that is not stored: see Session.TellRead.
type FactTold struct {
	Room    string
	Fact    comms.Fact
	Clients int  // as comms.FactTold has it
	Phone   bool // the same
}

// Cut tells that the store has lost the end of a room: the records after the sequence At, of
// which the program may have got some, do not exist any more.
//
// With Removed, it tells instead that the program has missed records up to At, which were removed meanwhile, since the
// room keeps what is said for a time alone. The next record is the one after At.
type Cut struct {
	Room    string
	At      uint64
	Removed bool
}

// SendFailed tells that a record was refused for good.
type SendFailed struct {
	Room, ID string
	Err      error // *RefusedError
}

// Held tells that what was posted in a room has waited for more than a second, since the
// room's shard refuses it for now: its disk may be full. The session goes on sending it.
// Without an error, Held tells that the shard takes records again.
type Held struct {
	Room string
	Err  error // *RefusedError
}

// States of a RoomLink.
const (
	LinkUp           = "up"           // a shard serves the room
	LinkMoving       = "moving"       // the room will move soon; its shard still serves it
	LinkReconnecting = "reconnecting" // no shard serves the room to this session now; Err says why. It comes again if a better reason is known
)

// RoomLink tells how a joined room is served from now on.
type RoomLink struct {
	Room  string
	State string // LinkUp, LinkMoving or LinkReconnecting
	Shard string // name of the shard that serves the room; empty if none does
	Addr  string // address of that shard
	Epoch uint64 // of the ownership under which it serves the room
	Err   error  // why no shard serves the room
}

// RouterLink tells whether the session has a connection to a router. Rooms are served without
// one, too.
type RouterLink struct {
	Up   bool
	Addr string // of the router
	Err  error  // why the connection ended. ErrAnotherCluster is one reason; a *RefusedError is final: no router lets the user in any more
}

// Seat is a person in a room of a Relay.
type Seat struct {
	Room string // name of the room
	User string // name of the person; empty: the program only reads the room, and nobody sees that
	Key  string // as in comms.Person
	// Client is the id of the person's client program, if that repeats by itself what it gets no
	// answer to. Then the seat ends when the room gets another owner, and the program must join
	// again before it repeats: an older copy, which came through here, could be stored as well. If
	// Client is empty, the Relay keeps what the person says until it is stored, and takes the seat
	// again at the next owner.
	Client string
	After  *comms.Position // as in comms.JoinRoom. The program reads older records with History
	Back   bool            // as in comms.LeaveRoom, for Leave
	Data   any             // whatever the program wants to find with the seat in Events

	// Only the session's loop changes the fields below.

	number  uint64      // of the seat at the room's present owner; 0: it has not given one yet
	join    *request    // the newest join, until its answer has come; nil: there is none
	told    bool        // the program got Seated
	waiting []*outgoing // what the person has posted and is not in the room's outbox yet: see postWaiting
	posted  int         // how many records of the person are in the room's outbox
}

// Seated tells that the room's owner has given a person a seat: see Relay.Join.
type Seated struct {
	Seat   *Seat
	Answer comms.UserJoinedRoom // of the owner; without users
}

// Unseated tells that a person's seat has ended, or that the room's owner gives none.
type Unseated struct {
	Seat *Seat
	Err  error // ErrLeft after Relay.Leave; *RefusedError if the owner refuses the person; nil if the person's client has to join again
}

// Said tells that a record of Relay.Post is stored, or why it is not.
type Said struct {
	Seat   *Seat
	Record Pending // as it was posted
	Err    error   // *RefusedError, or that the seat has ended; nil if it is stored
	Retry  int64   // with a RefusedError: comms.Error.Retry
	Line   string  // if its Message came long ago: the record as the owner sent it again. Otherwise its Message has come just before
}

func (Said) event()       {}
func (Seated) event()     {}
func (Unseated) event()   {}
func (Message) event()    {}
func (Joined) event()     {}
func (Left) event()       {}
func (Presence) event()   {}
func (People) event()     {}
func (Cut) event()        {}
func (FactTold) event()   {}
func (NamesTaken) event() {}
func (SendFailed) event() {}
func (Held) event()       {}
func (RoomLink) event()   {}
func (RouterLink) event() {}
