package gateway

import (
	"fmt"
	"net/netip"

	"positivity-exchange/resources/contain"
)

// SessionLimiter limits the number of open sessions, in total and per address.
type SessionLimiter struct {
	limit int // maximum number of sessions

	mu     contain.Mutex
	total  int
	byAddr map[netip.Addr]int // open sessions per address
}

// NewSessionLimiter returns a limiter for at most limit sessions.
func NewSessionLimiter(limit int) *SessionLimiter {
	return &SessionLimiter{limit: limit, byAddr: map[netip.Addr]int{}}
}

// Acquire reserves a session for an address, or returns an error if a limit is reached. One address may use at most
// half of all sessions. The zero Addr is exempt from that limit.
func (l *SessionLimiter) Acquire(from netip.Addr) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.total >= l.limit:
		return fmt.Errorf("the server is full (limit: %d sessions); try again later", l.total)
	case from.IsValid() && l.byAddr[from] >= max(l.limit/2, 1):
		return fmt.Errorf("too many sessions from your address (limit: %d); close one and try again", l.byAddr[from])
	}
	l.total++
	l.byAddr[from]++
	return nil
}

// Release frees a session that Acquire has reserved.
func (l *SessionLimiter) Release(from netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	if l.byAddr[from]--; l.byAddr[from] == 0 {
		delete(l.byAddr, from)
	}
}

// Open returns the number of sessions.
func (l *SessionLimiter) Open() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.total
}
