package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/pipe"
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
	room, err := parseRoomName(c.String("room"))
	if err != nil {
		return err
	}
	s, err := connectForRoom(c.Context, c, room, client.Options{User: c.String("user")})
	if err != nil {
		return err
	}
	defer s.Close()
	return pipe.Tail(c.Context, s, pipe.TailOptions{
		Room: room, Since: c.String("since"), Count: c.Int("count"), NoFollow: c.Bool("no-follow"), Whole: c.Bool("whole"),
		Timeout: requestTimeout(), TimeoutErr: shardTimeoutError(room),
		Notices:    c.App.ErrWriter,
		WaitNotice: func() *time.Timer { return startWaitNotice(c, shardWaitText(room)) },
		Print:      func(pos comms.Position, m client.Message) error { return printRecordAt(c, pos, "", m.Room, m.Record) },
	})
}

// tailDirect runs px tail --direct.
func tailDirect(c *cli.Context) error {
	user, err := accountName(c)
	if err != nil {
		return err
	}
	s, err := connectAccount(c.Context, c, client.Options{User: user})
	if err != nil {
		return err
	}
	defer s.Close()
	return pipe.TailDirect(c.Context, s, pipe.DirectOptions{
		User: user, Count: c.Int("count"), Notices: c.App.ErrWriter,
		Print: func(m client.Message) error {
			return printRecord(c, "#"+comms.RoomTitle(m.Room, user)+" ", m.Room, m.Record)
		},
	})
}

// printRecord prints a message or topic with prefix before each line, or a JSON object with --json.
func printRecord(c *cli.Context, prefix, room string, r comms.Record) error {
	return printRecordAt(c, comms.Position{Seq: r.Seq, Epoch: r.Epoch}, prefix, room, r)
}

// printRecordAt is like printRecord, but reports pos as the position. For a reassembled message, pos is that of the
// last part.
func printRecordAt(c *cli.Context, pos comms.Position, prefix, room string, r comms.Record) (err error) {
	at, author := timeInUserZone(c, r.Time), markup.Clean(r.User)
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
		_, err = fmt.Fprintf(c.App.Writer, "%s%s * %s set the topic: %s\n", prefix, at.Format("15:04"), author, markup.Clean(r.Content))
	default:
		_, err = fmt.Fprintln(c.App.Writer, prefix+strings.ReplaceAll(textio.FormatMessage(at, author, r.Content), "\n", "\n"+prefix))
	}
	return err
}
