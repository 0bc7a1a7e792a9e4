package httpapi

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
	"positivity-exchange/resources/contain"
	"positivity-exchange/router/internal/relay"
)

const (
	parkAfter    = time.Second    // idle time before a stream's connection gives up its goroutine
	forever      = 24 * time.Hour // how long the idle watcher keeps a connection before waking it
	closeTimeout = time.Second    // how long a disconnected reader has to read its last events
)

// streamReader is an HTTP client that reads or follows a room. It is not listed as present, and its connection needs
// neither a goroutine nor a buffer while the room is idle. It implements relay.Subscriber, relay.Reader and
// idle.Owner.
type streamReader struct {
	historyReader
	server   *Server
	seat     client.Seat
	sse      bool            // send server-sent events instead of lines
	after    *comms.Position // position of the last record that the client has; nil if none
	preamble []byte          // sent before the first record
	head     uint64          // the room's newest sequence when the reader's access was checked
	feed     *relay.Feed     // nil until the reader has joined; used only by Relay.Run

	nc        net.Conn
	out       *fanout.Writer
	idleEntry idle.Entry // watches the parked connection for its end
	canPark   bool       // the OS can signal a close, so the idle connection needs no goroutine
}

// streamTo streams the room to nc until the client disconnects or loses access. The response header must already be
// written. streamTo returns once the connection is closed or handed to the idle watcher.
func (l *streamReader) streamTo(nc net.Conn) {
	defer contain.Crash() // All connections share the pool, the idle watcher and the relay.
	s := l.server
	l.nc, l.seat = nc, client.Seat{Room: l.room, Data: l}
	beneath := nc
	if secure, is := nc.(*tls.Conn); is {
		beneath = secure.NetConn()
	}
	if descriptor := rawconn.Of(beneath); descriptor != nil {
		l.idleEntry, l.canPark = idle.NewEntry(l, descriptor), true
	}
	l.out = s.opts.Pool.NewWriter(nc, func(error) { s.opts.IdleWatcher.Wake(&l.idleEntry) })
	s.readersMu.Lock()
	s.readers[l] = struct{}{}
	s.readersMu.Unlock()
	l.relay.Join(&l.seat) //nolint:errcheck // fails only if the router is stopping
	if s.ctx.Err() != nil || l.lacksRequiredToken() {
		l.HangUp()
	}
	l.waitForClose()
}

// waitForClose blocks until the connection is closed or handed to the idle watcher, and cleans up after a close. A
// client that sends more data has not understood that the response is endless, and is disconnected.
func (l *streamReader) waitForClose() {
	s := l.server
	for {
		var until time.Time // the zero time means no deadline
		if l.canPark {
			until = time.Now().Add(parkAfter)
		}
		l.nc.SetReadDeadline(until)
		if _, err := l.nc.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if s.opts.IdleWatcher.Park(&l.idleEntry, time.Now().Add(forever)) {
			return // the idle watcher now has the connection, and may already have called Wake
		}
		l.canPark = false
	}
	l.HangUp()
	l.relay.Leave(&l.seat) //nolint:errcheck // the reader may already have left the room
	s.readersMu.Lock()
	delete(s.readers, l)
	s.readersMu.Unlock()
	s.releaseHTTPConn(l.nc)
}

// Wake implements idle.Owner.
func (l *streamReader) Wake(bool) { go l.waitForClose() }

// HangUp closes the connection. waitForClose then cleans up.
func (l *streamReader) HangUp() { l.out.Close(nil, closeTimeout) }

// Joined implements relay.Subscriber.
func (l *streamReader) Joined(a *relay.Room, _ comms.UserJoinedRoom) {
	l.feed = a.FeedOf(streamFormat{l.sse}, l.hasToken())
	l.feed.Add(l)
	if !l.hasToken() && a.Head() <= l.head {
		l.feed.Attach(l)
		return
	}
	// Check the reader's access again, because it may have been revoked since the request arrived. A later revocation
	// closes the stream immediately.
	s := l.server
	s.opts.Running.Go(func() {
		if l.hasToken() {
			s.opts.Relay().RefreshTokens()
		}
		if _, err := l.newest(s.ctx, 1); err != nil || l.IsRevoked() {
			l.HangUp()
			return
		}
		s.opts.Relay().Do(func() { l.feed.Attach(l) })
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
	names := l.server.opts.Names
	if _, valid := names.Webhook(l.user.Key); l.hasToken() && !valid {
		return true
	}
	return l.lacksRequiredToken() || names.CheckLogin(l.user.User, l.user.Key) != nil
}

// lacksRequiredToken reports whether anonymous reading has been turned off since the reader's request.
func (l *streamReader) lacksRequiredToken() bool {
	return !l.hasToken() && !l.server.opts.AnonymousRead()
}

// Posted implements relay.Subscriber.
func (l *streamReader) Posted(client.Said) {}

// CloseStreams disconnects all HTTP clients that follow a room.
func (s *Server) CloseStreams() { s.closeStreams(func(*streamReader) bool { return true }) }

// CloseRoomStreams closes a user's HTTP streams of a room, or all HTTP streams of the room if user is empty. A
// user's streams include those of the read tokens that the user created as an operator.
func (s *Server) CloseRoomStreams(room, user string) {
	s.closeStreams(func(l *streamReader) bool {
		if l.room != room {
			return false
		}
		return user == "" || l.user.User == user || s.opts.Names.TokenCreator(l.user.Key) == user
	})
}

// CloseRevokedStreams disconnects the streaming HTTP clients to which the current accounts deny access.
func (s *Server) CloseRevokedStreams() { s.closeStreams((*streamReader).IsRevoked) }

// closeStreams disconnects the HTTP readers for which match returns true. Their access is checked again when they
// reconnect.
func (s *Server) closeStreams(match func(*streamReader) bool) {
	s.readersMu.Lock()
	defer s.readersMu.Unlock()
	for l := range s.readers {
		if match(l) {
			l.HangUp()
		}
	}
}
