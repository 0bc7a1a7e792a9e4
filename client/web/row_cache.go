package web

import (
	"sync"
	"time"
)

const (
	// rowCacheBytes limits the HTML in a rowCache.
	rowCacheBytes = 2 << 20
	// rowCacheLifetime limits how long the text of a deleted message stays in a rowCache.
	rowCacheLifetime = time.Minute
)

// rowCache holds the HTML of recently rendered rows. Rendering is the largest cost of a login or a delivery, and most
// rows are identical on all pages that display a room. The key is the template's entire input, so a page can only get
// the HTML that it would have rendered itself.
type rowCache struct {
	mu     sync.Mutex
	html   map[plainRow]string
	bytes  int
	expiry *time.Timer // empties the cache
}

// rowHTML renders a row, or takes it from the handler's cache.
func (s *session) rowHTML(r row) string {
	if r.File != nil || r.Report != nil || len(r.Reactions) > 0 || r.Kind == "output" {
		return s.html("row", r)
	}
	html, cached := s.handler.rows.get(r.plainRow)
	if !cached {
		html = s.html("row", r)
		s.handler.rows.put(r.plainRow, html)
	}
	return html
}

func (c *rowCache) get(r plainRow) (html string, cached bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	html, cached = c.html[r]
	return html, cached
}

// put adds a row. A full cache is emptied first, which costs only one more rendering of each row that is still in use.
func (c *rowCache) put(r plainRow, html string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.html == nil || c.bytes+len(html) > rowCacheBytes {
		if c.expiry != nil {
			c.expiry.Stop()
		}
		c.html, c.bytes, c.expiry = map[plainRow]string{}, 0, time.AfterFunc(rowCacheLifetime, c.clear)
	}
	c.html[r], c.bytes = html, c.bytes+len(html)
}

func (c *rowCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.html = nil
}
