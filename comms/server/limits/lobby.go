package limits

import (
	"container/list"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
)

const (
	// One Lobby may use 1/preLoginShare of the process's file descriptors. A process can have several: px up has one
	// for its router and one for each shard.
	share = 8

	fewDescriptors  = 1024    // assumed if the system does not report a limit
	manyDescriptors = 1 << 20 // a higher limit is treated as this value
)

// Lobby tracks a listener's connections that have not logged in yet.
type Lobby struct {
	limit      int           // maximum number of pending connections
	turnedAway atomic.Uint64 // connections rejected or closed because of a limit

	mu        sync.Mutex
	strangers list.List                 // of *Stranger, oldest first
	byAddr    map[netip.Addr]*list.List // pending connections per limited address, oldest first
}

// Stranger is a connection that has not logged in yet.
type Stranger struct {
	lobby   *Lobby
	expel   func(code string)
	since   time.Time // when it was accepted
	timeout *time.Timer
	place   *list.Element // in Lobby.pending, or nil once removed; guarded by Lobby.mu

	from      netip.Addr    // remote address; zero if per-address limits do not apply
	neighbour *list.Element // in Lobby.byAddr; nil if from is zero
}

// New returns a Lobby for at most limit connections. A limit of 0 selects a share of the process's file descriptors.
func New(limit int) *Lobby {
	if limit == 0 {
		limit = max(min(descriptors(), manyDescriptors)/share, 1)
	}
	return &Lobby{limit: limit, byAddr: map[netip.Addr]*list.List{}}
}

// Enter adds a connection from the address returned by Places.Source. The evict callback must close the connection
// without blocking. It is called with comms.CodeTooMany to make room for a newer connection, or with comms.CodeIdle
// after comms.LobbyTimeout, but never after Leave.
func (l *Lobby) Enter(from netip.Addr, expel func(code string)) *Stranger {
	s := &Stranger{lobby: l, expel: expel, since: time.Now(), from: from}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.strangers.Len() >= l.limit {
		l.strangers.Front().Value.(*Stranger).endLocked(comms.CodeTooMany)
	}
	s.place = l.strangers.PushBack(s)
	if from.IsValid() {
		if l.byAddr[from] == nil {
			l.byAddr[from] = list.New()
		}
		neighbours := l.byAddr[from]
		s.neighbour = neighbours.PushBack(s)
		if neighbours.Len() > maxStrangers {
			neighbours.Front().Value.(*Stranger).endLocked(comms.CodeTooMany)
		}
	}
	s.timeout = time.AfterFunc(comms.LobbyTimeout, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		s.endLocked(comms.CodeIdle)
	})
	return s
}

// TurnedAway returns the number of connections rejected or closed because of a limit.
func (l *Lobby) TurnedAway() uint64 { return l.turnedAway.Load() }

// evictOldest closes the oldest pending connection if it has had helloTimeout to log in.
func (l *Lobby) endSilent() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if oldest := l.strangers.Front(); oldest != nil {
		if s := oldest.Value.(*Stranger); time.Since(s.since) > helloWithin {
			s.endLocked(comms.CodeTooMany)
		}
	}
}

// Leave removes the connection once it has logged in or closed. Later calls do nothing.
func (s *Stranger) Leave() {
	s.lobby.mu.Lock()
	defer s.lobby.mu.Unlock()
	s.leaveLocked()
}

func (s *Stranger) leaveLocked() {
	if s.place != nil {
		s.timeout.Stop()
		s.lobby.strangers.Remove(s.place)
		s.place = nil
		if neighbours := s.lobby.byAddr[s.from]; neighbours != nil {
			neighbours.Remove(s.neighbour)
			if neighbours.Len() == 0 {
				delete(s.lobby.byAddr, s.from)
			}
		}
	}
}

func (s *Stranger) endLocked(code string) {
	if s.place != nil {
		if code == comms.CodeTooMany {
			s.lobby.turnedAway.Add(1)
		}
		s.leaveLocked()
		s.expel(code)
	}
}
