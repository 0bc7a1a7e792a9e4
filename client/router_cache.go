package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"positivity-exchange/resources/atomicfile"
)

// cachedRouters is the content of the file Options.RouterCache.
type cachedRouters struct {
	Cluster string   `json:"cluster"` // empty if only sessions with the cluster secret have written the file
	Routers []string `json:"routers"` // sorted
}

// routerCache is the state of the file Options.RouterCache.
type routerCache struct {
	cachedRouters               // what was last read or written
	written       chan struct{} // closed when the latest write has ended; nil before the first one
}

// loadRouterCache adds the routers that an earlier session saved. It ignores a missing or damaged file.
func (s *Session) loadRouterCache() {
	if s.opts.RouterCache == "" || s.opts.FixedRouters {
		return
	}
	var saved cachedRouters
	if b, err := os.ReadFile(s.opts.RouterCache); err != nil || json.Unmarshal(b, &saved) != nil {
		return
	}
	s.routers.cache.cachedRouters = saved
	s.routers.known.update(usableRouters(saved.Routers, true))
}

// saveRouterCache writes the known routers in the background, if they have changed. A cluster with one router needs
// no file.
func (s *Session) saveRouterCache() {
	cache := &s.routers.cache
	now := cachedRouters{Cluster: cmp.Or(s.routers.cluster, cache.Cluster), Routers: slices.Sorted(slices.Values(s.routers.known.addrs()))}
	if s.opts.RouterCache == "" || slices.Equal(now.Routers, cache.Routers) && (now.Cluster == cache.Cluster || len(now.Routers) == 0) {
		return
	}
	previous, written := cache.written, make(chan struct{})
	cache.cachedRouters, cache.written = now, written
	s.wg.Go(func() {
		defer close(written)
		if previous != nil {
			<-previous
		}
		if err := now.write(s.opts.RouterCache); err != nil {
			s.opts.Logger.Warn("cannot save the router addresses", "err", err)
		}
	})
}

// write replaces the file atomically. Several processes may do so at once.
func (c cachedRouters) write(path string) error {
	b, err := json.Marshal(c)
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	tmp, err := atomicfile.WriteTemp(dir, "new-*", string(b)+"\n")
	if err != nil {
		return err
	}
	if err := os.Rename(tmp, path); err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return nil
}
