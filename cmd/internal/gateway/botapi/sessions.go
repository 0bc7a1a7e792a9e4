package botapi

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/resources/contain"
)

const (
	idleTimeout = 5 * time.Minute // how long a session stays open without requests
	maxRequests = 32              // concurrent requests and streams per token and gateway
	maxStreams  = 4               // of these, the inboxes and WebSockets, each of which can buffer 8 MiB
)

// requestRate is the limit for one token at one gateway. It equals that of a page in the browser.
var requestRate = ratelimit.PerSecond(100, 500)

// session is the login of one token.
type session struct {
	*bot.Bot
	ids       ids
	uploading gate
	largeBody gate // see smallBody
	streams   atomic.Int32
	release   func()

	// sessions.mu guards these.
	requests int
	rate     ratelimit.Bucket
	idle     *time.Timer
}

// gate admits as many requests at a time as its capacity.
type gate chan struct{}

func (g gate) enter(ctx context.Context) error {
	select {
	case g <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (g gate) leave() { <-g }

// sessions holds the sessions of the tokens that were used recently.
type sessions struct {
	opts Options

	mu    contain.Mutex
	byKey map[string]*session
}

func newSessions(opts Options) *sessions { return &sessions{opts: opts, byKey: map[string]*session{}} }

// acquire returns the session of a token, which stays open until release is called.
func (all *sessions) acquire(ctx context.Context, token string, from netip.Addr) (s *session, release func(), err error) {
	user, private, err := bot.ParseToken(token)
	if err != nil {
		return nil, nil, err
	}
	key := comms.PublicKey(private)
	defer contain.Crash()
	all.mu.Lock()
	if s = all.byKey[key]; s == nil || s.Err() != nil { // A bot that was stopped may work again.
		all.mu.Unlock()
		fresh, err := all.logIn(ctx, user, key, from)
		if err != nil {
			return nil, nil, err
		}
		all.mu.Lock()
		if s = all.byKey[key]; s == nil || s.Err() != nil {
			s, fresh = fresh, s
			s.idle = time.AfterFunc(idleTimeout, func() { all.expire(key, s) })
			all.byKey[key] = s
		}
		defer fresh.close() // This is the session that has lost the race or has ended, if any.
	}
	defer all.mu.Unlock()
	if s.requests >= maxRequests || !s.rate.Take(&requestRate, clocks.Monotonic(time.Now())) {
		why := fmt.Sprintf("a token can make 100 requests a second, and %d at a time", maxRequests)
		return nil, nil, &client.RefusedError{Code: comms.CodeTooMany, Message: why, Retry: time.Second}
	}
	s.requests++
	return s, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		s.requests--
		s.idle.Reset(idleTimeout)
	}, nil
}

func (all *sessions) logIn(ctx context.Context, user, key string, from netip.Addr) (_ *session, err error) {
	release, err := all.opts.Admit(from)
	if err != nil {
		return nil, statusError{http.StatusTooManyRequests, err.Error()}
	}
	var b *bot.Bot
	defer contain.Recover(func() {
		err = contain.ErrPanic
		release()
		if b != nil {
			b.Close()
		}
	})
	b, err = bot.New(ctx, func(ctx context.Context) (*client.Session, error) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		return all.opts.LogIn(ctx, user, key, from)
	})
	if err != nil {
		release()
		return nil, err
	}
	s := &session{Bot: b, uploading: make(gate, 1), largeBody: make(gate, 1), release: sync.OnceFunc(release)}
	s.enableStamps(ctx)
	return s, nil
}

func (all *sessions) expire(key string, s *session) {
	all.mu.Lock()
	isIdle := s.requests == 0
	if isIdle && all.byKey[key] == s {
		delete(all.byKey, key)
	}
	all.mu.Unlock()
	if isIdle {
		s.close()
	}
}

func (all *sessions) close() {
	all.mu.Lock()
	open := all.byKey
	all.byKey = map[string]*session{}
	all.mu.Unlock()
	for _, s := range open {
		s.idle.Stop()
		s.close()
	}
}

func (s *session) close() {
	if s != nil {
		s.Close()
		s.release()
	}
}
