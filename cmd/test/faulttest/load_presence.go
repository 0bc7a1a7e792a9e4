package faulttest

import (
	"math/rand/v2"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
)

// presenceGraceMillis is the minimum time for which a disconnected user is still listed as present.
const presenceGraceMillis = 5000

// addSDKReader returns a user who reads a room with the SDK and checks its presence events. A slow reader occasionally
// stops reading.
func (l *Load) addSDKReader(name, room string, slow bool, rng *rand.Rand) *simuser.Person {
	p := l.newUser(name)
	p.Reads = true
	l.listeners = append(l.listeners, p)
	shown := &presenceCheck{load: l, room: room, user: name, slow: slow}
	p.OnEvent = func(e client.Event) {
		shown.observe(e)
		if _, ok := e.(client.Message); ok && slow {
			l.maybeStall(rng)
		}
	}
	return p
}

// maybeStall occasionally pauses a slow reader after a message.
func (l *Load) maybeStall(rng *rand.Rand) {
	if rng.IntN(40) == 0 {
		sleep(l.writeCtx, time.Duration(rng.IntN(1500))*time.Millisecond)
	}
}

// presenceCheck verifies one reader's presence events: a user who keeps posting must not be reported as having left.
type presenceCheck struct {
	load           *Load
	room, user     string
	slow           bool
	left           map[string]int64 // by user, when a user who should still be present was reported as having left, in Unix ms
	lastPosted     map[string]int64 // when users last posted, by the shards' clocks
	resumedPosting map[string]int64 // when users resumed posting after a gap in which they may have been away
}

func (s *presenceCheck) observe(e client.Event) {
	switch e := e.(type) {
	case client.Joined: // A new session starts with no presence history.
		s.left, s.lastPosted, s.resumedPosting = map[string]int64{}, map[string]int64{}, map[string]int64{}
	case client.Message:
		if e.Time-s.lastPosted[e.User] > presenceGraceMillis {
			s.resumedPosting[e.User] = e.Time
		}
		s.lastPosted[e.User] = e.Time
		// A message sent just before a leave may be stored after it, because busy storage takes seconds.
		if at, gone := s.left[e.User]; gone && e.Time > at && e.Time-s.resumedPosting[e.User] > presenceGraceMillis {
			s.load.fail("I12 converges: #%s: %s was shown %s as having left, who then speaks at %d", s.room, s.user, e.User, e.Seq)
		}
		delete(s.left, e.User)
	case client.Presence:
		for _, user := range e.Left {
			// A writer that restarts may leave before its last message is stored.
			if s.load.writeCtx.Err() == nil && !s.slow && !s.load.restart[user] {
				s.left[user] = time.Now().UnixMilli()
			}
		}
		for _, user := range e.Joined {
			delete(s.left, user)
		}
	}
}
