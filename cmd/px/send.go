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
)

func sendCommand() *cli.Command {
	return &cli.Command{
		Name: "send", Usage: "send a message, or each line of standard input", UsageText: "px send --room ROOM [OPTIONS] [TEXT | -]\npx send --to NAME [OPTIONS] [TEXT | -]\nexample: px send --room general Hello there",
		Description: "Without a text, or with - in its place, each line of standard input is sent as a message, as a terminal\n" +
			"shows it: without colours, and with the last state of a progress line. Blank lines are skipped, and a line that\n" +
			"is too long for a message becomes several. A line that cannot be sent is named, and px send reads on and ends\n" +
			"with 1. If it is interrupted or times out, the user's name is refused, or another cluster answers at the\n" +
			"router's address, it says up to which line everything is stored.\n\n" +
			"With --whole, all of standard input is one message, of up to 256 KiB: px send --room go --whole < build.log.\n" +
			"What is longer than 16 KiB is stored in parts, which px client shows as one.\n\n" +
			"With --id, repeating the same command stores nothing twice, as when a job is started again. Lines of standard\n" +
			"input get the ids ID, ID.2, ID.3 and so on. An id belongs to a user: without --user, the name is made from it.\n\n" +
			"Flags go before the text. Put -- in front of a text that begins with - or contains a flag.\n\n" +
			"--json prints one object per line for each stored message, or part of one: room, id (of the message), seq (its\n" +
			"number in the room), epoch (goes up each time a shard takes over the room).",
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("room", "", "`ROOM` to send to"), cmdline.StringFlag("to", "", "`NAME` of a person who alone is to read it. That takes a name of your own: see px people"),
			cmdline.StringFlag("user", "", "`NAME` to use (default: a guest name; with --to and in a private room, the one in px client)"), keyFlag(),
			// --id has no environment variable, which would give all messages of a script the same ID.
			&cli.StringFlag{Name: "id", Usage: "`ID` of the message, 1 to 64 of A-Z, a-z, 0-9, '-', '_' and '.': it is stored once, however often it is sent"},
			&cli.Uint64Flag{Name: "answer", Usage: "answer the message with this `NUMBER`; of several lines, the first does", DefaultText: "none"},
			cmdline.BoolFlag("whole", "send standard input as one message, and not line by line"),
			&cli.DurationFlag{Name: "timeout", Usage: "give up after this long", DefaultText: "never", EnvVars: []string{cmdline.EnvName("timeout")}},
			cmdline.JSONFlag("print an object for each message stored"),
		},
		Action: runSend,
	}
}

func runSend(c *cli.Context) error {
	room, user, err := sendTarget(c)
	if err != nil {
		return err
	}
	text := strings.Join(c.Args().Slice(), " ")
	if c.Args().Present() && comms.IsBlank(text) {
		return cmdline.Usagef("there is nothing in the text to send")
	}
	id := c.String("id")
	if id != "" && !comms.IsPrivate(room) {
		user = cmp.Or(user, guestNameForID(id))
	}
	connect := func(ctx context.Context) (*client.Session, error) {
		return connectForRoom(ctx, c, room, client.Options{User: user})
	}
	return pipe.Send(c.Context, connect, pipe.SendOptions{
		Room: room, Invite: c.String("to"), Text: text, Input: c.App.Reader, Whole: c.Bool("whole"),
		ID: id, ReplyTo: c.Uint64("answer"), Timeout: c.Duration("timeout"),
		NoTempFile: remoteUserFrom(c.Context) != nil, // Many SSH users could fill the gateway's disk.
		Notices:    c.App.ErrWriter,
		WaitNotice: func() *time.Timer { return startWaitNotice(c, shardWaitText(room)) },
		BeforeRead: func() { printTypingHint(c) },
		Stored:     func(m client.Message) error { return printStored(c, m) },
	})
}

// printTypingHint explains px send to a user who types its input.
func printTypingHint(c *cli.Context) {
	switch isTyped := cmdline.IsTerminal(c.App.Reader); {
	case isTyped && c.Bool("whole"):
		fmt.Fprintln(c.App.ErrWriter, "px: all that you type is one message; Ctrl-D sends it")
	case isTyped:
		fmt.Fprintln(c.App.ErrWriter, "px: each line that you type is a message; Ctrl-D ends")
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
		room, err = parseRoomName(c.String("room"))
		return room, c.String("user"), err
	}
	if user, err = accountName(c); err == nil {
		err = rejectCombination(c, "to", "room")
	}
	if err == nil {
		err = checkAccountNames("--to", to)
	}
	if room = comms.Conversation(user, to); err == nil && comms.CheckRoomName(room) != nil {
		err = cmdline.Usagef("--to takes the name of one other person")
	}
	if err != nil {
		return "", "", err
	}
	return room, user, nil
}
