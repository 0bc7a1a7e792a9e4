package router

import (
	"time"

	"positivity-exchange/comms"
)

const (
	maxPings  = 3           // unanswered pings before the connection is closed
	parkAfter = time.Second // idle time before a connection gives up its reader goroutine
	forever   = 24 * time.Hour
)

// setIdleTimeout sets how long a logged-in client may be idle before it is parked or pinged. Legacy clients are never
// pinged; TCP keep-alive detects when one is gone.
func (c *conn) setIdleTimeout() {
	switch {
	case c.canPark:
		c.reader.SetIdle(parkAfter)
	case c.legacy != nil:
		c.reader.SetIdle(0)
	default:
		c.reader.SetIdle(comms.PingAfter)
	}
}

// park hands an idle connection to the idle watcher, which saves the memory of a goroutine. It reports whether it
// succeeded, in which case the caller must stop reading.
func (c *conn) park() bool {
	until := comms.PingAfter - parkAfter
	if c.legacy != nil {
		until = forever
	}
	c.router.wg.Add(1) // conn.Wake calls Done when the connection is resumed
	if c.router.idleWatcher.Park(&c.idleEntry, time.Now().Add(until)) {
		return true
	}
	c.router.wg.Done()
	c.canPark = false
	c.setIdleTimeout()
	return false
}

// handleIdle pings an idle client. After maxPings unanswered pings, it returns the reason for closing the connection.
func (c *conn) handleIdle() (reason string) {
	switch {
	case c.legacy != nil:
		return ""
	case c.pings == maxPings:
		return comms.CodeIdle
	}
	c.pings++
	c.send(comms.PingEvent{N: uint64(c.pings)})
	return ""
}
