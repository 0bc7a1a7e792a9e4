package gateway

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// followInterval is how often a gateway checks that its router responds.
const followInterval = time.Second

// LiveRouter holds the address of a router that responds; see Cluster.Follow.
type LiveRouter struct{ addr atomic.Pointer[string] }

// Follow keeps c.Live up to date until ctx ends, so that users can log in after all of c.Routers are gone. It keeps a
// session open, which learns the other routers and fails over between them. cache is as for
// client.Options.RouterCache.
func (c Cluster) Follow(ctx context.Context, cache string) {
	hello := func(comms.Hello, string, []byte) comms.Hello { return app.OperatorHello(c.Secret().Present) }
	for {
		// A rejected secret is not reported here, because every login reports it.
		if s, err := client.Connect(ctx, client.Options{Routers: c.Routers, RouterCache: cache, Dial: c.Dial, Vouch: hello}); err == nil {
			c.Live.follow(ctx, s)
			s.Close()
		}
		if ctxtime.Sleep(ctx, 5*followInterval) != nil {
			return
		}
	}
}

// follow records the routers that a session uses, until ctx ends or a router rejects the session.
func (r *LiveRouter) follow(ctx context.Context, s *client.Session) {
	tick := time.NewTicker(followInterval)
	defer tick.Stop()
	for {
		select {
		case e := <-s.Events():
			if link, ok := e.(client.RouterLink); ok && link.Up {
				r.addr.Store(&link.Addr)
			}
		case <-tick.C: // A session notices a silent router only while it waits for a response.
			if _, err := s.Rooms(ctx, comms.ListRooms{Limit: 1}); err != nil {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// routers returns the routers in the order in which to try them.
func (c Cluster) routers() []string {
	if c.Live == nil || c.Live.addr.Load() == nil {
		return c.Routers
	}
	live := *c.Live.addr.Load()
	return append([]string{live}, slices.DeleteFunc(slices.Clone(c.Routers), func(addr string) bool { return addr == live })...)
}
