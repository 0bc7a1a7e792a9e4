package gateway

import (
	"fmt"
	"net/netip"
	"sync"
)

// sessionLimiter limits the number of open SSH sessions, in total and per address.
type sessionLimiter struct {
	limit int // maximum number of sessions

	mu     sync.Mutex
	total  int
	byAddr map[netip.Addr]int // open sessions per address
}

// acquire reserves a session for an address, or returns an error if a limit is reached. One address may use at most
// half of all sessions. The zero Addr is exempt from that limit.
func (v *sessionLimiter) acquire(from netip.Addr) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case v.total >= v.limit:
		return fmt.Errorf("there is no place left for more than %d people; try again later", v.total)
	case from.IsValid() && v.byAddr[from] >= max(v.limit/2, 1):
		return fmt.Errorf("there is no place left for more than %d people from your address", v.byAddr[from])
	}
	v.total++
	v.byAddr[from]++
	return nil
}

// release frees a session that acquire has reserved.
func (v *sessionLimiter) release(from netip.Addr) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.total--
	if v.byAddr[from]--; v.byAddr[from] == 0 {
		delete(v.byAddr, from)
	}
}
