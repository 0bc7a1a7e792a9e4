package client

import (
	"cmp"
	"slices"

	"positivity-exchange/client/internal/routercache"
)

// routerCache is the state of the file Options.RouterCache.
type routerCache struct {
	routercache.File               // what was last read or written
	written          chan struct{} // closed when the latest write has ended; nil before the first one
}

// loadRouterCache adds the routers that an earlier session saved. It ignores a missing or damaged file.
func (s *Session) loadRouterCache() {
	if s.opts.RouterCache == "" || s.opts.FixedRouters {
		return
	}
	s.routers.cache.File = routercache.Read(s.opts.RouterCache)
	s.routers.known.update(usableRouters(s.routers.cache.Routers, true))
}

// saveRouterCache writes the known routers in the background, if they have changed. A cluster with one router needs
// no file.
func (s *Session) saveRouterCache() {
	cache := &s.routers.cache
	now := routercache.File{
		Cluster: cmp.Or(s.routers.cluster, cache.Cluster),
		Routers: slices.Sorted(slices.Values(s.routers.known.addrs())),
		Given:   s.opts.Routers,
	}
	unneeded := len(now.Routers) == 0 && len(cache.Routers) == 0 && cache.Cluster == ""
	unchanged := now.Cluster == cache.Cluster && slices.Equal(now.Routers, cache.Routers) && slices.Equal(now.Given, cache.Given)
	if s.opts.RouterCache == "" || unneeded || unchanged {
		return
	}
	previous, written := cache.written, make(chan struct{})
	cache.File, cache.written = now, written
	s.start(func() {
		defer close(written)
		if previous != nil {
			<-previous
		}
		if err := now.Write(s.opts.RouterCache); err != nil {
			s.opts.Logger.Warn("cannot save the router addresses", "err", err)
		}
	})
}
