package httpapi

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/router/internal/page"
)

// maxPages limits how many pages are rendered concurrently.
const maxPages = 8

// pageHandler serves the web pages of published rooms.
type pageHandler struct {
	server *Server
	slots  chan struct{} // semaphore for pages being rendered
}

// errNoPage means that the room does not exist, is not published, or has no messages at the requested date or
// sequence.
var errNoPage error = &client.RefusedError{Code: comms.CodeNoRoom, Message: "page not found"}

// serveStyle serves the style sheet that all pages share.
func serveStyle(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/css; charset=utf-8")
	w.Header().Set("Cache-Control", "max-age=600")
	w.Write(page.Style()) //nolint:errcheck // fails only if the browser has disconnected
}

// ServeHTTP serves a room's newest messages, the messages of one day, or a redirect to a single message.
func (p *pageHandler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	text, redirect, err := p.render(req)
	var refused *client.RefusedError
	h := w.Header()
	h.Set("Cache-Control", "no-store") // deleted messages must disappear at once
	switch {
	case errors.As(err, &refused) && !comms.Retryable(refused.Code):
		http.Error(w, errNoPage.Error(), http.StatusNotFound)
	case err != nil:
		h.Set("Retry-After", "1")
		http.Error(w, "the room's shard is not responding; try again", http.StatusServiceUnavailable)
	case redirect != "":
		h.Set("Location", redirect)
		w.WriteHeader(http.StatusFound)
	default:
		h.Set("Content-Type", "text/html; charset=utf-8")
		h.Set("Content-Security-Policy", page.Policy)
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("X-Content-Type-Options", "nosniff")
		http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
		w.Write(text) //nolint:errcheck // fails only if the browser has disconnected
	}
}

// render returns the requested page, or the URL to redirect to.
func (p *pageHandler) render(req *http.Request) (text []byte, redirect string, err error) {
	if p.server.isPrivate(req.Context()) {
		return nil, "", errNoPage
	}
	ctx, cancel := context.WithTimeout(req.Context(), historyTimeout)
	defer cancel()
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
		return nil, "", ctx.Err()
	}
	room, which := req.PathValue("room"), req.PathValue("which")
	a := historyReader{p.server.opts.Relay().Session(), room, newGuest()}
	facts, err := a.relay.Facts(ctx, a.user, room)
	if err != nil {
		return nil, "", err
	}
	i := slices.IndexFunc(facts.Facts, func(f comms.Fact) bool { return f.Key == comms.FactPage })
	if i < 0 || comms.IsPrivate(room) {
		return nil, "", errNoPage
	}
	found := page.Page{Room: room, Topic: p.server.opts.Topic(room), Found: facts.Facts[i].Value == comms.PageFound}
	if i := slices.IndexFunc(facts.Facts, func(f comms.Fact) bool { return f.Key == comms.FactTitle }); i >= 0 {
		found.RoomTitle = facts.Facts[i].Value
	}
	pages := roomPages{a.page, p.server.dayIndexes.indexFor(room)}
	if redirect, err = pages.fillPage(ctx, &found, which, req.URL.Query().Get("part")); err != nil || redirect != "" {
		return nil, redirect, err
	}
	var b bytes.Buffer
	err = found.Write(&b)
	return b.Bytes(), "", err
}
