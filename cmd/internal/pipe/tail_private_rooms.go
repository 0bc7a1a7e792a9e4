package pipe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/query"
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
	return explainRevocation(s, d.printMessages(ctx))
}

// loadPersonalRoom joins the user's personal room if necessary, and sends its state entries to d.facts.
func (d *privateRoomsTail) loadPersonalRoom(ctx context.Context) {
	facts, err := query.PersonalFacts(ctx, d.session)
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

// joinListedRoom joins a private room that the user's personal room lists, unless it is already joined.
func (d *privateRoomsTail) joinListedRoom(ctx context.Context, room string, after *comms.Position) {
	if d.joined[room] {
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
	var away chat.AwayReporter
	effects := chat.Effects{Ctx: ctx, Results: make(chan func())}
	for printed := 0; ; {
		if d.st.Personal.Known {
			away.Update(math.MaxInt64, &effects, d.session.SetAway) // The command reads no input, so it is always idle.
		}
		select {
		case then := <-effects.Results:
			then()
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
			for _, room := range d.st.RoomsToJoin(facts) {
				d.joinListedRoom(ctx, room, after)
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
			if comms.IsPersonal(state.RoomOf(e)) {
				if err := d.applyPersonalRoomEvent(ctx, e); err != nil {
					return err
				}
				continue
			}
			if comms.IsPersonal(state.RoomOf(e)) {
				away.Observe(e)
			}
			switch e := e.(type) {
			case client.Left:
				if delete(d.joined, e.Room); errors.Is(e.Err, client.ErrNoRoom) {
					d.forgetRoom(ctx, e.Room)
				}
			case client.Message:
				if !d.handleRecord(e) {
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

// applyPersonalRoomEvent handles an event of the user's personal room. It returns an error if that room was left.
// Rooms that the user leaves on another client stay joined, so that their messages are still printed.
func (d *privateRoomsTail) applyPersonalRoomEvent(ctx context.Context, e client.Event) error {
	if left, is := e.(client.Left); is {
		return fmt.Errorf("stopped following the direct messages of %s: %w", d.opts.User, left.Err)
	}
	var follow state.Follow
	d.st, follow = d.st.ApplyPersonal(e)
	if follow.Reload {
		go d.loadPersonalRoom(ctx)
	}
	for _, room := range follow.Join {
		d.joinListedRoom(ctx, room, client.FromStart)
	}
	return nil
}

// handleRecord updates the state with a record, and reports whether to print it. Records from before the command
// started are skipped, because a room that is joined again later may be replayed from its first record.
func (d *privateRoomsTail) handleRecord(m client.Message) bool {
	d.last[m.Room] = comms.Position{Seq: m.Seq, Epoch: m.Epoch}
	return m.Time >= d.since.UnixMilli() && !d.st.Personal.Silences(m.Record)
}
