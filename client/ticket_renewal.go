package client

import (
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
)

// ticket is the signed, expiring credential that shards require in the hello. Routers issue it, and shards can renew
// it.
type ticket struct {
	text         string    // the encoded credential, which is opaque to the client
	fromRouterAt time.Time // wall-clock time when a router issued it; zero if a shard has renewed it since
	askedAt      time.Time // when renewal was last requested

	issued atomic.Pointer[issueTime] // of the newest ticket; nil if no server has reported one
}

// issueTime is when a ticket was issued, by the server's clock and by this device's.
type issueTime struct{ server, local time.Time }

// minClockOffset is the smallest difference between the clocks that is not taken for a delay of the network.
const minClockOffset = 5 * time.Second

// ClockOffset returns what must be added to this device's time to get the servers' time, by which records are dated.
// It is 0 if the clocks agree within a few seconds. It never blocks.
func (s *Session) ClockOffset() time.Duration {
	issued := s.ticket.issued.Load()
	if issued == nil {
		return 0
	}
	// The monotonic clock is immune to steps. It may stop during a suspend, but each new connection brings a ticket.
	offset := time.Until(issued.server.Add(time.Since(issued.local)))
	if offset.Abs() < minClockOffset {
		return 0
	}
	return offset
}

// noteExpiry derives the server's time from the expiry of a ticket that has just arrived.
func (t *ticket) noteExpiry(expires int64) {
	if expires != 0 {
		t.issued.Store(&issueTime{time.UnixMilli(expires).Add(-comms.TicketLifetime), time.Now()})
	}
}

// renewInterval is how often the session renews its ticket.
const renewInterval = 4 * time.Minute

// setFromRouter stores a ticket issued by a router.
func (t *ticket) setFromRouter(text string, expires int64) {
	t.text, t.fromRouterAt = text, wallTime()
	t.noteExpiry(expires)
}

// setFromShard stores a ticket renewed by a shard.
func (t *ticket) setFromShard(text string, expires int64) {
	t.text, t.fromRouterAt = text, time.Time{}
	t.noteExpiry(expires)
}

// wallTime returns the current time without its monotonic reading. Tickets expire by wall-clock time, which keeps
// running while the machine sleeps.
func wallTime() time.Time { return time.Now().Round(0) }

// renewTicket requests a new ticket from the router, or from any shard if no router is connected.
func (s *Session) renewTicket(now time.Time) {
	issuer := s.routers.current
	for _, l := range s.shards.links {
		if issuer == nil && l.welcomed {
			issuer = l
		}
	}
	if issuer != nil {
		s.ticket.askedAt = now
		issuer.send(comms.Renew{})
	}
}

// ticketExpired requests a new ticket after the shard on l rejected the current one as expired. If a router issued that
// ticket only recently, the servers' clocks disagree and a new ticket would not help, so the calls waiting for this
// shard fail.
func (s *Session) ticketExpired(l *link, e comms.Error) {
	refusal := refusedBy(e)
	if l.ticket != s.ticket.text { // The ticket has already been renewed.
		s.shardLost(l, refusal)
		return
	}
	if wallTime().Sub(s.ticket.fromRouterAt) > comms.TicketLifetime/2 {
		if s.routers.current != nil {
			s.routers.current.send(comms.Renew{})
		}
		return
	}
	for _, r := range s.rooms {
		if r.shard == l && !r.hasJoinedOnce() {
			r.drop(refusal)
		}
	}
	s.shardLost(l, refusal)
}
