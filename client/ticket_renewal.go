package client

import (
	"time"

	"positivity-exchange/comms"
)

// ticket is the signed, expiring credential that shards require in the hello. Routers issue it, and shards can renew
// it.
type ticket struct {
	text         string    // the encoded credential, which is opaque to the client
	fromRouterAt time.Time // wall-clock time when a router issued it; zero if a shard has renewed it since
	askedAt      time.Time // when renewal was last requested
}

// renewInterval is how often the session renews its ticket.
const renewInterval = 4 * time.Minute

// setFromRouter stores a ticket issued by a router.
func (t *ticket) setFromRouter(text string) { t.text, t.fromRouterAt = text, wallTime() }

// setFromShard stores a ticket renewed by a shard.
func (t *ticket) setFromShard(text string) { t.text, t.fromRouterAt = text, time.Time{} }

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
		if r.shard == l && r.join.caller != nil {
			r.drop(refusal)
		}
	}
	s.shardLost(l, refusal)
}
