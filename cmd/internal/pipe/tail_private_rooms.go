package pipe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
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
// while it runs. It leaves a room with the user, because senders invite only a recipient who is not present.
type privateRoomsTail struct {
	opts     DirectOptions
	session  *client.Session
	effects  chat.Effects
	follower follow.Follower
	since    time.Time   // start of the run, minus the allowed clock skew
	st       state.State // holds only the account settings
	joined   joinedRooms
	last     map[string]comms.Position // newest record received from each room
	err      error                     // ends the run
}

// TailDirect passes the new messages in all private rooms of a user to opts.Print. It returns service.ErrInterrupted
// if ctx is cancelled.
func TailDirect(ctx context.Context, s *client.Session, opts DirectOptions) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	d := &privateRoomsTail{
		opts: opts, session: s, effects: chat.Effects{Ctx: ctx, Results: make(chan func())},
		since: time.Now().Add(s.ClockOffset() - comms.ClockSkew), last: map[string]comms.Position{}, joined: joinedRooms{},
	}
	d.load(nil) // Existing rooms are followed from their newest message.
	return explainRevocation(s, d.printMessages(ctx))
}

// load reads the account settings, and joins the rooms that they list.
func (d *privateRoomsTail) load(after *comms.Position) {
	d.effects.Start(func(ctx context.Context) func() {
		facts, err := query.PersonalFacts(ctx, d.session)
		return func() {
			d.st, d.err = d.st.WithPersonal(facts), err
			for _, room := range d.follower.Missing(d.st.Personal.Facts(), d.joined) {
				d.join(room, after)
			}
		}
	})
}

func (d *privateRoomsTail) join(room string, after *comms.Position) {
	d.joined[room] = true
	if last, known := d.last[room]; known {
		after = &last
	}
	d.effects.Start(func(ctx context.Context) func() {
		err := d.session.Join(ctx, room, after)
		return func() {
			if err != nil {
				d.drop(room, err)
			}
			if !refusal.Is(err) && !errors.Is(err, client.ErrLeft) { // Rejections, such as for a closed room, are not fatal.
				d.err = err
			}
		}
	})
}

// drop handles a room that has rejected the user.
func (d *privateRoomsTail) drop(room string, err error) {
	delete(d.joined, room)
	if follow.IsLost(room, err, d.session.Own()) {
		chat.ShareLeft(d.st.Personal, room, &d.effects, d.session)
	} else if refusal.Code(err) == comms.CodeTooMany {
		fmt.Fprintf(d.opts.Notices, "px: cannot follow #%s: %s\n", comms.RoomTitle(room, d.opts.User), err)
	}
}

// printMessages prints messages until --count of them have arrived.
func (d *privateRoomsTail) printMessages(ctx context.Context) error {
	var outage textio.Outage
	for printed := 0; d.err == nil; {
		if d.st.Personal.Known {
			chat.ReportIdle(&d.follower, follow.IdleAfter, &d.effects, d.session) // The command reads no input.
		}
		select {
		case then := <-d.effects.Results:
			then()
		case <-ctx.Done():
			return service.ErrInterrupted
		case <-outage.Due:
			printOutage(d.opts.Notices, &outage)
		case e, ok := <-d.session.Events():
			if !ok {
				return client.ErrClosed
			}
			if err := fatalSessionError(e); err != nil {
				return err
			}
			recordOutage(d.opts.Notices, &outage, e)
			if m, isMessage := e.(client.Message); !d.apply(e) && isMessage && d.handleRecord(m) {
				d.err = d.opts.Print(m)
				if printed++; printed == d.opts.Count {
					return d.err
				}
			}
		}
	}
	if ctx.Err() != nil {
		return service.ErrInterrupted
	}
	return d.err
}

// apply updates the joined rooms, and reports whether the event belongs to the personal room.
func (d *privateRoomsTail) apply(e client.Event) bool {
	steps := d.follower.Apply(state.RoomOf(e), e, d.joined)
	if steps.Fact.Key != "" {
		d.st = d.st.WithReceivedFact(steps.Fact)
	}
	switch left, isLeft := e.(client.Left); {
	case isLeft && steps.IsPersonal:
		d.err = fmt.Errorf("stopped following the direct messages of %s: %w", d.opts.User, left.Err)
	case isLeft && left.Err != nil:
		d.drop(left.Room, left.Err)
	case steps.Reload:
		d.load(client.FromStart)
	case steps.Join != "":
		d.join(steps.Join, client.FromStart)
	case steps.Leave != "":
		delete(d.joined, steps.Leave)
		d.session.Leave(d.effects.Ctx, steps.Leave) //nolint:errcheck // The session has left already if the user was removed.
	}
	return steps.IsPersonal
}

// joinedRooms is the set of rooms that are joined, or are being joined.
type joinedRooms map[string]bool

// Membership implements follow.Rooms.
func (j joinedRooms) Membership(room string) (isIn, isJoining bool) { return j[room], false }

// handleRecord updates the state with a record, and reports whether to print it. Records from before the command
// started are skipped, because a room that is joined again later may be replayed from its first record.
func (d *privateRoomsTail) handleRecord(m client.Message) bool {
	d.last[m.Room] = comms.Position{Seq: m.Seq, Epoch: m.Epoch}
	return m.Time >= d.since.UnixMilli() && !d.st.Personal.Silences(m.Record)
}
