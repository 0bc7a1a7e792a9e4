package pipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// TailOptions configures Tail. Since, Count, NoFollow and Whole are optional.
type TailOptions struct {
	Room     string
	Since    string // position to begin after (see comms.ParsePosition); empty: the end, or with NoFollow the start
	Count    int    // stop after this many messages or topics; 0: never
	NoFollow bool   // stop after the existing messages
	Whole    bool   // reassemble long messages from their parts

	Timeout    time.Duration // with NoFollow, how long to wait for the room's shard
	TimeoutErr error         // returned when Timeout expires

	Notices    io.Writer          // receives notices about connection outages and about messages that storage has lost
	WaitNotice func() *time.Timer // called before joining; Tail stops the timer afterwards

	// Print is called for each message or topic, and an error ends the run. For a reassembled message, pos is the
	// position of the last part.
	Print func(pos comms.Position, m client.Message) error
}

// Tail joins a room and passes its messages to opts.Print. It returns service.ErrInterrupted if ctx is cancelled. The
// caller must close the session afterwards, which ends a join that is still in progress.
func Tail(ctx context.Context, s *client.Session, opts TailOptions) error {
	after, err := comms.ParsePosition(opts.Since)
	if err != nil {
		return err
	}
	if after == nil && opts.NoFollow {
		after = &comms.Position{}
	}
	t := &tailer{opts: opts, session: s, after: after, joined: make(chan error, 1), found: make(chan stopPosition, 1)}
	if after != nil {
		t.last = after.Seq
	}
	go t.join(ctx)
	return t.printMessages(ctx)
}

// tailer holds the state of one run of px tail.
type tailer struct {
	opts    TailOptions
	session *client.Session
	after   *comms.Position // start position; nil: new messages only

	joined chan error
	found  chan stopPosition // receives the stop position, with --no-follow
	last   uint64            // sequence number of the last message received, initially that of --since
	cut    bool              // storage has lost or removed messages

	joiner client.Joiner // reassembles long messages for --whole
}

// stopPosition is the position at which px tail --no-follow stops.
type stopPosition struct {
	at  uint64 // sequence number of the newest message
	cut bool   // storage has lost the --since message; keep running until a client.Cut event has reported the loss
}

// join joins the room and, with --no-follow, determines where to stop.
func (t *tailer) join(parent context.Context) {
	defer t.opts.WaitNotice().Stop()
	if !t.opts.NoFollow {
		t.joined <- t.explainSinceError(parent, t.session.Join(parent, t.opts.Room, t.after))
		return
	}
	ctx, cancel := context.WithTimeout(parent, t.opts.Timeout)
	defer cancel()
	err := t.explainSinceError(parent, t.session.Join(ctx, t.opts.Room, t.after))
	var end stopPosition
	if err == nil {
		end, err = t.findEnd(ctx)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = t.opts.TimeoutErr
	}
	if err == nil {
		t.found <- end
	}
	t.joined <- err
}

// findEnd finds the newest message or topic. The room may have newer records of other kinds, which are not printed.
func (t *tailer) findEnd(ctx context.Context) (end stopPosition, err error) {
	if t.after.Epoch != 0 {
		page, err := t.session.History(ctx, comms.History{Room: t.opts.Room, From: max(t.after.Seq, 1), Limit: 1})
		if _, refused := errors.AsType[*client.RefusedError](err); err != nil && !refused {
			return end, err
		}
		end.cut = len(page.Records) == 0 || page.Records[0].Seq != t.after.Seq || page.Records[0].Epoch != t.after.Epoch
	}
	for before := uint64(comms.MaxSeq); ; {
		page, err := t.session.History(ctx, comms.History{Room: t.opts.Room, Before: before, Limit: 1})
		if err != nil || len(page.Records) == 0 {
			return end, err
		}
		newest := page.Records[0]
		if newest.Kind == comms.KindMessage || newest.Kind == comms.KindTopic {
			end.at = newest.Seq
			return end, nil
		}
		before = newest.Seq
	}
}

// explainSinceError explains a rejected --since by naming the room's newest record. Other errors are returned unchanged.
func (t *tailer) explainSinceError(ctx context.Context, err error) error {
	if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Code != comms.CodeBadRange {
		return err
	}
	page, pageErr := t.session.History(ctx, comms.History{Room: t.opts.Room, Before: comms.MaxSeq, Limit: 1})
	switch {
	case pageErr != nil:
		return err
	case len(page.Records) == 0:
		return fmt.Errorf("--since %s: #%s has no messages yet", t.opts.Since, t.opts.Room)
	}
	return fmt.Errorf("--since %s: the newest message in #%s has the number %d; use that number or a lower one", t.opts.Since, t.opts.Room, page.Records[0].Seq)
}

// printMessages prints a room's messages until --count of them have arrived or, with --no-follow, until the existing ones
// are printed.
func (t *tailer) printMessages(ctx context.Context) error {
	// Unreadable storage would look like a quiet room, so it is reported, but only once: every retry fails at the
	// same record.
	reported := false
	var outage textio.Outage
	var end *stopPosition
	var silent <-chan time.Time // fires if --no-follow waits too long for an existing message
	for n := 0; ; {
		if end != nil && (t.cut || !end.cut) && t.last >= end.at {
			return t.printUnfinished()
		}
		select {
		case <-outage.Due:
			printOutage(t.opts.Notices, &outage)
		case <-silent:
			return t.opts.TimeoutErr
		case <-ctx.Done():
			return service.ErrInterrupted
		case err := <-t.joined:
			if err != nil {
				return err
			}
			t.joined = nil
		case found := <-t.found:
			end, silent = &found, time.After(t.opts.Timeout)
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
			if link, is := e.(client.RoomLink); is && !reported {
				reported = printRefusal(t.opts.Notices, link.Room, link.Err, comms.CodeUnreadable)
			}
			m, is := e.(client.Message)
			if !is {
				continue
			}
			printed, err := t.print(m)
			if err != nil {
				return err
			}
			if end != nil {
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
	if e.Removed {
		fmt.Fprintf(t.opts.Notices, "px: the messages up to #%d have expired\n", e.At)
		t.last, t.cut = e.At, true
		return
	}
	lost := fmt.Sprintf("the store has lost the messages after #%d", e.At)
	if t.last > e.At {
		lost += fmt.Sprintf(", up to #%d", t.last)
	}
	fmt.Fprintf(t.opts.Notices, "px: %s\n", lost)
	t.last, t.cut = e.At, true
}

// print prints a message. With --whole, it prints nothing until the last part has arrived.
func (t *tailer) print(m client.Message) (printed bool, err error) {
	t.last = m.Seq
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
