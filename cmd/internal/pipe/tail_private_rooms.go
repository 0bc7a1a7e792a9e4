package pipe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// DirectOptions configures TailDirect, which follows a user's private rooms and direct messages. Only Count is
// optional.
type DirectOptions struct {
	User    string                     // the account that the session is logged in to
	Count   int                        // stop after this many messages; 0: never
	Notices io.Writer                  // receives notices about connection outages
	Print   func(client.Message) error // called for each message; an error ends the run
}

// privateRoomsTail holds the state of px tail --direct. It follows all private rooms of a user, including those created
// while it runs. The state entries (facts) of the user's personal room list these rooms.
type privateRoomsTail struct {
	opts    DirectOptions
	session *client.Session
	since   time.Time                 // start of the run, minus the allowed clock skew
	st      state.State               // the personal room's state, which lists the user's private rooms
	joined  map[string]bool           // rooms that are joined, or are being joined; all values are true
	last    map[string]comms.Position // newest record received from each room

	facts  chan []comms.Fact // receives the state entries of the user's personal room
	denied chan string       // receives rooms that cannot be joined because the user has no access
	failed chan error        // receives the error that ends the run
}

// TailDirect passes the new messages in all private rooms of a user to opts.Print. It returns service.ErrInterrupted
// if ctx is cancelled.
func TailDirect(ctx context.Context, s *client.Session, opts DirectOptions) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	d := &privateRoomsTail{
		opts: opts, session: s, since: time.Now().Add(-comms.ClockSkew), joined: map[string]bool{}, last: map[string]comms.Position{},
		facts: make(chan []comms.Fact, 1), denied: make(chan string), failed: make(chan error, 1),
	}
	go d.loadPersonalRoom(ctx)
	return d.printMessages(ctx)
}

// loadPersonalRoom joins the user's personal room if necessary, and sends its state entries to d.facts.
func (d *privateRoomsTail) loadPersonalRoom(ctx context.Context) {
	facts, err := chat.PersonalFacts(ctx, d.session)
	if err != nil {
		d.fail(err)
		return
	}
	select {
	case d.facts <- facts:
	case <-ctx.Done():
	}
}

// fail ends the run with err, unless an error is already pending.
func (d *privateRoomsTail) fail(err error) {
	select {
	case d.failed <- err:
	default:
	}
}

// joinListedRoom joins the private room that a state entry of the user's personal room refers to, if the user is a
// member of that room or invited to it.
func (d *privateRoomsTail) joinListedRoom(ctx context.Context, fact comms.Fact, after *comms.Position) {
	room := fact.PrivateRoom()
	if room == "" || fact.Value == "" || d.joined[room] {
		return
	}
	d.joined[room] = true
	if last, known := d.last[room]; known {
		after = &last
	}
	go func() {
		var refused *client.RefusedError
		switch err := d.session.Join(ctx, room, after); {
		case errors.Is(err, client.ErrNoRoom):
			select {
			case d.denied <- room:
			case <-ctx.Done():
			}
		case err != nil && !errors.As(err, &refused): // Rejections, such as for a closed room, are not fatal.
			d.fail(err)
		}
	}()
}

// forgetRoom deletes the personal room's entries about a room that the user was removed from. Otherwise the next
// invitation would change no entry, and would go unnoticed.
func (d *privateRoomsTail) forgetRoom(ctx context.Context, room string) {
	delete(d.joined, room)
	if !d.session.Own() {
		return // Without authentication, denied access does not mean that the user was removed from the room.
	}
	for _, fact := range d.st.Personal.About(room) {
		go d.session.SetFact(ctx, comms.PersonalRoom(d.opts.User), comms.Fact{Key: fact.Key}) //nolint:errcheck // best effort, as in px client
	}
}

// printMessages prints messages until --count of them have arrived.
func (d *privateRoomsTail) printMessages(ctx context.Context) error {
	var outage textio.Outage
	var after *comms.Position // nil at first: existing rooms are followed from their newest message
	for printed := 0; ; {
		select {
		case <-ctx.Done():
			return service.ErrInterrupted
		case err := <-d.failed:
			return err
		case <-outage.Due:
			printOutage(d.opts.Notices, &outage)
		case room := <-d.denied:
			d.forgetRoom(ctx, room)
		case facts := <-d.facts:
			d.st = d.st.WithPersonal(facts)
			for _, fact := range facts {
				d.joinListedRoom(ctx, fact, after)
			}
			after = client.FromStart
		case e, ok := <-d.session.Events():
			if !ok {
				return client.ErrClosed
			}
			if err := fatalSessionError(e); err != nil {
				return err
			}
			recordOutage(d.opts.Notices, &outage, e)
			switch e := e.(type) {
			case client.Left:
				if comms.IsPersonal(e.Room) {
					return fmt.Errorf("stopped following the direct messages of %s: %w", d.opts.User, e.Err)
				}
				if delete(d.joined, e.Room); errors.Is(e.Err, client.ErrNoRoom) {
					d.forgetRoom(ctx, e.Room)
				}
			case client.Cut:
				if comms.IsPersonal(e.Room) { // Storage has lost records, which may include recent state changes, so reload the state.
					go d.loadPersonalRoom(ctx)
				}
			case client.Message:
				if !d.handleRecord(ctx, e) {
					continue
				}
				if err := d.opts.Print(e); err != nil {
					return err
				}
				if printed++; printed == d.opts.Count {
					return nil
				}
			}
		}
	}
}

// handleRecord updates the state with a record, and reports whether to print it. Records from before the command
// started are skipped, because a room that is joined again later may be replayed from its first record.
func (d *privateRoomsTail) handleRecord(ctx context.Context, m client.Message) bool {
	if comms.IsPersonal(m.Room) {
		if fact, is := m.Fields.Fact(); is {
			d.st = d.st.WithReceivedFact(fact)
			d.joinListedRoom(ctx, fact, client.FromStart)
		}
		return false
	}
	d.last[m.Room] = comms.Position{Seq: m.Seq, Epoch: m.Epoch}
	return m.Time >= d.since.UnixMilli() && !d.st.Personal.Silences(m.Record)
}
