package pipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// TailOptions configures Tail. Since, Count, NoFollow and Whole are optional.
type TailOptions struct {
	Rooms    []string // distinct; only one with Since
	Since    string   // position to begin after (see comms.ParsePosition); empty: the end, or with NoFollow the start
	Count    int      // stop after this many messages or topics; 0: never
	NoFollow bool     // stop after the existing messages
	Whole    bool     // reassemble long messages from their parts

	Timeout    time.Duration           // with NoFollow, how long to wait for a room's shard
	TimeoutErr func(room string) error // the result when Timeout expires

	Notices    io.Writer                     // receives notices about connection outages and about messages that storage has lost
	WaitNotice func(room string) *time.Timer // called before joining; Tail stops the timer afterwards

	// Print is called for each message or topic, and an error ends the run. For a reassembled message, pos is the
	// position of the last part.
	Print func(pos comms.Position, m client.Message) error
}

// Tail joins the rooms and passes their messages to opts.Print. It returns service.ErrInterrupted if ctx is cancelled. The
// caller must close the session afterwards, which ends a join that is still in progress.
func Tail(ctx context.Context, s *client.Session, opts TailOptions) error {
	after, err := comms.ParsePosition(opts.Since)
	if err != nil {
		return err
	}
	if after == nil && opts.NoFollow {
		after = &comms.Position{}
	}
	t := &tailer{
		opts: opts, session: s, after: after,
		joined: make(chan joinResult, len(opts.Rooms)), rooms: map[string]*roomProgress{},
	}
	for _, room := range opts.Rooms {
		t.rooms[room] = &roomProgress{}
		if after != nil {
			t.rooms[room].last = after.Seq
		}
		go func() {
			defer contain.Guard(ctx)
			end, err := t.join(ctx, room)
			t.joined <- joinResult{room, end, err}
		}()
	}
	return explainRevocation(s, t.printMessages(ctx))
}

// tailer holds the state of one run of px tail.
type tailer struct {
	opts    TailOptions
	session *client.Session
	after   *comms.Position // start position; nil: new messages only

	joined chan joinResult
	rooms  map[string]*roomProgress

	joiner client.Joiner // reassembles long messages for --whole
}

// roomProgress is how far px tail has read one room.
type roomProgress struct {
	last uint64        // sequence number of the last message received, initially that of --since
	cut  bool          // storage has lost or removed messages
	end  *stopPosition // nil until the room is joined, and without --no-follow
}

func (p *roomProgress) isFinished() bool {
	if p.end == nil {
		return false
	}
	awaitsCut := p.end.cut && !p.cut
	return !awaitsCut && p.last >= p.end.at
}

// stopPosition is the position at which px tail --no-follow stops.
type stopPosition struct {
	at  uint64 // sequence number of the newest message
	cut bool   // storage has lost the --since message; keep running until a client.Cut event has reported the loss
}

type joinResult struct {
	room string
	end  *stopPosition
	err  error
}

// join joins a room and, with --no-follow, determines where to stop.
func (t *tailer) join(parent context.Context, room string) (*stopPosition, error) {
	defer t.opts.WaitNotice(room).Stop()
	if !t.opts.NoFollow {
		return nil, t.explainSinceError(parent, room, t.session.Join(parent, room, t.after))
	}
	ctx, cancel := context.WithTimeout(parent, t.opts.Timeout)
	defer cancel()
	err := t.explainSinceError(parent, room, t.session.Join(ctx, room, t.after))
	var end stopPosition
	if err == nil {
		end, err = t.findEnd(ctx, room)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = t.explainTimeout(room, err)
	}
	return &end, err
}

// explainTimeout adds the last rejection to TimeoutErr, unless that only says that the room has no shard.
func (t *tailer) explainTimeout(room string, err error) error {
	timeout := t.opts.TimeoutErr(room)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code != comms.CodeNoShard {
		return fmt.Errorf("%w; the last error was: %w", timeout, refused)
	}
	return timeout
}

// findEnd finds the newest message or topic. The room may have newer records of other kinds, which are not printed.
func (t *tailer) findEnd(ctx context.Context, room string) (end stopPosition, err error) {
	if t.after.Epoch != 0 {
		page, err := t.session.History(ctx, comms.History{Room: room, From: max(t.after.Seq, 1), Limit: 1})
		if err != nil && !refusal.Is(err) {
			return end, err
		}
		end.cut = len(page.Records) == 0 || page.Records[0].Seq != t.after.Seq || page.Records[0].Epoch != t.after.Epoch
	}
	for rec, err := range query.Records(ctx, t.session, comms.History{Room: room, Before: comms.MaxSeq, Limit: 1}) {
		if err != nil || rec.Kind == comms.KindMessage || rec.Kind == comms.KindTopic {
			end.at = rec.Seq
			return end, err
		}
	}
	return end, nil
}

// explainSinceError explains a rejected --since by naming the room's newest record. Other errors are returned unchanged.
func (t *tailer) explainSinceError(ctx context.Context, room string, err error) error {
	if refusal.Code(err) != comms.CodeBadRange {
		return err
	}
	page, pageErr := t.session.History(ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 1})
	switch {
	case pageErr != nil:
		return err
	case len(page.Records) == 0:
		return fmt.Errorf("--since %s: #%s has no messages yet", t.opts.Since, room)
	}
	return fmt.Errorf("--since %s: the newest message in #%s has the number %d; use that number or a lower one", t.opts.Since, room, page.Records[0].Seq)
}

// printMessages prints the rooms' messages until --count of them have arrived or, with --no-follow, until the existing ones
// are printed.
func (t *tailer) printMessages(ctx context.Context) error {
	// Unreadable storage would look like a quiet room, so it is reported, but only once: every retry fails at the
	// same record.
	reported := map[string]bool{}
	var outage textio.Outage
	var silent <-chan time.Time // fires if --no-follow waits too long for an existing message
	for n := 0; ; {
		unfinished := slices.IndexFunc(t.opts.Rooms, func(room string) bool { return !t.rooms[room].isFinished() })
		if unfinished < 0 {
			return t.printUnfinished()
		}
		select {
		case <-outage.Due:
			printOutage(t.opts.Notices, &outage)
		case <-silent:
			return t.opts.TimeoutErr(t.opts.Rooms[unfinished])
		case <-ctx.Done():
			return service.ErrInterrupted
		case joined := <-t.joined:
			if joined.err != nil {
				return joined.err
			}
			if joined.end != nil {
				t.rooms[joined.room].end, silent = joined.end, time.After(t.opts.Timeout)
			}
		case e, ok := <-t.session.Events():
			if !ok {
				return client.ErrClosed
			}
			switch e := e.(type) {
			case client.Left: // px tail never asks to leave, so the server has removed it from the room.
				return fmt.Errorf("stopped following #%s: %w", e.Room, e.Err)
			case client.Cut:
				t.printCut(e)
			}
			if err := fatalSessionError(e); err != nil {
				return err
			}
			recordOutage(t.opts.Notices, &outage, e)
			if link, is := e.(client.RoomLink); is && !reported[link.Room] {
				reported[link.Room] = printRefusal(t.opts.Notices, link.Room, link.Err, comms.CodeUnreadable)
			}
			m, is := e.(client.Message)
			if !is || t.rooms[m.Room].isFinished() {
				continue
			}
			printed, err := t.print(m)
			if err != nil {
				return err
			}
			if silent != nil {
				silent = time.After(t.opts.Timeout)
			}
			if printed {
				n++
			}
			if printed && n == t.opts.Count {
				return nil
			}
		}
	}
}

// printCut prints a notice for a client.Cut event, which means that messages were removed or that storage has lost
// them. The sequence numbers of lost messages are reused.
func (t *tailer) printCut(e client.Cut) {
	progress := t.rooms[e.Room]
	notice := fmt.Sprintf("the store has lost the messages after #%d", e.At)
	switch {
	case e.Removed:
		notice = fmt.Sprintf("the messages up to #%d have expired", e.At)
	case progress.last > e.At:
		notice += fmt.Sprintf(", up to #%d", progress.last)
	}
	if len(t.rooms) > 1 {
		notice = "#" + e.Room + ": " + notice
	}
	fmt.Fprintf(t.opts.Notices, "px: %s\n", notice)
	progress.last, progress.cut = e.At, true
}

// print prints a message. With --whole, it prints nothing until the last part has arrived.
func (t *tailer) print(m client.Message) (printed bool, err error) {
	t.rooms[m.Room].last = m.Seq
	at, whole := comms.Position{Seq: m.Seq, Epoch: m.Epoch}, true
	if t.opts.Whole {
		m, whole = t.joiner.Add(m)
	}
	if !whole {
		return false, nil
	}
	return true, t.opts.Print(at, m)
}

// printUnfinished prints the long messages whose last parts are missing.
func (t *tailer) printUnfinished() (err error) {
	for _, m := range t.joiner.Unfinished() {
		err = cmp.Or(err, t.opts.Print(comms.Position{Seq: m.Seq, Epoch: m.Epoch}, m))
	}
	return err
}
