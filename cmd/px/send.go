package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/pipe"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

func sendCommand() *cli.Command {
	return &cli.Command{
		Name: "send", Usage: "send a message, or each line of standard input", UsageText: "px send --room ROOM [OPTIONS] [TEXT | -]\npx send --to NAME [OPTIONS] [TEXT | -]\npx send --room ROOM --file PATH [OPTIONS] [TEXT | -]\nexample: px send --room general Hello there\nexample: px send --user ada --room general --file shot.png\nexample: make 2>&1 | px send --room ci --whole",
		Description: "If TEXT is omitted or is \"-\", each line of standard input is sent as a message. Terminal colour codes are removed. If a program " +
			"overwrites a line, for example to draw a progress bar, only the line's final text is sent. Blank lines are skipped, and long lines are split into several " +
			"messages. If a line cannot be sent, px send reports that line, continues with the next one, and finally exits with status 1.\n\n" +
			"Clients display standard input literally, so *, _ and other markup stay as the program printed them. " +
			"Links, mentions and polls still work. With --markdown, clients format the input as they format TEXT.\n\n" +
			"Invalid bytes and control characters become U+FFFD. UTF-16 requires a byte order mark. Lines end with LF, CR or CR LF, but if the " +
			"input contains any LF, a lone CR overwrites the line. Input that has only CRs is therefore held back until an LF arrives, the " +
			"input ends or 4 MiB have accumulated. px client --plain converts piped text in the same way, but rejects an overlong slash command. " +
			"While throttled, px send buffers 4 MiB in memory and up to 1 GiB in a temporary file.\n\n" +
			"px send stops before the end of its input if it is interrupted, times out or cannot log in. It also stops if the " +
			"router's address now leads to a different cluster. Whenever it stops early, it reports the last line that was stored.\n\n" +
			"With --whole, all of standard input is one message of up to 256 KiB. A message over 16 KiB is stored in several parts. " +
			"px client displays the parts as one message.\n\n" +
			"With --file, px send shares a file up to the size that px file-limit prints, with any TEXT as its caption. To read that caption from standard input, pass \"-\" as TEXT. Sharing a file " +
			"requires an account. To download a shared file, use px get. See px help bots.\n\n" +
			"With --id, the command is idempotent: repeating it stores no duplicates. Each line of standard " +
			"input gets its own message ID: if --id is \"job\", the IDs are job, job.2, job.3 and so on. Duplicates are detected per user, so repeat the command with the same " +
			"--user. Without --user, px derives a guest name from --id, so a repeated command sends as the same guest.\n\n" +
			"Put all flags before TEXT. If TEXT begins with \"-\" or contains a flag name such as --json, put the argument \"--\" before TEXT. px then treats everything after \"--\" as text.\n\n" +
			"--json prints one object for each stored message, or for each part of a long message. The object has the keys \"room\", \"id\", \"seq\" (the message number " +
			"in the room) and \"epoch\" (a counter that increases each time a shard starts serving the room).",
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("room", "", "send to `ROOM`"), cmdline.StringFlag("to", "", "send a direct message to user `NAME`; requires an account"),
			cmdline.StringFlag("user", "", "send as user `NAME`. By default, px sends as a guest. For --to, --file and private rooms, the default is this device's account"), keyFlag(),
			// --id has no environment variable, which would give all messages of a script the same ID.
			&cli.StringFlag{Name: "id", Usage: "give the message this `ID`, so that repeating the command stores no duplicate. An ID has 1 to 64 characters from A-Z, a-z, 0-9, '-', '_' and '.'"},
			&cli.Uint64Flag{Name: "reply-to", Usage: "reply to message `NUMBER`; if the input has several lines, only the first line is sent as a reply", DefaultText: "none"},
			&cli.Int64Flag{Name: "reply-time", Usage: "with --reply-to, that message's time in Unix `MILLISECONDS`. " +
				"The reply is rejected if a restore has given the number to another message", DefaultText: "none"},
			&cli.BoolFlag{Name: "in-thread", Usage: "with --reply-to, display the reply only in its thread, " +
				"and not in the room. Every line of the input is then a reply", DisableDefaultText: true},
			&cli.BoolFlag{Name: "here", Usage: "notify all users who are connected to the room. The first text that the command sends must contain @here, and the sender must have an account", DisableDefaultText: true},
			&cli.BoolFlag{Name: "everyone", Usage: "like --here, but notify all members of the room. " +
				"The text must contain @channel or @everyone", DisableDefaultText: true},
			&cli.StringFlag{Name: "file", Usage: "share the file at `PATH`; if PATH is \"-\", read the file's content from standard input"},
			&cli.StringFlag{Name: "file-name", Usage: "`NAME` under which the file is shared (default: the last part of its path)"},
			cmdline.BoolFlag("whole", "send standard input as one message instead of line by line"),
			cmdline.BoolFlag("markdown", "let clients format standard input, as they format TEXT"),
			&cli.DurationFlag{Name: "timeout", Usage: "fail if sending has not finished after `TIME`, such as 30s", DefaultText: "never", EnvVars: []string{cmdline.EnvName("timeout")}},
			&cli.BoolFlag{Name: "skip-rejected", Usage: "if the room rejects a message, for example from a muted user, " +
				"print why but exit with status 0. Outages and rejected logins still fail", DisableDefaultText: true},
			linesJSONFlag(),
		},
		Action: runSend,
	}
}

func runSend(c *cli.Context) error {
	room, user, err := sendTarget(c)
	if err != nil {
		return err
	}
	text := textformat.NormalizeBreaks(strings.Join(c.Args().Slice(), " "))
	if c.Args().Present() && comms.IsBlank(text) {
		return cmdline.Usagef("the message is empty")
	}
	if c.Bool("in-thread") && c.Uint64("reply-to") == 0 {
		return cmdline.Usagef("--in-thread requires --reply-to NUMBER")
	}
	if c.IsSet("reply-time") && c.Uint64("reply-to") == 0 {
		return cmdline.Usagef("--reply-time requires --reply-to NUMBER")
	}
	file, err := fileToSend(c)
	if err == nil && file != nil {
		user, err = asAccount.requireUser(c)
	}
	if err != nil {
		return err
	}
	if file != nil && file.CaptionInInput {
		text = ""
	}
	id := c.String("id")
	if id != "" && !comms.IsPrivate(room) {
		user = cmp.Or(user, botName(), guestNameForID(id))
	}
	connect := func(ctx context.Context) (*client.Session, error) {
		l, err := logIn(ctx, c, forRoom(room), client.Options{User: user})
		return l.session, err
	}
	err = pipe.Send(c.Context, connect, pipe.SendOptions{
		Room: room, Text: text, Input: c.App.Reader, Whole: c.Bool("whole"), Markdown: c.Bool("markdown"), File: file,
		ID: id, ReplyTo: c.Uint64("reply-to"), ReplyTime: c.Int64("reply-time"), InThread: c.Bool("in-thread"),
		SkipRejected: c.Bool("skip-rejected"), WarnOfOutsiders: cmdline.IsTerminal(c.App.ErrWriter),
		Here: c.Bool("here"), Everyone: c.Bool("everyone"), Timeout: c.Duration("timeout"),
		NoTempFile: remoteUserFrom(c.Context) != nil, // Many SSH users could fill the gateway's disk.
		Notices:    c.App.ErrWriter,
		WaitNotice: func() *time.Timer { return startWaitNotice(c, shardWaitText(room)) },
		BeforeRead: func() { printTypingHint(c) },
		Stored:     func(m client.Message) error { return printStored(c, m) },
	})
	if err == nil && file != nil {
		return checkInputUnused(c, file)
	}
	return err
}

// printTypingHint explains px send to a user who types its input.
func printTypingHint(c *cli.Context) {
	switch isTyped := cmdline.IsTerminal(c.App.Reader); {
	case isTyped && c.Bool("whole"):
		fmt.Fprintln(c.App.ErrWriter, "px: everything that you type is one message; Ctrl-D sends it")
	case isTyped:
		fmt.Fprintln(c.App.ErrWriter, "px: each line that you type is a message; Ctrl-D exits")
	}
}

// printStored prints an acknowledged message if --json is set.
func printStored(c *cli.Context, m client.Message) error {
	if !c.Bool("json") {
		return nil
	}
	return json.NewEncoder(c.App.Writer).Encode(struct {
		Room  string `json:"room"`
		ID    string `json:"id"`
		Seq   uint64 `json:"seq"`
		Epoch uint64 `json:"epoch"`
	}{m.Room, m.ID, m.Seq, m.Epoch})
}

// guestNameForID derives a guest name from a message ID. IDs are deduplicated per user, so a retry must use the same
// name.
func guestNameForID(id string) string {
	sum := sha256.Sum256([]byte(id))
	return strings.ToLower(base32.HexEncoding.EncodeToString(sum[:])[:8])
}

// sendTarget returns the room that px send posts to, and the user. An empty user means a guest.
func sendTarget(c *cli.Context) (room, user string, err error) {
	to := c.String("to")
	if to == "" {
		if err := cmdline.RequireFlag(c, "room"); err != nil {
			return "", "", err
		}
		room, err = parseRoom(c, c.String("room"), asAccount)
		if err == nil && comms.IsPersonal(room) { // No client would display the message.
			err = cmdline.Usagef("%s holds an account's settings; --room requires a room, or @ and the name of another user", room)
		}
		return room, c.String("user"), err
	}
	if user, err = asAccount.requireUser(c); err == nil {
		err = rejectCombination(c, "to", "room")
	}
	if err == nil {
		err = checkAccountNames("--to", to)
	}
	if room = comms.Conversation(user, to); err == nil && comms.CheckRoomName(room) != nil {
		err = cmdline.Usagef("--to requires the name of one other user")
	}
	if err != nil {
		return "", "", err
	}
	return room, user, nil
}
