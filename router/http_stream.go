package router

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/rawconn"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/idle"
	"positivity-exchange/router/internal/relay"
)

// streamReader is an HTTP client that reads or follows a room. It is not listed as present, and its connection needs
// neither a goroutine nor a buffer while the room is idle. It implements subscriber and idle.Owner.
type streamReader struct {
	historyReader
	router   *Router
	seat     client.Seat
	sse      bool            // send server-sent events instead of lines
	after    *comms.Position // position of the last record that the client has; nil if none
	preamble []byte          // sent before the first record
	head     uint64          // the room's newest sequence when the reader's access was checked
	feed     *relay.Feed     // nil until the reader has joined; used only by Relay.Run

	nc        net.Conn
	out       *fanout.Writer
	idleEntry idle.Entry // watches the parked connection for its end
	canPark   bool       // idleEntry is usable
}

// follow streams the room to nc until the client disconnects or loses access. The response header must already be
// written. follow returns once the connection is parked or closed.
func (l *streamReader) follow(nc net.Conn) {
	r := l.router
	l.nc, l.seat = nc, client.Seat{Room: l.room, Data: l}
	beneath := nc
	if secure, is := nc.(*tls.Conn); is {
		beneath = secure.NetConn()
	}
	if descriptor := rawconn.Of(beneath); descriptor != nil {
		l.idleEntry, l.canPark = idle.NewEntry(l, descriptor), true
	}
	l.out = r.pool.NewWriter(nc, func(error) { r.idleWatcher.Wake(&l.idleEntry) })
	r.mu.Lock()
	r.readers[l] = struct{}{}
	r.mu.Unlock()
	l.relay.Join(&l.seat) //nolint:errcheck // fails if the router ends
	if r.ctx.Err() != nil {
		l.HangUp()
	}
	l.waitForClose()
}

// waitForClose blocks until the connection is closed or parked, and cleans up after a close. A client that sends more
// data has not understood that the response is endless, and is disconnected.
func (l *streamReader) waitForClose() {
	r := l.router
	for {
		var until time.Time // no deadline
		if l.canPark {
			until = time.Now().Add(parkAfter)
		}
		l.nc.SetReadDeadline(until) //nolint:errcheck // then the read fails, too
		if _, err := l.nc.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if r.idleWatcher.Park(&l.idleEntry, time.Now().Add(forever)) {
			return // Wake may have been called already
		}
		l.canPark = false
	}
	l.HangUp()
	l.relay.Leave(&l.seat) //nolint:errcheck // it may have ended
	r.mu.Lock()
	delete(r.readers, l)
	r.mu.Unlock()
	r.releaseHTTPConn(l.nc)
}

// Wake implements idle.Owner.
func (l *streamReader) Wake(bool) { go l.waitForClose() }

// HangUp closes the connection. waitForClose then cleans up.
func (l *streamReader) HangUp() { l.out.Close(nil, goodbyeTimeout) }

// Joined implements relay.Subscriber.
func (l *streamReader) Joined(a *relay.Room, _ comms.UserJoinedRoom) {
	l.feed = a.FeedOf(streamFormat{l.sse}, l.hasToken())
	l.feed.Add(l)
	if !l.hasToken() && a.Head() <= l.head {
		l.feed.Attach(l)
		return
	}
	// The reader may have lost access since the request was checked. Later losses end the stream as they happen.
	r := l.router
	r.wg.Go(func() {
		if l.hasToken() {
			r.relay().RefreshTokens()
		}
		if _, err := l.newest(r.ctx, 1); err != nil || l.IsRevoked() {
			l.HangUp()
			return
		}
		r.relay().Do(func() { l.feed.Attach(l) })
	})
}

// Left implements relay.Subscriber.
func (l *streamReader) Left(*relay.Room, error) {
	l.HangUp()
	if l.feed != nil {
		l.feed.Remove(l)
	}
}

// Output implements relay.Reader.
func (l *streamReader) Output() (*fanout.Writer, uint64) { return l.out, l.after.Seq }

// hasToken reports whether the reader has authenticated with a webhook's token.
func (l *streamReader) hasToken() bool { return l.user.Key != "" }

// IsRevoked reports whether the accounts known to the router shut the reader out: its token is revoked, its user is
// blocked or deleted, or guests are no longer admitted.
func (l *streamReader) IsRevoked() bool {
	names := l.router.opts.Names
	if _, valid := names.Webhook(l.user.Key); l.hasToken() && !valid {
		return true
	}
	return names.CheckLogin(l.user.User, l.user.Key) != nil
}

// Posted implements relay.Subscriber.
func (l *streamReader) Posted(client.Said) {}

// closeStreams disconnects the HTTP readers for which match returns true. Their access is checked again when they
// reconnect.
func (r *Router) closeStreams(match func(*streamReader) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for l := range r.readers {
		if match(l) {
			l.HangUp()
		}
	}
}
