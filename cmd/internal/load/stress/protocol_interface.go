package stress

import (
	"context"
	"net"
	"time"
)

// Dialect implements the protocol of one kind of server. Prepare, Login and Connect block on the network and may be
// called concurrently. Next and the Append methods only decode and encode bytes, and are called under one lock.
type Dialect interface {
	// Prepare creates the rooms that do not exist and finds where each is served.
	Prepare(ctx context.Context, rooms []string) error
	// Place returns the address at which to join a room.
	Place(room string) string
	// Login logs a user in. The ticket is passed to Connect, once for each address.
	Login(ctx context.Context, user string) (ticket string, err error)
	// Connect opens a connection on which rooms can be joined. It consumes everything that the server sends before
	// the first join.
	Connect(ctx context.Context, addr, user, ticket string) (net.Conn, error)
	// AppendJoin appends the command that joins a room and subscribes to its messages.
	AppendJoin(dst []byte, r *Room) []byte
	// AppendLeave appends the command to leave a room.
	AppendLeave(dst []byte, r *Room) []byte
	// AppendSend appends a message. A protocol without message IDs omits id, because content also identifies the
	// message.
	AppendSend(dst []byte, r *Room, id, content []byte) []byte
	// AppendPong appends the answer to a ping.
	AppendPong(dst []byte, f *Frame) []byte
	// Next decodes the first frame of b into f, which may still hold the previous frame, and returns its length. It
	// returns 0 if the frame is incomplete.
	Next(b []byte, f *Frame) (n int, err error)
	// Numbered reports whether messages have a sequence number that is the same for all readers. If not, the server
	// only guarantees each sender's order.
	Numbered() bool
}

// Room identifies a room of the run to a Dialect.
type Room struct {
	Name  string
	Index int // position among the run's rooms, from 0
}

// Kind is the type of a Frame.
type Kind uint8

// The kinds of frames, with the Frame fields that each one sets.
const (
	Other      Kind = iota // a frame that the load generator ignores
	Message                // a chat message; sets Room, Content, ID and, if the protocol has sequence numbers, Seq
	Joined                 // the response to a join command; sets Room (nil: the room of the oldest pending join) and Seq, the room's newest sequence
	Left                   // the response to a leave command; sets Room (nil: the room of the oldest pending leave)
	Ping                   // a keep-alive request; sets N, the number to echo in the pong
	Record                 // a room record other than a message, such as a topic change; sets Room and Seq
	Redirected             // a redirect; sets Room and Addr, the server to join (empty: try again after Retry)
	Refused                // a rejected command; sets Room, Text and Retry (0: do not retry)
	Moved                  // the server is moving rooms to another shard; sets Text
	Ended                  // the server is closing the connection; sets Text to the reason
)

// Frame is one message of the protocol. Its slices point into the connection's buffer,
// and are valid until the next call of Next.
type Frame struct {
	Kind              Kind
	Room, ID, Content []byte
	Seq, N            uint64
	Addr, Text        string
	Retry             time.Duration
}
