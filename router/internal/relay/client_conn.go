package relay

import (
	"context"
	"errors"
	"net"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
)

// Conn is the connection of a legacy client or a proxied px client.
type Conn interface {
	// Context ends with the connection, or with the router.
	Context() context.Context
	// Cancel ends the connection.
	Cancel()
	// Writer returns the writer of the connection's events.
	Writer() *fanout.Writer
	// UserAddr returns the address whose quotas the client uses.
	UserAddr() net.Addr
	// PublicAddr returns the address at which a proxied client reaches the relay.
	PublicAddr() string
	// Ticket issues a new signed login token to the connection's user.
	Ticket() comms.Ticket
	// AllowIdle lifts the time limit for logging in. A legacy client does not log in, but joins a room.
	AllowIdle()
}

// clientConn adds the encoding of events to a Conn.
type clientConn struct{ Conn }

// send queues an event without blocking, and is safe for concurrent use.
func (c clientConn) send(e comms.Event) { c.write(comms.AppendEvent(nil, e)) }

// reply sends the response to a command, with the command's tag.
func (c clientConn) reply(e comms.Event, tag string) { c.write(comms.AppendAnswer(nil, e, tag)) }

// write queues encoded events, and flushes them.
func (c clientConn) write(lines []byte) {
	out := c.Writer()
	out.Queue(lines)
	out.Flush()
}

// errorEvent converts an error of the relay's session to an error event. Any error other than a rejection means that
// the room's shard did not respond, and gets timeoutCode.
func errorEvent(err error, timeoutCode, room string) comms.Error {
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		return comms.Error{
			Code: refused.Code, Message: refused.Message, Reason: refused.Reason, Room: room, Retry: refused.Retry.Milliseconds(),
		}
	}
	return comms.Error{Code: timeoutCode, Message: "the room's server is not responding; try again", Room: room, Retry: 200}
}
