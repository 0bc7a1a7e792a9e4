package relay

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/server/fanout"
)

// Format encodes a Feed. Values must be comparable: readers with equal formats share a feed.
type Format interface {
	// AppendRecord appends the event for a record.
	AppendRecord(to []byte, room string, r comms.Record) []byte
	// Removed returns the event that reports that retention has removed the records up to upTo.
	Removed(room string, upTo uint64) []byte
	// KeepAlive returns what an idle stream sends so that clients and proxies do not time out.
	KeepAlive() string
	// Terminator returns the bytes that end each event.
	Terminator() string
}

// Reader is an HTTP client that follows a room through a Feed. Its methods run on the relay goroutine and must not
// block.
type Reader interface {
	// Output returns the reader's writer, and the sequence of the last record that the reader has.
	Output() (out *fanout.Writer, after uint64)
	// IsRevoked reports whether the accounts known to the router deny the reader access.
	IsRevoked() bool
	// HangUp closes the reader's connection.
	HangUp()
}

// Feed is a room's stream for HTTP readers. Each record is encoded once for all readers. It implements fanout.Source.
// Add, Attach and Remove must be called on the relay goroutine.
type Feed struct {
	*Room
	format   Format
	ring     *fanout.Ring   // ring buffer of encoded records, indexed by sequence
	newest   comms.Position // position of the ring's newest record
	gate     *tokenGate     // delays records until read tokens are rechecked; nil for anonymous readers
	ahead    []Reader       // HTTP readers that already have newer records than this feed, and wait for it to catch up
	idleHead comms.Position // Room.head at the last call of releaseIdle
}

// FeedOf returns the room's feed for the given format and kind of reader, and creates it if necessary. tokens selects
// the feed for readers that have authenticated with a token.
func (a *Room) FeedOf(format Format, tokens bool) *Feed {
	for _, f := range a.feeds {
		if f.format == format && (f.gate != nil) == tokens {
			return f
		}
	}
	f := &Feed{Room: a, format: format, newest: a.head}
	if tokens {
		f.gate = &tokenGate{feed: f, readers: map[Reader]struct{}{}}
	}
	f.ring = a.relay.opts.Pool.NewRingOf(format.Terminator(), a.head.Seq, f)
	a.feeds = append(a.feeds, f)
	return f
}

// Add registers an HTTP reader, so that it is disconnected if its token is revoked. The reader receives no records
// until Attach is called.
func (f *Feed) Add(l Reader) { f.gate.add(l) }

// Remove unregisters an HTTP reader that was passed to Add.
func (f *Feed) Remove(l Reader) { f.gate.remove(l) }

// handleRecord publishes a record. On a feed for readers with tokens, the record first waits until the tokens are
// rechecked.
func (f *Feed) handleRecord(r comms.Record) {
	if f.gate != nil {
		f.gate.hold(r)
	} else {
		f.publish(r)
	}
}

// publish appends a record to the feed's ring buffer, from which it is written to the HTTP readers.
func (f *Feed) publish(r comms.Record) {
	var event []byte
	if f.ring.Subscribers() > 0 {
		event = f.encode(nil, r)
	}
	f.ring.Append(r.Seq, event)
	f.newest = comms.Position{Seq: r.Seq, Epoch: r.Epoch}
	early := f.ahead
	f.ahead = nil
	for _, l := range early {
		f.Attach(l)
	}
}

// Attach starts sending a reader the records after its position, or defers that until the feed has reached the
// position.
func (f *Feed) Attach(l Reader) {
	out, after := l.Output()
	if after > f.newest.Seq {
		f.ahead = append(f.ahead, l)
		return
	}
	out.Attach(f.ring, after, nil)
	out.Flush()
}

// encode appends a record in the feed's format.
func (f *Feed) encode(to []byte, r comms.Record) []byte {
	if r.Kind == "" { // unknown record kind from a newer version: send a keep-alive instead
		return append(to, f.format.KeepAlive()...)
	}
	return f.format.AppendRecord(to, f.room, r)
}

// releaseIdle releases memory if the room has been idle, and sends the readers a keep-alive.
func (f *Feed) releaseIdle() {
	if f.idleHead == f.head {
		f.ring.Invalidate()
	}
	f.idleHead = f.head
	f.ring.Notice([]byte(f.format.KeepAlive()))
	f.markDirty()
}

// Records implements fanout.Source.
func (f *Feed) Records(ctx context.Context, after, upTo uint64, maxBytes int) (events []byte, last uint64, err error) {
	removed := func(upTo uint64) []byte { return f.format.Removed(f.room, upTo) }
	return f.cache.encodeRange(ctx, after, upTo, maxBytes, f.encode, removed)
}

// Snapshot implements fanout.Source. It returns nothing, because a feed's only events other than records are
// keep-alives, which a slow reader can skip.
func (f *Feed) Snapshot() []byte { return nil }

// GiveUp implements fanout.Source. It disconnects the reader, which can resume from its last position.
func (f *Feed) GiveUp(o *fanout.Writer, err error) {
	room, why := redactRoom(f.room, err)
	f.relay.opts.Logger.Warn("disconnected a slow HTTP reader: cannot fetch its missed messages from the shard", "room", room, "err", why)
	o.Close(nil, 0)
}

// closeStreamsDeniedBy disconnects the HTTP readers that lose access through a changed room setting (fact), such as a
// ban. The shard cannot do this, because it does not know the individual readers.
func (a *Room) closeStreamsDeniedBy(fact comms.Fact) {
	user, isRole := roles.UserOf(fact.Key)
	switch {
	case fact.Key == comms.FactClosed, isRole && comms.IsPrivate(a.room):
		a.relay.opts.CloseStreams(a.room, "")
	case isRole && fact.Value == comms.RoleBanned && user != "":
		a.relay.opts.CloseStreams(a.room, user)
	}
}
