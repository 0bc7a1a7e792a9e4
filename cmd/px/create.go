package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func createCommand() *cli.Command {
	return &cli.Command{
		Name: "create", Usage: "create a room", UsageText: "px create [OPTIONS] ROOM\nexample: px create --description 'Bread and butter' baking",
		Description: "--private makes a room that exists only for you and those whom you invite, and prints its whole name. It\n" +
			"takes a name of your own: see px people.",
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("description", "", "`TEXT` that describes the room"), cmdline.BoolFlag("private", "make a private room"),
			cmdline.StringFlag("invite", "", "`NAMES` of people to invite to the private room, separated by commas"),
			cmdline.StringFlag("user", "", "`NAME` of who makes the room, and owns it if it is a name of their own (default for a private room: the one in px client)"), keyFlag(),
		},
		Action: func(c *cli.Context) error {
			room, err := roomArg(c)
			switch {
			case err != nil:
			case c.Bool("private"):
				return createPrivate(c, room)
			case c.String("invite") != "":
				err = cmdline.Usagef("--invite is for private rooms: add --private, or tell people the room's name")
			}
			if err != nil {
				return err
			}
			return queryAs(c, c.String("user"), room, func(ctx context.Context, s *client.Session) error {
				return s.Create(ctx, room, c.String("description"))
			})
		},
	}
}

// createPrivate creates a private room, prints its full name, and invites the users in --invite.
func createPrivate(c *cli.Context, title string) error {
	user, err := accountName(c)
	if err != nil {
		return err
	}
	room := comms.NewPrivateRoom(title)
	if err := comms.CheckRoomName(room); err != nil {
		return cmdline.Usagef("%s is too long a name for a private room", title)
	}
	invited := strings.FieldsFunc(c.String("invite"), func(r rune) bool { return r == ',' || r == ' ' })
	if err := checkAccountNames("--invite", invited...); err != nil {
		return err
	}
	s, err := connectAccount(c.Context, c, client.Options{User: user, EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	defer startWaitNotice(c, shardWaitText(room)).Stop()
	return askWithTimeout(c, room, func(ctx context.Context) error {
		if err := s.Create(ctx, room, c.String("description")); err != nil {
			return err
		}
		fmt.Fprintln(c.App.Writer, room)
		var failed []error // One failure does not stop the other invitations.
		for _, name := range invited {
			if err := s.Invite(ctx, name, room); err != nil {
				failed = append(failed, fmt.Errorf("%s is not invited: %w", name, err))
			}
		}
		return errors.Join(failed...)
	})
}
