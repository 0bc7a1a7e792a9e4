package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
)

// writeTimeout is how long an HTTP client has to accept one chunk of a response.
const writeTimeout = time.Minute

// errTokenRequired is the same for every room, so it does not reveal which ones exist.
var errTokenRequired = errors.New("reading requires a token for this room: create one with px webhook create --read, " +
	"and send it in the header Authorization: Bearer TOKEN")

// readRoom serves a room's records in the format of px tail --json. The response ends after the newest record, unless
// the client follows the room.
func (s *Server) readRoom(w http.ResponseWriter, req *http.Request) {
	room, query := req.PathValue("room"), req.URL.Query()
	since, err := comms.ParsePosition(cmp.Or(req.Header.Get("Last-Event-ID"), query.Get("since")))
	if err != nil {
		http.Error(w, "since: "+err.Error(), http.StatusBadRequest)
		return
	}
	who, err := s.authenticateReader(req, room)
	l := &streamReader{server: s, historyReader: historyReader{s.opts.Relay().Session(), room, who}, sse: strings.Contains(req.Header.Get("Accept"), "text/event-stream")}
	follows := l.sse || query.Has("follow")
	if err == nil {
		err = l.setStartPosition(req.Context(), since, follows)
	}
	if err != nil {
		writeReadError(w, err, l.sse)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/x-ndjson")
	if l.sse {
		h.Set("Content-Type", "text/event-stream")
	}
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("X-Robots-Tag", "noindex") // only published pages may be indexed, if the room's owners allow it
	switch {
	case req.Method == http.MethodHead:
	case follows:
		if l.sse && l.preamble == nil {
			l.preamble = startEvent(room, *l.after)
		}
		nc := hijackStream(w, l.preamble)
		l.preamble = nil
		l.streamTo(nc)
	default:
		s.limitPerAddress(func(w http.ResponseWriter, req *http.Request) { l.copyTo(req.Context(), w) })(w, req)
	}
}

// hijackStream starts a streaming response and hijacks its connection, for which http.Server would otherwise keep
// buffers. first is the start of the body. It is sent with the headers, so that a client that sees the stream open also
// has its position in the room.
func hijackStream(w http.ResponseWriter, first []byte) net.Conn {
	h := w.Header()
	h.Set("Connection", "close")
	h.Set("X-Accel-Buffering", "no") // nginx would otherwise buffer the stream
	nc, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err) // the server supports only HTTP/1, which can always be hijacked
	}
	var head bytes.Buffer
	head.WriteString("HTTP/1.1 200 OK\r\n")
	h.Write(&head) //nolint:errcheck // never fails
	head.WriteString("\r\n")
	head.Write(first)
	nc.Write(head.Bytes()) //nolint:errcheck // the next write reports a broken connection
	return nc
}

// expiredError rejects the token of an account whose sign-in has expired.
type expiredError struct{ error }

// writeReadError responds to a failed read request. A room that the client may not read looks the same as one that
// does not exist.
func writeReadError(w http.ResponseWriter, err error, sse bool) {
	var refused *client.RefusedError
	switch {
	case errors.Is(err, errTokenRequired):
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, err.Error(), http.StatusUnauthorized)
	case errors.As(err, new(expiredError)):
		http.Error(w, err.Error(), http.StatusForbidden)
	case errors.As(err, &refused) && refused.Code == comms.CodeBadRange:
		http.Error(w, refused.Message, http.StatusBadRequest)
	case errors.As(err, &refused) && !comms.Retryable(refused.Code):
		http.Error(w, "no public room has this name; to read a private room, create a token with px webhook create --read, and send it in the header Authorization: Bearer TOKEN", http.StatusNotFound)
	case sse:
		panic(http.ErrAbortHandler) // browsers reconnect after an abort, but never after a status other than 200
	default:
		w.Header().Set("Retry-After", "1")
		http.Error(w, "the room's shard is not responding; try again", http.StatusServiceUnavailable)
	}
}

// authenticateReader returns the user as whom a request reads a room: the owner of a read token for that room, or
// else a guest.
func (s *Server) authenticateReader(req *http.Request, room string) (comms.Person, error) {
	if secret, has := strings.CutPrefix(req.Header.Get("Authorization"), "Bearer "); has {
		key := comms.HookKey(secret)
		hook, known := s.opts.Names.Webhook(key)
		if !known { // the token may be new
			s.opts.RefreshAccounts(req.Context())
			hook, known = s.opts.Names.Webhook(key)
		}
		switch {
		case known && hook.Reads && hook.Room == room:
			return comms.Person{User: hook.User, Key: key}, nil
		case !known && !s.opts.Names.Loaded():
			return comms.Person{}, errors.New("webhooks are not loaded yet; try again shortly")
		}
		if err := s.opts.Names.CheckWebhookExpiry(key); err != nil {
			return comms.Person{}, expiredError{err}
		}
	}
	if !s.opts.AnonymousRead() || isForwarded(req) || s.isPrivate(req.Context()) {
		return comms.Person{}, errTokenRequired
	}
	return newGuest(), nil
}

// setStartPosition checks the HTTP reader's access and sets its start position. since is the position of the last
// record that the reader has. If since is nil and the reader follows the room, it starts after the newest record.
func (l *streamReader) setStartPosition(ctx context.Context, since *comms.Position, follows bool) error {
	newest, err := l.newest(ctx, 1)
	if err != nil {
		return err
	}
	switch l.head, l.after = newest.Head, since; {
	case since == nil && follows:
		l.after = &comms.Position{Seq: newest.Head}
		if len(newest.Records) > 0 {
			l.after.Epoch = newest.Records[0].Epoch
		}
	case since == nil:
	case since.Seq > newest.Head && since.Epoch == 0:
		err = &client.RefusedError{Code: comms.CodeBadRange, Message: fmt.Sprintf("since: the value is too high; the newest message in #%s is %d", l.room, newest.Head)}
	case since.Seq+1 < newest.First:
		l.after = &comms.Position{Seq: newest.First - 1}
		if since.Seq > 0 {
			l.preamble = appendObject(nil, removedObject(l.room, l.after.Seq), l.sse)
		}
	case since.Seq > 0 && since.Seq >= newest.First && since.Epoch != 0:
		err = l.rewindIfLost(ctx, *since, newest.First)
	}
	return err
}

// rewindIfLost checks whether storage has lost the last record that the HTTP reader received. If so, it moves the
// reader back to the newest record that both still have, and sets the stream's preamble to a gapObject that reports the
// loss. first is the sequence of the room's oldest record, or 0.
func (l *streamReader) rewindIfLost(ctx context.Context, since comms.Position, first uint64) error {
	last, err := l.record(ctx, since.Seq)
	if err != nil || last.Epoch == since.Epoch {
		return err
	}
	shared, err := clocks.LastShared(since, first, time.Now(), func(seq uint64) (uint64, error) {
		record, err := l.record(ctx, seq)
		return record.Epoch, err
	})
	if err == nil {
		last, err = l.record(ctx, shared)
	}
	l.after = &comms.Position{Seq: last.Seq, Epoch: last.Epoch}
	l.preamble = appendObject(nil, gapObject(l.room, *l.after, fmt.Sprintf("the store has lost the messages after #%d, up to #%d", last.Seq, since.Seq)), l.sse)
	return err
}

// copyTo writes the room's records up to l.head.
func (l *streamReader) copyTo(ctx context.Context, w http.ResponseWriter) {
	next, lines := uint64(1), l.preamble
	if l.after != nil {
		next = l.after.Seq + 1
	}
	for next <= l.head {
		page, err := l.page(ctx, comms.History{From: next, Limit: comms.MaxPage})
		if err != nil || len(page.Records) == 0 {
			panic(http.ErrAbortHandler) // abort, so that the client notices that the response is incomplete
		}
		for _, rec := range page.Records {
			if rec.Seq <= l.head && rec.Kind != "" {
				lines = appendObject(lines, rec.Object(l.room), false)
			}
			next = rec.Seq + 1
		}
		http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
		if _, err := w.Write(lines); err != nil {
			return
		}
		lines = lines[:0]
	}
	w.Write(lines) //nolint:errcheck // fails only if the reader has disconnected
}
