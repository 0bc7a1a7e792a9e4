// Package sitepreview fetches the titles and descriptions of the web pages that messages link to. Users choose the URLs
// and strangers write the pages, so it contacts only the hosts that the operator has listed, and limits every request.
//
//	cache.go       one request for all readers of a link, and the rate limits
//	links.go       which URLs may be requested
//	fetch.go       the request, and which addresses it may connect to
//	parse.go       the title and description in a page's HTML
//	relevance.go   which pages would give a wrong preview
package sitepreview

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"sync"
	"time"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/web"
	"positivity-exchange/comms/server/allowlist"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/resources/contain"
)

// How long a result is cached. Together with gatewayLimit, these also bound the number of cached results.
const (
	previewLifetime = 30 * time.Minute
	failureLifetime = 5 * time.Minute
)

// Rate limits for fetching. A cached result does not count.
var (
	gatewayLimit = ratelimit.Limit{Burst: 30, Every: time.Second / 2}
	userLimit    = ratelimit.Limit{Burst: 15, Every: 2 * time.Second}
)

var errThrottled = errors.New("the rate limit for link previews is reached")

// Resolver looks up the addresses of a host, like net.Resolver.LookupNetIP.
type Resolver func(ctx context.Context, network, host string) ([]netip.Addr, error)

// Options configures a Cache. Resolve and Dial replace the system's network in tests.
type Options struct {
	Contact string // the server's public URL, if it has one; see userAgent
	Resolve Resolver
	Dial    func(ctx context.Context, network, address string) (net.Conn, error) // receives only IP addresses
}

// Cache implements web.SitePreviewer for all pages of a gateway. It keeps previews only in memory.
type Cache struct {
	hosts   allowlist.Hosts
	opts    Options
	logger  *slog.Logger
	created time.Time

	ctx     context.Context // cancelled by Close
	stop    context.CancelFunc
	fetches sync.WaitGroup

	mu           contain.Mutex
	entries      map[string]*entry // by URL
	gatewayUsage ratelimit.Bucket
	userUsage    map[string]ratelimit.Bucket
}

// entry is one fetch of a URL. Its result may be read once done is closed.
type entry struct {
	allowed web.Reach // the addresses that the fetch may connect to
	done    chan struct{}
	result
}

// New returns a cache, which the caller must close.
func New(hosts allowlist.Hosts, logger *slog.Logger, opts Options) *Cache {
	if opts.Resolve == nil {
		opts.Resolve = net.DefaultResolver.LookupNetIP
	}
	if opts.Dial == nil {
		opts.Dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	c := &Cache{hosts: hosts, opts: opts, logger: logger, created: time.Now()}
	c.entries, c.userUsage = map[string]*entry{}, map[string]ratelimit.Bucket{}
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// Close cancels the fetches, and waits for them. All calls of Get must have returned.
func (c *Cache) Close() {
	c.stop()
	c.fetches.Wait()
}

// Cached implements web.SitePreviewer.
func (c *Cache) Cached(link web.SiteLink) web.SitePreview {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[link.URL]; e != nil && e.isDone() {
		return e.previewFor(link.Reach)
	}
	return web.SitePreview{}
}

// Get implements web.SitePreviewer.
func (c *Cache) Get(ctx context.Context, user string, link web.SiteLink) (web.SitePreview, error) {
	for {
		e, err := c.findOrFetch(user, link)
		if err != nil {
			return web.SitePreview{}, err
		}
		select {
		case <-ctx.Done():
			return web.SitePreview{}, ctx.Err()
		case <-e.done:
		}
		if !e.needsRefetch(link.Reach) {
			return e.previewFor(link.Reach), nil
		}
	}
}

// findOrFetch returns the entry for a link, and starts its fetch if necessary.
func (c *Cache) findOrFetch(user string, link web.SiteLink) (*entry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[link.URL]; e != nil && !e.needsRefetch(link.Reach) {
		return e, nil
	}
	if !c.takeToken(user) {
		return nil, errThrottled
	}
	e := &entry{allowed: link.Reach, done: make(chan struct{})}
	c.entries[link.URL] = e
	c.fetches.Go(func() { c.fill(e, link) })
	return e, nil
}

// takeToken applies the rate limits. It requires c.mu.
func (c *Cache) takeToken(user string) bool {
	now := int64(time.Since(c.created))
	usage := c.userUsage[user]
	if !usage.Take(&userLimit, now) || !c.gatewayUsage.Take(&gatewayLimit, now) {
		return false
	}
	maps.DeleteFunc(c.userUsage, func(_ string, other ratelimit.Bucket) bool { return other.Idle(now) })
	c.userUsage[user] = usage
	return true
}

// fill fetches an entry's result, and schedules its expiry.
func (c *Cache) fill(e *entry, link web.SiteLink) {
	defer close(e.done)
	lifetime := previewLifetime
	var err error
	if e.result, err = c.fetch(link); err != nil {
		c.logNoPreview(link.URL, err)
		lifetime = failureLifetime
	}
	time.AfterFunc(lifetime, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.entries[link.URL] == e {
			delete(c.entries, link.URL)
		}
	})
}

// logNoPreview logs only the host of a link, because the URL is part of a message.
func (c *Cache) logNoPreview(link string, reason error) {
	c.logger.Debug("cannot fetch a link preview", "host", markup.HostOf(link), "err", reason)
}

func (e *entry) isDone() bool {
	select {
	case <-e.done:
		return true
	default:
		return false
	}
}

// needsRefetch reports whether the fetch skipped a private address that reach allows. Without a refetch, a guest who
// reads a link first would hide its preview from everyone.
func (e *entry) needsRefetch(reach web.Reach) bool {
	return e.isDone() && e.allowed < e.required && e.required <= reach
}

func (e *entry) previewFor(reach web.Reach) web.SitePreview {
	if reach < e.required {
		return web.SitePreview{}
	}
	return e.preview
}
