package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/pipe"
	"positivity-exchange/comms"
)

// tailHelp documents the output of px tail for script authors.
const tailHelp = `px tail reconnects automatically if the room moves to another shard, or if the room's shard crashes.
@NAME in place of ROOM is your direct conversation with that user. On a terminal, messages from before today have their date.

To follow several rooms, repeat --room. Each line then begins with the room's name, and --count counts the messages of all rooms together.
--since requires a single room.

--json prints one object per line, with the following keys. Keys with empty values are omitted.
  kind              "message", or "topic" for a topic change; later versions of px may add other kinds
  room, seq, epoch  "room" is the room's name, and "seq" is the message number. "epoch" is a counter that increases each time a shard starts serving the room
  pos               the message's position, which combines "seq" and "epoch". Pass it to --since to resume after this message
  user, content     the author and the text
  text              in a message or an edit, the text as it was typed, without the beginning that a reply has in "content" and "val"
  literal           true if clients display the text without formatting, as for the standard input of px send
  bot               true if the author is a bot
  id                the ID that the sender gave the message, used to detect duplicates
  time              when the message was posted, in milliseconds since 1970 (Unix time), according to the shard's clock
  own               true if the author was logged in to an account. Otherwise the author was a guest, whose name is not verified
  taken             true if the author was a guest, and an account with the guest's name was registered later
  answers           in a reply, the number of the original message. The "content" of a reply begins with the original message's author and number
  in_thread         true if the reply is displayed only in its thread; px send --in-thread replies there
  files             the numbers of the earlier files that form one message with this comment or file
  changed           "edited" or "deleted", if the message was changed after it was posted
  reactions         for each emoji, the users who reacted with it. The names of guests end with "?"
  part, parts       for a message over 16 KiB: the number of this part, and the total number of parts
  key, val          present if the object reports a change to the room or to an earlier message. "key" names what changed, and "val" is
                    the new value. For example, the key "role.bob" with the value "owner" means that bob became a room owner. The key
                    "m.1234" means that message 1234 was edited, and "text" is the new text. The key "m.1234+👍" means that a reaction
                    was added to message 1234, and "m.1234-👍" means that the reaction was removed

With --whole, px tail waits for all parts of a long message, and then prints them as one message.

To continue where an earlier run stopped, set --since to the "pos" value of the last message that your script processed. If storage has lost that message, for
example because a backup was restored, px tail prints a warning and continues with the next stored message. If --since is a message number instead,
px tail cannot detect the loss, and may skip new messages that reuse the lost numbers.

` + inboxHelp

func tailCommand() *cli.Command {
	return &cli.Command{
		Name: "tail", Usage: "print a room's messages as they arrive",
		UsageText: "px tail [OPTIONS] ROOM\npx tail --direct [OPTIONS]\npx tail --inbox [OPTIONS]\n" +
			"example: px tail general\nexample: px tail @bob\nexample: px tail --room general --room ci\n" +
			"example: px tail --room general --since 0 --no-follow --json",
		Description: tailHelp,
		Flags: []cli.Flag{
			routerFlag(),
			&cli.StringSliceFlag{
				Name: "room", EnvVars: []string{cmdline.EnvName("room")},
				Usage: "the `ROOM` whose messages to print; may be repeated. An alternative to the ROOM argument",
			},
			cmdline.BoolFlag("direct", "print the new messages of all your direct conversations and private rooms"),
			&cli.BoolFlag{Name: "inbox", Usage: "print the messages that address you in any room, " +
				"including those since the last run", DisableDefaultText: true},
			&cli.BoolFlag{Name: "all", Usage: "with --inbox, print everything that others do in your rooms", DisableDefaultText: true},
			&cli.StringFlag{Name: "exec", Usage: "with --inbox, run the shell `COMMAND` for each event, and then acknowledge it"},
			cmdline.StringFlag("user", "", "read as user `NAME`. By default, px reads as a guest. For --direct and private rooms, the default is this device's account"), keyFlag(),
			&cli.StringFlag{Name: "since", Usage: "print the messages that follow message `N`. N is a message number, or a \"pos\" value that --json printed. Use 0 to start at the room's first message", DefaultText: "only new messages, or all stored messages with --no-follow", EnvVars: []string{cmdline.EnvName("since")}},
			&cli.IntFlag{
				Name: "count", EnvVars: []string{cmdline.EnvName("count")}, DefaultText: "never",
				Usage: "exit after printing `N` messages, counting reactions and other changes",
			},
			cmdline.BoolFlag("no-follow", "print the stored messages and exit, without waiting for new ones"),
			cmdline.BoolFlag("whole", "join the parts of each message over 16 KiB, and print them as one message"),
			linesJSONFlag(),
		},
		Action: runTail,
	}
}

func runTail(c *cli.Context) error {
	if c.Bool("inbox") {
		if err := cmp.Or(cmdline.NoArgs(c), rejectCombination(c, "inbox", "direct", "room", "since", "no-follow")); err != nil {
			return err
		}
		return tailInbox(c)
	}
	if c.Bool("all") {
		return cmdline.Usagef("--all requires --inbox")
	}
	if c.IsSet("exec") {
		return cmdline.Usagef("--exec requires --inbox")
	}
	if c.Bool("direct") {
		if err := cmp.Or(cmdline.NoArgs(c), rejectCombination(c, "direct", "room", "since", "whole")); err != nil {
			return err
		}
		return tailDirect(c)
	}
	rooms, err := roomsToTail(c)
	if err != nil {
		return err
	}
	loginRoom := rooms[max(0, slices.IndexFunc(rooms, comms.IsPrivate))] // One private room requires an account.
	l, err := logIn(c.Context, c, forRoom(loginRoom), client.Options{})
	if err != nil {
		return err
	}
	s := l.session
	defer s.Close()
	opts := tailOptions(c)
	opts.Rooms = rooms
	opts.Print = func(pos comms.Position, m client.Message) error {
		prefix := ""
		switch label := roomLabel(m.Room, s.User()); {
		case len(rooms) == 1:
		case slices.Contains(c.StringSlice("room"), label):
			prefix = label + " "
		default:
			prefix = "#" + m.Room + " "
		}
		return printRecord(c, pos, prefix+tailTime(c, m.Time), m.Room, m.Record)
	}
	return pipe.Tail(c.Context, s, opts)
}

// tailOptions returns the options that the flags select, without Rooms and Print.
func tailOptions(c *cli.Context) pipe.TailOptions {
	return pipe.TailOptions{
		Since: c.String("since"), Count: c.Int("count"), NoFollow: c.Bool("no-follow"), Whole: c.Bool("whole"),
		Timeout: requestTimeout(), TimeoutErr: shardTimeoutError,
		Notices:    c.App.ErrWriter,
		WaitNotice: func(room string) *time.Timer { return startWaitNotice(c, shardWaitText(room)) },
	}
}

// roomsToTail returns the distinct rooms that the argument or the --room flags name.
func roomsToTail(c *cli.Context) (rooms []string, err error) {
	typed := c.StringSlice("room")
	if c.Args().Present() {
		if c.NArg() > 1 || isOnCommandLine(c, cmdline.FindFlag(c.Command, "room")) {
			return nil, cmdline.Usagef("px tail accepts one room as an argument; to follow several, use --room for each")
		}
		typed = c.Args().Slice()
	}
	for _, name := range typed {
		if name == "" {
			continue
		}
		room, err := parseRoom(c, name, asAccount)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(rooms, room) {
			rooms = append(rooms, room)
		}
	}
	switch {
	case len(rooms) == 0:
		return nil, cmdline.Usagef("px tail requires a room; px tail --help shows an example")
	case len(rooms) > 1 && c.String("since") != "":
		return nil, cmdline.Usagef("--since is a position in one room; run px tail once for each room")
	}
	return rooms, nil
}

// tailTime returns the time with which px tail begins a line. A terminal also gets the date, unless that is today.
func tailTime(c *cli.Context, unixMilli int64) string {
	at, today := timeInUserZone(c, unixMilli), timeInUserZone(c, time.Now().UnixMilli())
	if at.Format(time.DateOnly) != today.Format(time.DateOnly) && cmdline.IsTerminal(c.App.Writer) {
		return at.Format("2006-01-02 15:04 ")
	}
	return at.Format("15:04 ")
}

// printRecord prints a message or topic, and begins each line with before. With --json, it prints an object with the
// position pos, which for a reassembled message is that of the last part.
func printRecord(c *cli.Context, pos comms.Position, before, room string, r comms.Record) (err error) {
	author := markup.Clean(r.User)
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
		_, err = fmt.Fprintf(c.App.Writer, "%s* %s set the topic: %s\n", before, author, markup.Clean(r.Content))
	default:
		if to, text, isReply := r.Answer(); isReply && cmdline.IsTerminal(c.App.Writer) {
			author, r.Content = fmt.Sprintf("%s (to %s #%d)", author, to.User, to.Seq), text
		}
		_, err = fmt.Fprintln(c.App.Writer, textio.FormatRecord(before, author, r))
		printDownloadHint(c, room, r)
	}
	return err
}

// printDownloadHint prints the command that downloads a message's file, if it has one. The hint goes to standard error,
// so that scripts read one line per message. px tail prints it only on a terminal, because its errors may go to a log.
func printDownloadHint(c *cli.Context, room string, r comms.Record) {
	if file, ok := r.Fields.File(); ok && (c.Command.Name == "search" || cmdline.IsTerminal(c.App.ErrWriter)) {
		fmt.Fprintf(c.App.ErrWriter, "px: to download %q, run %s > FILE\n", file.Name, downloadCommand(c, room, r.Seq))
	}
}

// downloadCommand returns the command that downloads a message's file, with the server and the login of c.
func downloadCommand(c *cli.Context, room string, seq uint64) string {
	command := fmt.Sprintf("get %s %d", room, seq)
	if remoteUserFrom(c.Context) != nil {
		return "ssh HOST " + command
	}
	for _, flag := range []string{"router", "tls-ca", "user", "key"} {
		if c.IsSet(flag) {
			command += " --" + flag + " " + syntax.ShellQuote(c.String(flag))
		}
	}
	if c.Bool("tls") {
		command += " --tls"
	}
	return "px " + command
}
