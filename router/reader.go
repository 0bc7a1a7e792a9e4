package router

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/rawconn"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/idle"
)

// reader is somebody who follows a room by HTTP. Nobody sees that in the room, and the connection has neither a
// goroutine nor a buffer while nothing is said. It implements holder and idle.Owner.
type reader struct {
	archive
	router *Router
	seat   client.Seat
	events bool            // it gets server-sent events, and not lines
	after  *comms.Position // of the last record that it has; nil: it has none
	first  []byte          // goes before all records
	head   uint64          // the room's newest sequence when the reader's access was checked
	feed   *feed           // nil until the reader is seated; only relay.run uses it

	nc      net.Conn
	out     *fanout.Outlet
	place   idle.Place // where the connection waits for its end
	canPark bool       // place can be used
}

// follow has the reader get the room from now on, until it hangs up or may not read any more. nc has had the
// head of the answer. The caller's goroutine is the first one that listens.
func (l *reader) follow(nc net.Conn) {
	r := l.router
	l.nc, l.seat = nc, client.Seat{Room: l.room, Data: l}
	beneath := nc
	if secure, is := nc.(*tls.Conn); is {
		beneath = secure.NetConn()
	}
	if descriptor := rawconn.Of(beneath); descriptor != nil {
		l.place, l.canPark = idle.NewPlace(l, descriptor), true
	}
	l.out = r.pool.NewOutlet(nc, func(error) { r.parkingLot.Wake(&l.place) })
	r.mu.Lock()
	r.readers[l] = struct{}{}
	r.mu.Unlock()
	l.relay.Join(&l.seat) //nolint:errcheck // fails if the router ends
	if r.ctx.Err() != nil {
		l.hangUp()
	}
	l.listen()
}

// listen waits until the connection ends, or parks it meanwhile. A reader that says something has not understood
// that the answer goes on, and is disconnected, too.
func (l *reader) listen() {
	r := l.router
	for {
		var until time.Time // for ever
		if l.canPark {
			until = time.Now().Add(parkAfter)
		}
		l.nc.SetReadDeadline(until) //nolint:errcheck // then the read fails, too
		if _, err := l.nc.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if r.parkingLot.Park(&l.place, time.Now().Add(forever)) {
			return // Wake may have been called already
		}
		l.canPark = false
	}
	l.hangUp()
	l.relay.Leave(&l.seat) //nolint:errcheck // it may have ended
	r.mu.Lock()
	delete(r.readers, l)
	r.mu.Unlock()
	r.toolGone(l.nc)
}

// Wake implements idle.Owner.
func (l *reader) Wake(bool) { go l.listen() }

// hangUp ends the connection. Then listen does the rest.
func (l *reader) hangUp() { l.out.Close(nil, goodbyeWithin) }

// seated implements holder.
func (l *reader) seated(a *audience, _ comms.UserJoinedRoom) {
	l.feed = a.feedOf(l.events, l.hasToken())
	l.feed.gate.add(l)
	if !l.hasToken() && a.head.Seq <= l.head {
		l.feed.admit(l)
		return
	}
	// The reader may have lost access since the request was checked. Later losses end the stream as they happen.
	r := l.router
	r.wg.Go(func() {
		if l.hasToken() {
			r.refreshTokens()
		}
		if _, err := l.newest(r.ctx, 1); err != nil || l.isRevoked() {
			l.hangUp()
			return
		}
		a.relay.do(func() { l.feed.admit(l) })
	})
}

// unseated implements holder.
func (l *reader) unseated(*audience, error) {
	l.hangUp()
	if l.feed != nil {
		l.feed.gate.remove(l)
	}
}

// hasToken reports whether the reader has authenticated with a webhook's token.
func (l *reader) hasToken() bool { return l.who.Key != "" }

// isRevoked reports whether the accounts known to the router shut the reader out: its token is revoked, its user is
// blocked or deleted, or guests are no longer admitted.
func (l *reader) isRevoked() bool {
	names := l.router.opts.Names
	if _, valid := names.Hook(l.who.Key); l.hasToken() && !valid {
		return true
	}
	return names.CheckLogin(l.who.User, l.who.Key) != nil
}

// said implements holder.
func (l *reader) said(client.Said) {}

// endReadersAfter disconnects the readers that lose access to the room through a fact. A reader has no seat of its own,
// so the room's owner cannot do that.
func (a *audience) endReadersAfter(fact comms.Fact) {
	user, isRole := strings.CutPrefix(fact.Key, comms.FactRole)
	switch {
	case fact.Key == comms.FactClosed, isRole && comms.IsPrivate(a.room):
		a.endReaders()
	case isRole && fact.Value == comms.RoleBanned:
		a.relay.router.endReaders(func(l *reader) bool { return l.room == a.room && l.who.User == user })
	}
}

// endReaders disconnects those of the room.
func (a *audience) endReaders() {
	a.relay.router.endReaders(func(l *reader) bool { return l.room == a.room })
}

// endReaders disconnects those for which a function returns true. When they come back, their right is checked again.
func (r *Router) endReaders(which func(*reader) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for l := range r.readers {
		if which(l) {
			l.hangUp()
		}
	}
}
