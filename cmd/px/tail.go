package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// tailHelp documents the output of px tail for script authors.
const tailHelp = `It goes on when the room moves to another shard, or its shard crashes.

--json prints one object per line. Those keys are left out that have nothing to tell:
  kind              message or topic; there may be others in later versions
  room, seq, epoch  the room, the number there, and what goes up each time a shard takes over the room
  pos               seq and epoch, for --since
  user, content     who says what
  id                of the message
  time              by the shard's clock, in milliseconds since 1970
  own               true: the name is the author's own. Any guest may have used another
  taken             true: a guest says this, under a name that belongs to somebody
  answers           number of the message that this one answers; content begins with its author and number then
  changed           edited or deleted
  reactions         who has reacted, by emoji; a name with ? was a guest's
  part, parts       of a message of more than 16 KiB: which part of it this is, and of how many
  key, val          nobody says this: something was set, as role.bob to owner, or m.1234 to the new text of message
                    1234; m.1234+👍 gives that message a reaction, and m.1234-👍 takes it back

With --whole, a message of several parts is printed at once when its last part has come.

A script that goes on later gives --since the pos of the last message it has dealt with. If the store has lost
that message meanwhile, as after a restored backup, px tail says so and goes on where the store does. With a
number alone it cannot know, and leaves out what has that number now.`

func tailCommand() *cli.Command {
	return &cli.Command{
		Name: "tail", Usage: "print the messages of a room as they come", UsageText: "px tail --room ROOM [OPTIONS]\npx tail --direct [OPTIONS]\nexample: px tail --room general --since 0",
		Description: tailHelp,
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("room", "", "`ROOM` to follow"), cmdline.BoolFlag("direct", "follow all that is written to you alone, and your private rooms, from now on"),
			cmdline.StringFlag("user", "", "`NAME` to use (default: a guest name; with --direct and in a private room, the one in px client)"), keyFlag(),
			&cli.StringFlag{Name: "since", Usage: "begin after message `N`, a number or a pos of --json; 0: from the beginning", DefaultText: "new messages only; 0 with --no-follow", EnvVars: []string{cmdline.EnvName("since")}},
			&cli.IntFlag{Name: "count", Usage: "exit after `N` messages or topics", DefaultText: "never", EnvVars: []string{cmdline.EnvName("count")}},
			cmdline.BoolFlag("no-follow", "print what is there, and exit"),
			cmdline.BoolFlag("whole", "print each long message as one, and not its parts"),
			cmdline.JSONFlag("print an object for each message"),
		},
		Action: runTail,
	}
}

func runTail(c *cli.Context) error {
	if c.Bool("direct") {
		if err := cmp.Or(cmdline.NoArgs(c), rejectCombination(c, "direct", "room", "since", "no-follow", "whole")); err != nil {
			return err
		}
		return tailDirect(c)
	}
	if err := cmp.Or(cmdline.RequireFlag(c, "room"), cmdline.NoArgs(c)); err != nil {
		return err
	}
	room, err := roomName(c.String("room"))
	if err != nil {
		return err
	}
	after, err := comms.ParsePosition(c.String("since"))
	if err != nil {
		return err // checkFlags has already rejected this.
	}
	if after == nil && c.Bool("no-follow") {
		after = &comms.Position{}
	}
	s, err := connectFor(c.Context, c, room, client.Options{User: c.String("user")})
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // never fails
	t := &tailer{c: c, session: s, room: room, after: after, joined: make(chan error, 1), found: make(chan tailEnd, 1)}
	if after != nil {
		t.last = after.Seq
	}
	go t.join()
	return t.follow()
}

// tailer holds the state of one run of px tail.
type tailer struct {
	c       *cli.Context
	session *client.Session
	room    string
	after   *comms.Position // start position; nil: new messages only

	joined chan error
	found  chan tailEnd // receives the stop position, with --no-follow
	last   uint64       // sequence number of the last message received, initially that of --since
	cut    bool         // storage has lost or removed messages

	joiner client.Joiner // reassembles long messages for --whole
}

// tailEnd is the position at which px tail --no-follow stops.
type tailEnd struct {
	at  uint64 // sequence number of the newest message
	cut bool   // storage has lost the --since message, so wait for client.Cut first
}

// join joins the room and, with --no-follow, determines where to stop.
func (t *tailer) join() {
	defer startWaitNotice(t.c, shardWaitText(t.room)).Stop()
	if !t.c.Bool("no-follow") {
		t.joined <- t.sinceError(t.session.Join(t.c.Context, t.room, t.after))
		return
	}
	ctx, cancel := context.WithTimeout(t.c.Context, requestTimeout())
	defer cancel()
	err := t.sinceError(t.session.Join(ctx, t.room, t.after))
	var end tailEnd
	if err == nil {
		end, err = t.findEnd(ctx)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = shardTimeoutError(t.room)
	}
	if err == nil {
		t.found <- end
	}
	t.joined <- err
}

// findEnd finds the newest message or topic. The room may have newer records of other kinds, which are not printed.
func (t *tailer) findEnd(ctx context.Context) (end tailEnd, err error) {
	if t.after.Epoch != 0 {
		page, err := t.session.History(ctx, comms.History{Room: t.room, From: max(t.after.Seq, 1), Limit: 1})
		if refused := (*client.RefusedError)(nil); err != nil && !errors.As(err, &refused) {
			return end, err
		}
		end.cut = len(page.Records) == 0 || page.Records[0].Seq != t.after.Seq || page.Records[0].Epoch != t.after.Epoch
	}
	for before := uint64(comms.MaxSeq); ; {
		page, err := t.session.History(ctx, comms.History{Room: t.room, Before: before, Limit: 1})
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

// sinceError explains a rejected --since by naming the room's newest record. Other errors are returned unchanged.
func (t *tailer) sinceError(err error) error {
	var refused *client.RefusedError
	if !errors.As(err, &refused) || refused.Code != comms.CodeBadRange {
		return err
	}
	page, pageErr := t.session.History(t.c.Context, comms.History{Room: t.room, Before: comms.MaxSeq, Limit: 1})
	switch {
	case pageErr != nil:
		return err
	case len(page.Records) == 0:
		return fmt.Errorf("--since %s: nothing has been said in #%s yet", t.c.String("since"), t.room)
	}
	return fmt.Errorf("--since %s: the newest in #%s is %d", t.c.String("since"), t.room, page.Records[0].Seq)
}

// follow prints a room's messages until --count of them have arrived or, with --no-follow, until the existing ones
// are printed.
func (t *tailer) follow() error {
	// Unreadable storage would look like a quiet room, so it is reported, but only once: every retry fails at the
	// same record.
	reported := false
	var outage tui.Outage
	var end *tailEnd
	var silent <-chan time.Time // fires if --no-follow waits too long for an existing message
	for n := 0; ; {
		if end != nil && (t.cut || !end.cut) && t.last >= end.at {
			return t.printUnfinished()
		}
		select {
		case <-outage.Due:
			printOutage(t.c, &outage)
		case <-silent:
			return shardTimeoutError(t.room)
		case <-t.c.Context.Done():
			return service.ErrInterrupted
		case err := <-t.joined:
			if err != nil {
				return err
			}
			t.joined = nil
		case found := <-t.found:
			end, silent = &found, time.After(requestTimeout())
		case e, ok := <-t.session.Events():
			if !ok {
				return client.ErrClosed
			}
			switch e := e.(type) {
			case client.Left: // px tail never leaves a room on its own.
				return fmt.Errorf("#%s is followed no more: %w", e.Room, e.Err)
			case client.Cut:
				t.printCut(e)
			}
			if err := fatalSessionError(e); err != nil {
				return err
			}
			recordOutage(t.c, &outage, e)
			if link, is := e.(client.RoomLink); is && !reported {
				reported = printRefusal(t.c, link.Room, link.Err, comms.CodeUnreadable)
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
				silent = time.After(requestTimeout())
			}
			if printed {
				n++
			}
			if printed && n == t.c.Int("count") {
				return nil
			}
		}
	}
}

// printCut reports messages that were removed, or that storage has lost. The sequence numbers of lost messages are
// reused.
func (t *tailer) printCut(e client.Cut) {
	if e.Removed {
		fmt.Fprintf(t.c.App.ErrWriter, "px: the messages up to #%d are removed\n", e.At)
		t.last, t.cut = e.At, true
		return
	}
	lost := fmt.Sprintf("the store has lost the messages after #%d", e.At)
	if t.last > e.At {
		lost += fmt.Sprintf(", up to #%d", t.last)
	}
	fmt.Fprintf(t.c.App.ErrWriter, "px: %s\n", lost)
	t.last, t.cut = e.At, true
}

// print prints a message. With --whole, it prints nothing until the last part has arrived.
func (t *tailer) print(m client.Message) (printed bool, err error) {
	t.last = m.Seq
	at, whole := comms.Position{Seq: m.Seq, Epoch: m.Epoch}, true
	if t.c.Bool("whole") {
		m, whole = t.joiner.Add(m)
	}
	if !whole {
		return false, nil
	}
	return true, printRecordAt(t.c, at, "", m.Room, m.Record)
}

// printUnfinished prints the long messages whose last parts are missing.
func (t *tailer) printUnfinished() (err error) {
	for _, m := range t.joiner.Unfinished() {
		err = cmp.Or(err, printRecord(t.c, "", m.Room, m.Record))
	}
	return err
}

// printRecord prints a message or topic with prefix before each line, or a JSON object with --json.
func printRecord(c *cli.Context, prefix, room string, r comms.Record) error {
	return printRecordAt(c, comms.Position{Seq: r.Seq, Epoch: r.Epoch}, prefix, room, r)
}

// printRecordAt is like printRecord, but reports pos as the position. For a reassembled message, pos is that of the
// last part.
func printRecordAt(c *cli.Context, pos comms.Position, prefix, room string, r comms.Record) (err error) {
	at, author := timeInUserZone(c, r.Time), tui.Clean(r.User)
	if r.Taken {
		author += "?"
	}
	switch {
	case c.Bool("json"):
		object := r.Object(room)
		object.Pos = pos.String()
		if c.Bool("whole") {
			object.Part, object.Parts = 0, 0
		}
		return json.NewEncoder(c.App.Writer).Encode(object)
	case r.Kind == comms.KindTopic:
		_, err = fmt.Fprintf(c.App.Writer, "%s%s * %s set the topic: %s\n", prefix, at.Format("15:04"), author, tui.Clean(r.Content))
	default:
		_, err = fmt.Fprintln(c.App.Writer, prefix+strings.ReplaceAll(tui.FormatMessage(at, author, r.Content), "\n", "\n"+prefix))
	}
	return err
}
