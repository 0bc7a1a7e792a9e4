package router

import (
	"time"

	"positivity-exchange/comms"
)

// goodbyeTimeout is how long a client has to read its last events.
const goodbyeTimeout = time.Second

// send queues events without blocking, and is safe for concurrent use. The connection is closed if too much output is
// unread.
func (c *conn) send(events ...comms.Event) {
	var lines []byte
	for _, e := range events {
		lines = comms.AppendEvent(lines, e)
	}
	c.out.Queue(lines)
	c.out.Flush()
}

// reply sends the response to a command, with the command's tag.
func (c *conn) reply(e comms.Event, tag string) {
	c.out.Queue(comms.AppendAnswer(nil, e, tag))
	c.out.Flush()
}

// reject responds to a command with an error.
func (c *conn) reject(tag, code, message string) {
	c.reply(comms.Error{Code: code, Message: message}, tag)
}

// issueTicket issues the signed token with which the connection's user authenticates to shards. The router issues client
// tickets nowhere else.
func (c *conn) issueTicket() comms.Ticket {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.router.opts.Keys.IssueOwner(c.user, c.key, time.Now())
}
