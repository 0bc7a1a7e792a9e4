package web

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"positivity-exchange/resources/ctxtime"
)

const (
	// maxHelloBytes is lower than maxActionBytes, because a connection counts toward the session limits only afterwards.
	maxHelloBytes  = 128 << 10
	maxActionBytes = 1 << 20
	// maxQueryBytes limits the text of every action except "send". Queries are matched again for each frame.
	maxQueryBytes = 1 << 10

	// A connection may send actionBurst actions at once, and then one every actionInterval. Faster ones are read late.
	// Each actionBytes of an action count as another one.
	actionBurst    = 500
	actionInterval = 10 * time.Millisecond
	actionBytes    = 10 << 10
)

// Counters are the totals of a Handler, for metrics.
type Counters struct {
	ForeignOrigins atomic.Uint64 // requests rejected for their Origin
	InvalidFrames  atomic.Uint64 // malformed or oversized actions
	Panics         atomic.Uint64
	SentBytes      atomic.Uint64
}

// allowsOrigin reports whether a request may be served. Browsers add the cookie to requests from other sites too, so a
// WebSocket or POST must come from the page itself. Other requests change nothing, and other sites cannot read their responses.
func (h *Handler) allowsOrigin(r *http.Request) bool {
	if (r.Method == http.MethodGet || r.Method == http.MethodHead) && r.Header.Get("Upgrade") == "" {
		return true
	}
	if _, route := h.routes.Handler(r); route == unsubscribeRoute {
		return true
	}
	origin, scheme := r.Header.Get("Origin"), "http://"
	if h.opts.Secure {
		scheme = "https://"
	}
	// A proxy may have rewritten the Host header, so the public URL counts too.
	return strings.EqualFold(origin, scheme+r.Host) || origin != "" && strings.EqualFold(origin, h.opts.URL)
}

func (h *Handler) rejectOrigin(w http.ResponseWriter) {
	if h.opts.Counters.ForeignOrigins.Add(1) == 1 {
		h.opts.Logger.Warn("rejected a request whose Origin header names another site: if users cannot connect, set --url (--web-url for px up) to the URL that users open in their browsers")
	}
	http.Error(w, "The request came from another site, so px rejected it. Open the px web client directly and try again.", http.StatusForbidden)
}

// actionReader reads the actions of one connection, and limits their size and rate.
type actionReader struct {
	handler *Handler
	conn    *websocket.Conn
	due     time.Time   // when the rate limit allows the next action
	expiry  *time.Timer // closes conn if a read takes too long; cheaper than a context for each read
}

// read returns the next action. After an error, the caller must close the connection.
func (r *actionReader) read(maxBytes int64, timeout time.Duration) (a action, err error) {
	if r.expiry == nil {
		r.expiry = closeAfter(r.conn, timeout)
	}
	r.expiry.Reset(timeout)
	defer r.expiry.Stop()
	if earliest := time.Now().Add(-actionBurst * actionInterval); r.due.Before(earliest) {
		r.due = earliest
	}
	if r.due = r.due.Add(actionInterval); time.Until(r.due) > 0 {
		if err := ctxtime.Sleep(r.handler.ctx, time.Until(r.due)); err != nil {
			return a, err
		}
	}
	r.conn.SetReadLimit(maxBytes)
	_, data, err := r.conn.Read(context.Background())
	if err != nil && !errors.Is(err, websocket.ErrMessageTooBig) {
		return a, err
	}
	if err == nil {
		err = json.Unmarshal(data, &a)
	}
	if err != nil {
		r.handler.opts.Counters.InvalidFrames.Add(1)
	}
	r.due = r.due.Add(time.Duration(len(data)/actionBytes) * actionInterval)
	if a.Do != "send" && len(a.Text) > maxQueryBytes {
		a.Text = strings.ToValidUTF8(a.Text[:maxQueryBytes], "")
	}
	return a, err
}

// closeAfter starts a timer that closes conn, which ends its reads and writes.
func closeAfter(conn *websocket.Conn, timeout time.Duration) *time.Timer {
	return time.AfterFunc(timeout, func() { conn.CloseNow() })
}

// endAfterPanic ends the session from any of its goroutines.
func (s *session) endAfterPanic() {
	s.handler.opts.Counters.Panics.Add(1)
	if conn := s.conn.Swap(nil); conn != nil {
		s.handler.writeFrame(conn, &frame{Crashed: true}) //nolint:errcheck // The next session reports it then.
		conn.CloseNow()
	}
	s.stop()
}
