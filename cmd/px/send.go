package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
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

// maxInFlight is the maximum number of unacknowledged messages in px send.
const maxInFlight = 256

func runSend(c *cli.Context) error {
	room, user, err := sendTarget(c)
	if err != nil {
		return err
	}
	text := strings.Join(c.Args().Slice(), " ")
	if c.Args().Present() && comms.IsBlank(text) {
		return cmdline.Usagef("there is nothing in the text to send")
	}
	ctx, giveUp := context.WithCancelCause(c.Context)
	defer giveUp(nil)
	if d := c.Duration("timeout"); d > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d)
		defer cancel()
	}
	id := c.String("id")
	if id != "" && !comms.IsPrivate(room) {
		user = cmp.Or(user, guestNameForID(id))
	}
	s, err := connectFor(ctx, c, room, client.Options{User: user})
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // never fails
	acks, refusals := make(chan client.Message, maxInFlight), make(chan client.SendFailed, maxInFlight)
	go func() {
		var outage tui.Outage
		var refused error // why the routers now reject the user
		for {
			select {
			case <-outage.Due:
				printOutage(c, &outage)
			case e, ok := <-s.Events():
				if !ok {
					return
				}
				switch e := e.(type) {
				case client.Message:
					if e.Mine {
						acks <- e
					}
				case client.SendFailed:
					refusals <- e
				case client.Left: // All unstored messages have been reported as failed.
					if refused != nil {
						giveUp(refused)
					}
				default:
					if err := fatalSessionError(e); errors.Is(err, client.ErrAnotherCluster) {
						giveUp(err)
					} else if err != nil {
						refused = err
					}
					recordOutage(c, &outage, e)
				}
			}
		}
	}()
	notice := startWaitNotice(c, shardWaitText(room))
	err = s.Join(ctx, room, nil)
	if to := c.String("to"); err == nil && to != "" {
		err = s.Invite(ctx, to, room)
	}
	var to comms.Answer
	if err == nil {
		to, err = replyTarget(ctx, s, room, c.Uint64("answer"))
	}
	notice.Stop()
	if err != nil {
		switch {
		case c.Context.Err() != nil:
			fmt.Fprintln(c.App.ErrWriter, "px: interrupted: nothing was sent")
			return service.ErrInterrupted
		case errors.Is(context.Cause(ctx), client.ErrAnotherCluster):
			return fmt.Errorf("%w: nothing was sent", context.Cause(ctx))
		case ctx.Err() != nil:
			nothing := fmt.Errorf("#%s could not be joined within %s: nothing was sent", room, c.Duration("timeout"))
			if refused := (*client.RefusedError)(nil); errors.As(err, &refused) {
				return fmt.Errorf("%w: %w", nothing, refused)
			}
			return nothing
		}
		return err
	}
	return (&sender{c: c, ctx: ctx, session: s, room: room, text: text, id: id, replyTo: to, posted: map[string]int{}}).run(acks, refusals)
}

// replyTarget returns the reference for a reply to message seq. If seq is 0, it returns the zero value.
func replyTarget(ctx context.Context, s *client.Session, room string, seq uint64) (to comms.Answer, err error) {
	if seq == 0 {
		return to, nil
	}
	page, err := s.History(ctx, comms.History{Room: room, From: seq, Limit: 1})
	if err != nil {
		return to, err
	}
	if len(page.Records) == 0 || page.Records[0].Seq != seq {
		return to, fmt.Errorf("#%s has no message %d to be answered", room, seq)
	}
	return comms.Answer{User: page.Records[0].User, Seq: seq}, nil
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
		room, err = roomName(c.String("room"))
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
