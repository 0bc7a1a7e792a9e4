package jetstreamlog

import (
	"sync"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// An embedded server is suspended together with this process. When it resumes, it finds its followers' old replies in
// its sockets and counts them as new, although the followers may have elected another leader meanwhile.
const (
	// minSuspension is the shortest suspension that allows an election.
	minSuspension = 3 * time.Second
	// backlogTime is how long a resumed server may take to read the old replies.
	backlogTime = time.Second
	// aliveInterval is the time between two observations that this process is running.
	aliveInterval = 500 * time.Millisecond
)

// suspensions notices when this process was suspended. The zero value is ready for watch.
type suspensions struct {
	mu      sync.Mutex
	timer   *time.Timer // nil unless watching
	aliveAt time.Time
	resumed time.Time // end of the last suspension; zero if there was none
}

// watch observes the process until stop is called.
func (s *suspensions) watch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.aliveAt = time.Now()
	s.timer = time.AfterFunc(aliveInterval, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.timer != nil {
			s.observe(time.Now())
			s.timer.Reset(ctxtime.UntilTick(aliveInterval))
		}
	})
}

func (s *suspensions) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer != nil {
		s.timer.Stop()
		s.timer = nil
	}
}

// observe notes that the process is running. The caller holds s.mu.
func (s *suspensions) observe(now time.Time) {
	if now.Sub(s.aliveAt) >= minSuspension {
		s.resumed = now
	}
	s.aliveAt = now
}

// maxSilence returns how recently the embedded server must have heard from a follower for the reply to be a new one.
// It is not positive while no reply can be trusted.
func (s *suspensions) maxSilence() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.observe(now) // After a suspension, the caller may run before the timer does.
	return min(followerTimeout, now.Sub(s.resumed)-backlogTime)
}
