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
const tailHelp = `px tail reconnects when the room moves to another shard or its shard crashes.

--json prints one object per line, and omits empty keys:
  kind              "message" or "topic"; later versions may add others
  room, seq, epoch  the room, the message number, and a number that increases each time a shard takes over the room
  pos               the message's position ("seq" and "epoch" combined), which --since accepts
  user, content     the author and the text
  id                the message's ID
  time              when the message was posted, in Unix milliseconds, by the shard's clock
  own               true if the author was logged in to an account; otherwise the author was a guest, and anyone could have used that name
  taken             true if the author was a guest, and the name has since been registered
  answers           the number of the message that this one replies to; "content" then begins with that message's author and number
  changed           "edited" or "deleted"
  reactions         the users who reacted, by emoji; a "?" after a name marks a guest
  part, parts       for a message over 16 KiB: the number of this part, and the total
  key, val          present if the line reports a change to the room or to an earlier message. For example, the key
                    "role.bob" with the value "owner" makes bob an owner. The key
                    "m.1234" has the new text of message 1234 as its value. The key "m.1234+👍" adds a reaction to that message, and
                    "m.1234-👍" removes it

With --whole, a message in several parts is printed once its last part has arrived.

To resume, set --since to the "pos" value of the last message that your script processed. If storage has lost that message, for
example because a backup was restored, px tail prints a warning and continues with the next stored message. If --since is only a message number, px tail cannot detect
the loss and may skip messages.`

func tailCommand() *cli.Command {
	return &cli.Command{
		Name: "tail", Usage: "print a room's messages as they arrive", UsageText: "px tail [OPTIONS] ROOM\npx tail --direct [OPTIONS]\nexample: px tail general\nexample: px tail --room general --since 0 --no-follow --json",
		Description: tailHelp,
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("room", "", "the `ROOM` to follow, if it is not given as the argument"), cmdline.BoolFlag("direct", "print the new messages of all your direct conversations and private rooms"),
			cmdline.StringFlag("user", "", "read as `NAME` (default: a guest; with --direct or in a private room, the username last used in px client)"), keyFlag(),
			&cli.StringFlag{Name: "since", Usage: "start after message `N`, a message number or a \"pos\" value from --json; 0 starts at the first message", DefaultText: "new messages only; 0 with --no-follow", EnvVars: []string{cmdline.EnvName("since")}},
			&cli.IntFlag{Name: "count", Usage: "exit after printing `N` messages or topic changes", DefaultText: "never", EnvVars: []string{cmdline.EnvName("count")}},
			cmdline.BoolFlag("no-follow", "print the stored messages and exit"),
			cmdline.BoolFlag("whole", "print each long message as one instead of in parts"),
			linesJSONFlag(),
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
	typed, err := optionalRoomArg(c)
	if err != nil {
		return err
	}
	if typed == "" {
		return cmdline.Usagef("px tail requires a room; px tail --help shows an example")
	}
	room, err := parseRoomName(typed)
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
