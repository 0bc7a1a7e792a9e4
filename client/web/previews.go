package web

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strconv"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/web/thumbnail"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

const (
	// previewAbove is the size of the largest picture that a conversation shows as it is.
	previewAbove = 256 << 10
	// maxPreviewSource is the size of the largest picture that has a preview, which is made in memory.
	maxPreviewSource = 32 << 20
	// previewCacheBytes limits the thumbnails in memory.
	previewCacheBytes = 16 << 20
	// previewLifetime limits how long the thumbnail of a deleted file stays in memory. It is never served.
	previewLifetime = 10 * time.Minute
	// previewTimeout limits the download of an original, during which no other thumbnail is made.
	previewTimeout = 20 * time.Second
)

// previewKey includes the message, so that a message which claims the hash of another file gets nothing from the cache.
type previewKey struct {
	room   string
	seq    uint64
	sha256 string
}

// previewCache makes thumbnails one at a time, and keeps the recent ones.
type previewCache struct {
	making chan struct{} // holds a value while a thumbnail is being made

	mu         contain.Mutex
	thumbnails map[previewKey][]byte // nil for a file that has none
	bytes      int
}

func newPreviewCache() *previewCache {
	return &previewCache{making: make(chan struct{}, 1), thumbnails: map[previewKey][]byte{}}
}

// get returns a file's thumbnail, or nil if none can be made. It calls download unless the result is cached.
func (c *previewCache) get(ctx context.Context, key previewKey, download func() ([]byte, error)) ([]byte, error) {
	if small, cached := c.lookUp(key); cached {
		return small, nil
	}
	select {
	case c.making <- struct{}{}:
		defer func() { <-c.making }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if small, cached := c.lookUp(key); cached {
		return small, nil
	}
	content, err := download()
	if err != nil {
		return nil, err
	}
	small, err := thumbnail.Make(content)
	if err != nil {
		small = nil
	}
	c.put(key, small)
	return small, nil
}

func (c *previewCache) lookUp(key previewKey) (small []byte, cached bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	small, cached = c.thumbnails[key]
	return small, cached
}

// put adds a thumbnail for previewLifetime. A full cache first drops arbitrary others.
func (c *previewCache) put(key previewKey, small []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for other := range c.thumbnails {
		if c.bytes+cap(small) > previewCacheBytes {
			c.remove(other)
		}
	}
	c.thumbnails[key] = small
	c.bytes += cap(small)
	time.AfterFunc(previewLifetime, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.remove(key)
	})
}

// remove requires c.mu.
func (c *previewCache) remove(key previewKey) {
	c.bytes -= cap(c.thumbnails[key])
	delete(c.thumbnails, key)
}

// servePreview sends the thumbnail of a message's file. It always begins to download the file, so that the cluster
// decides whether the user may have it.
func (h *Handler) servePreview(w http.ResponseWriter, r *http.Request, cluster *client.Session, room string, seq uint64) {
	firstByte, checked := comms.GetFile{Room: room, Seq: seq, Length: 1}, time.Now()
	file, err := cluster.DownloadPart(r.Context(), firstByte, io.Discard)
	if err != nil {
		h.failTransfer(w, err)
		return
	}
	extendDeadlines(w, 3*comms.WriteTimeout) // for the thumbnails that are made first
	small, err := h.previews.get(r.Context(), previewKey{room, seq, file.SHA256}, func() ([]byte, error) {
		if file.Size > maxPreviewSource {
			return nil, nil
		}
		ctx, cancel := context.WithTimeout(r.Context(), previewTimeout)
		defer cancel()
		content := bytes.NewBuffer(make([]byte, 0, file.Size))
		_, err := cluster.Download(ctx, room, seq, content, nil)
		return content.Bytes(), err
	})
	if err == nil && time.Since(checked) > time.Second { // The user may have lost the room while the request waited.
		_, err = cluster.DownloadPart(r.Context(), firstByte, io.Discard)
	}
	switch {
	case err != nil:
		h.failTransfer(w, err)
	case small == nil:
		http.Error(w, "this file has no preview", http.StatusUnsupportedMediaType)
	default:
		w.Header().Set("Content-Type", "image/jpeg")
		w.Header().Set("ETag", strconv.Quote(file.SHA256))
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(small))
	}
}
