package web

import (
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/contain"
)

const (
	// rowCacheBytes limits the text in a rowCache.
	rowCacheBytes = 2 << 20
	// rowOverhead is roughly what an entry of a rowCache takes besides its text.
	rowOverhead = 100
	// rowCacheLifetime limits how long the text of a deleted message stays in a rowCache.
	rowCacheLifetime = time.Minute
)

// renderedRow is a row as the page receives it.
type renderedRow struct {
	html     string
	checksum uint32
}

// rowCache holds the HTML of recently rendered rows of conversations or room lists. Rendering is the largest cost of a
// login or a delivery, and most rows are identical on many pages. The key is the template's entire input, so a page can
// only get the HTML that it would have rendered itself.
type rowCache[Row comparable, Value any] struct {
	mu     contain.Mutex
	values map[Row]Value
	bytes  int
	expiry *time.Timer // empties the cache
}

// sharedRow is the key of a message's row. Rows with files have none, because their URLs name the reader.
type sharedRow struct {
	plainRow
	reactions string
}

// rowHTML renders a row, or takes it from the handler's cache.
func (s *session) rowHTML(r row) renderedRow {
	hasAttachments := r.File != nil || r.Files != nil || r.Linked != nil || r.Sites != nil
	isPlain := !hasAttachments && r.Report == nil && r.Kind != "output"
	key := sharedRow{plainRow: r.plainRow}
	for _, one := range r.Reactions {
		key.reactions += fmt.Sprintf("%q %d %t %q ", one.Emoji, len(one.Users), one.Mine, one.Names)
	}
	for _, answer := range r.Answers {
		key.reactions += fmt.Sprintf("%#v", answer)
	}
	if isPlain {
		if rendered, cached := s.handler.rows.get(key); cached {
			return rendered
		}
	}
	html := s.html("row", r)
	rendered := renderedRow{html, crc32.ChecksumIEEE([]byte(html))}
	if isPlain {
		s.handler.rows.put(key, rendered, len(html))
	}
	return rendered
}

// roomRow is a room with the name of the template that renders it.
type roomRow struct {
	template string
	roomItem
}

// roomHTML renders a room, or takes it from the handler's cache. Each join changes the header on all pages of a room.
func (s *session) roomHTML(name string, room roomItem) string {
	html, cached := s.handler.roomRows.get(roomRow{name, room})
	if !cached {
		html = s.html(name, room)
		s.handler.roomRows.put(roomRow{name, room}, html, len(html))
	}
	return html
}

// atNames is textformat.AtNames through the handler's cache. The key of a row depends on it, and it parses the text.
func (s *session) atNames(text string) []string {
	if !strings.ContainsAny(text, "@＠") {
		return nil
	}
	names, cached := s.handler.atNames.get(text)
	if !cached {
		names = textformat.AtNames(text)
		s.handler.atNames.put(text, names, rowOverhead+len(text))
	}
	return names
}

func (c *rowCache[Row, Value]) get(r Row) (value Value, cached bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	value, cached = c.values[r]
	return value, cached
}

// put adds a row. A full cache is emptied first, which costs only one more rendering of each row that is still in use.
func (c *rowCache[Row, Value]) put(r Row, value Value, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || c.bytes+bytes > rowCacheBytes {
		if c.expiry != nil {
			c.expiry.Stop()
		}
		c.values, c.bytes, c.expiry = map[Row]Value{}, 0, time.AfterFunc(rowCacheLifetime, c.clear)
	}
	c.values[r], c.bytes = value, c.bytes+bytes
}

func (c *rowCache[Row, Value]) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values = nil
}
