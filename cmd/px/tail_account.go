package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/pipe"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// This file has the forms of px tail that follow an account instead of named rooms.

const inboxHelp = `--inbox prints the messages that address the account, in all its present and future rooms: direct messages, mentions,
replies, replies in its threads, and @channel. The account stores what was printed, and the next run continues there. After a crash,
the last messages can be printed again. With --json, each object has these keys:

  type              "message", "edit" or "gap" (messages are missing); with --all also "delete", "reaction" and "unreaction"
  reason            "direct", "mention", "reply", "thread" or "everyone"
  cursor            identifies the event
  room, seq, thread the room, the message's number and, for a reply, the number of its thread's first message
  user, own, bot    the author, and whether that is an account and a bot
  time, text, file  as above; "text" is whole, however long it is
  files             for a comment, the messages of its files

--exec runs a shell command for each event instead, with that object on its standard input. The event counts as handled once the
command succeeds. If it fails, px tail exits with status 1, and the next run begins with that event.`

// connectBot logs in to the account of --user.
func connectBot(c *cli.Context) (*bot.Bot, error) {
	return bot.New(c.Context, func(ctx context.Context) (*client.Session, error) {
		l, err := logIn(ctx, c, asAccount, client.Options{})
		return l.session, err
	})
}

// tailInbox runs px tail --inbox.
func tailInbox(c *cli.Context) error {
	b, err := connectBot(c)
	if err != nil {
		return err
	}
	defer b.Close()
	printed := 0
	err = b.Follow(c.Context, bot.InboxOptions{All: c.Bool("all")}, func(e bot.Event) error {
		err := handleInboxEvent(c, b.User(), e)
		if printed++; err == nil && printed == c.Int("count") {
			return bot.Stop
		}
		return err
	})
	switch {
	case errors.Is(err, bot.Stop):
		return nil
	case c.Context.Err() != nil:
		return service.ErrInterrupted
	}
	return err
}

// runForEvent runs the command of --exec.
func runForEvent(c *cli.Context, e bot.Event) error {
	line, _ := json.Marshal(e) // This type cannot fail.
	command := exec.CommandContext(c.Context, "sh", "-c", c.String("exec"))
	command.Stdin, command.Stdout, command.Stderr = bytes.NewReader(append(line, '\n')), os.Stdout, os.Stderr
	if err := command.Run(); err != nil { // A wrapped error would determine px's own exit status.
		return fmt.Errorf("the command of --exec failed (%v), so the event %s stays in the inbox; "+
			"to skip it, make the command exit with status 0 for the event with that cursor", err, e.Cursor)
	}
	return nil
}

func handleInboxEvent(c *cli.Context, user string, e bot.Event) (err error) {
	if c.String("exec") != "" {
		return runForEvent(c, e)
	}
	if c.Bool("json") {
		return printJSON(c, e)
	}
	room, text := "#"+comms.RoomTitle(e.Room, user)+" ", e.Text
	switch e.Type {
	case bot.TypeGap:
		why := cmp.Or(text, "they were removed, or belong to a loop between bots")
		_, err = fmt.Fprintf(c.App.ErrWriter, "px: some messages of %sare missing: %s\n", room, why)
		return err
	case bot.TypeMessage:
	default:
		text = fmt.Sprintf("(%s of #%d) %s", e.Type, e.Seq, text)
	}
	_, err = fmt.Fprintln(c.App.Writer, textio.FormatWithPrefix(room+tailTime(c, e.Time), markup.Clean(e.User), text))
	return err
}

// tailDirect runs px tail --direct.
func tailDirect(c *cli.Context) error {
	l, err := logIn(c.Context, c, asAccount, client.Options{})
	if err != nil {
		return err
	}
	s := l.session
	defer s.Close()
	printMessage := func(m client.Message) error {
		before := "#" + comms.RoomTitle(m.Room, s.User()) + " " + tailTime(c, m.Time)
		return printRecord(c, comms.Position{Seq: m.Seq, Epoch: m.Epoch}, before, m.Room, m.Record)
	}
	if !c.Bool("no-follow") {
		return pipe.TailDirect(c.Context, s, pipe.DirectOptions{User: s.User(), Count: c.Int("count"), Notices: c.App.ErrWriter, Print: printMessage})
	}
	opts := tailOptions(c)
	opts.Print = func(_ comms.Position, m client.Message) error { return printMessage(m) }
	if opts.Rooms, err = readablePrivateRooms(c.Context, s); err != nil || len(opts.Rooms) == 0 {
		return err
	}
	return pipe.Tail(c.Context, s, opts)
}

// readablePrivateRooms returns the user's conversations and private rooms, except those that have removed the user.
func readablePrivateRooms(ctx context.Context, s *client.Session) (rooms []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout())
	defer cancel()
	facts, err := s.Facts(ctx, comms.PersonalRoom(s.User()))
	for _, room := range slices.Sorted(maps.Keys(roomlist.Rooms(facts))) {
		if !comms.IsPrivate(room) {
			continue
		}
		_, err := s.Facts(ctx, room)
		if err != nil && !refusal.Is(err) {
			return nil, err
		}
		if err == nil {
			rooms = append(rooms, room)
		}
	}
	return rooms, err
}
