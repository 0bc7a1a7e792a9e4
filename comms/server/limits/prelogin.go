package limits

import (
	"container/list"
	"net/netip"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

const (
	// One PreLogin may use 1/preLoginShare of the process's file descriptors. A process can have several: px up has one
	// for its router and one for each shard.
	preLoginShare = 8

	defaultDescriptors = 1024    // assumed if the system does not report a limit
	maxDescriptors     = 1 << 20 // a higher limit is treated as this value
)

// PreLogin tracks a listener's connections that have not logged in yet.
type PreLogin struct {
	limit    int           // maximum number of pending connections
	rejected atomic.Uint64 // connections rejected or closed because of a limit

	mu      contain.Mutex
	pending list.List                 // *PendingConn elements, oldest first
	byAddr  map[netip.Addr]*list.List // pending connections per limited address, oldest first
}

// PendingConn is a connection that has not logged in yet.
type PendingConn struct {
	preLogin *PreLogin
	evict    func(code string)
	since    time.Time // when it was accepted
	timeout  *time.Timer
	element  *list.Element // this connection's element in PreLogin.pending, or nil once removed; guarded by PreLogin.mu

	from        netip.Addr    // remote address; zero if per-address limits do not apply
	addrElement *list.Element // this connection's element in PreLogin.byAddr; nil if from is zero
}

// NewPreLogin returns a PreLogin for at most limit connections. A limit of 0 selects a share of the process's file descriptors.
func NewPreLogin(limit int) *PreLogin {
	if limit == 0 {
		limit = max(min(descriptorLimit(), maxDescriptors)/preLoginShare, 1)
	}
	return &PreLogin{limit: limit, byAddr: map[netip.Addr]*list.List{}}
}

// Enter adds a connection from the address returned by ConnLimiter.LimitedAddr. The evict callback must close the connection
// without blocking. It is called with comms.CodeTooMany to make room for a newer connection, or with comms.CodeIdle
// after comms.LobbyTimeout, but never after Leave.
func (l *PreLogin) Enter(from netip.Addr, evict func(code string)) *PendingConn {
	s := &PendingConn{preLogin: l, evict: evict, since: time.Now(), from: from}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pending.Len() >= l.limit {
		l.pending.Front().Value.(*PendingConn).evictLocked(comms.CodeTooMany)
	}
	s.element = l.pending.PushBack(s)
	if from.IsValid() {
		if l.byAddr[from] == nil {
			l.byAddr[from] = list.New()
		}
		sameAddr := l.byAddr[from]
		s.addrElement = sameAddr.PushBack(s)
		if sameAddr.Len() > maxPendingPerAddress {
			sameAddr.Front().Value.(*PendingConn).evictLocked(comms.CodeTooMany)
		}
	}
	s.timeout = time.AfterFunc(comms.LobbyTimeout, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		s.evictLocked(comms.CodeIdle)
	})
	return s
}

// Rejected returns the number of connections rejected or closed because of a limit.
func (l *PreLogin) Rejected() uint64 { return l.rejected.Load() }

// evictOldest closes the oldest pending connection if it has had helloTimeout to log in.
func (l *PreLogin) evictOldest() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if oldest := l.pending.Front(); oldest != nil {
		if s := oldest.Value.(*PendingConn); time.Since(s.since) > helloTimeout {
			s.evictLocked(comms.CodeTooMany)
		}
	}
}

// Leave removes the connection once it has logged in or closed. Later calls do nothing.
func (s *PendingConn) Leave() {
	s.preLogin.mu.Lock()
	defer s.preLogin.mu.Unlock()
	s.leaveLocked()
}

func (s *PendingConn) leaveLocked() {
	if s.element != nil {
		s.timeout.Stop()
		s.preLogin.pending.Remove(s.element)
		s.element = nil
		if sameAddr := s.preLogin.byAddr[s.from]; sameAddr != nil {
			sameAddr.Remove(s.addrElement)
			if sameAddr.Len() == 0 {
				delete(s.preLogin.byAddr, s.from)
			}
		}
	}
}

func (s *PendingConn) evictLocked(code string) {
	if s.element != nil {
		if code == comms.CodeTooMany {
			s.preLogin.rejected.Add(1)
		}
		s.leaveLocked()
		s.evict(code)
	}
}
