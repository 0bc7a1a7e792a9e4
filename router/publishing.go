package router

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/router/page"
)

// maxPages is how many pages are made at the same time.
const maxPages = 8

// published are the web pages of rooms that their owners have published.
type published struct {
	router *Router
	turns  chan struct{} // has a value for each page that is being made
}

// errNoPage refuses a page: there is no such room, it is not for everybody, or nothing was said there then.
var errNoPage error = &client.RefusedError{Code: comms.CodeNoRoom, Message: "there is no such page"}

// serveStyle answers with the style sheet of all pages.
func serveStyle(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/css; charset=utf-8")
	w.Header().Set("Cache-Control", "max-age=600")
	w.Write(page.Style()) //nolint:errcheck // the browser went away
}

// ServeHTTP answers with the newest messages of a room, with those of a day, or with the way to a message.
func (p *published) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	text, at, err := p.make(req)
	var refused *client.RefusedError
	h := w.Header()
	h.Set("Cache-Control", "no-store") // so that what is deleted is gone at once
	switch {
	case errors.As(err, &refused) && !comms.Retryable(refused.Code):
		http.Error(w, errNoPage.Error(), http.StatusNotFound)
	case err != nil:
		h.Set("Retry-After", "1")
		http.Error(w, "the room's shard does not answer; try again", http.StatusServiceUnavailable)
	case at != "":
		h.Set("Location", at)
		w.WriteHeader(http.StatusFound)
	default:
		h.Set("Content-Type", "text/html; charset=utf-8")
		h.Set("Content-Security-Policy", page.Policy)
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("X-Content-Type-Options", "nosniff")
		http.NewResponseController(w).SetWriteDeadline(time.Now().Add(takeWithin)) //nolint:errcheck // then the write fails, too
		w.Write(text)                                                              //nolint:errcheck // the browser went away
	}
}

// make writes the page that a request is for, or returns the address of the one that has a message.
func (p *published) make(req *http.Request) (text []byte, at string, err error) {
	ctx, cancel := context.WithTimeout(req.Context(), pageWithin)
	defer cancel()
	select {
	case p.turns <- struct{}{}:
		defer func() { <-p.turns }()
	case <-ctx.Done():
		return nil, "", ctx.Err()
	}
	room, which := req.PathValue("room"), req.PathValue("which")
	a := archive{p.router.relay().session, room, guest()}
	facts, err := a.relay.Facts(ctx, a.who, room)
	if err != nil {
		return nil, "", err
	}
	i := slices.IndexFunc(facts.Facts, func(f comms.Fact) bool { return f.Key == comms.FactPage })
	if i < 0 || comms.IsPrivate(room) {
		return nil, "", errNoPage
	}
	found := page.Page{Room: room, Topic: p.router.topic(room), Found: facts.Facts[i].Value == comms.PageFound}
	pages := roomPages{a.page, p.router.dayIndexes.of(room)}
	if at, err = pages.fill(ctx, &found, which, req.URL.Query().Get("part")); err != nil || at != "" {
		return nil, at, err
	}
	var b bytes.Buffer
	err = found.Write(&b)
	return b.Bytes(), "", err
}

// topic returns a room's description, as far as it is known.
func (r *Router) topic(room string) string {
	d := r.directory.Load()
	if i, known := d.find(room); known {
		return d.rooms[i].Description
	}
	return ""
}
