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
		Name: "create", Usage: "create a room", UsageText: "px create [OPTIONS] ROOM\nexample: px create --topic 'Bread and butter' baking",
		Description: "--private creates a room that only you and invited users can see. px adds a random suffix to the name of a private room, and " +
			"prints the full name, such as board~k3f9q2x7. Pass this full name to other commands. Creating a private room requires an " +
			"account: see px user register. An existing public room cannot be converted to a private room.\n\n" +
			"Without --user, px creates a room that has no owner. If the server rejects guests, as a private server does, px uses the " +
			"cluster secret for this.\n\n" +
			"--json prints an object with the key \"room\" (the room's full name).",
		Flags: append([]cli.Flag{
			cmdline.RoomFlag(), cmdline.IgnoreEnvironment(objectJSONFlag()), routerFlag(),
			cmdline.StringFlag("topic", "", "set the room's topic to `TEXT`"), cmdline.BoolFlag("private", "create a private room; an existing room cannot be made private"),
			cmdline.StringFlag("invite", "", "with --private: invite these users to the new room; `NAMES` is a comma-separated list of usernames"),
			cmdline.StringFlag("user", "", "create the room as user `NAME`. If this user has an account, the user becomes the room's owner. With --private, the default is this device's account"), keyFlag(),
		}, secretFlags()...),
		Action: func(c *cli.Context) error {
			room, err := roomArg(c, need{})
			switch {
			case err != nil:
			case c.Bool("private"):
				return createPrivate(c, room)
			case c.String("invite") != "":
				err = cmdline.Usagef("--invite requires --private; anyone can join a public room")
			}
			if err != nil {
				return err
			}
			return runLoggedIn(c, asAnyone, room, func(ctx context.Context, l login) error {
				if err := l.Create(ctx, room, c.String("topic")); err != nil {
					return err
				}
				warnOfNamesakes(ctx, c, l.session, room)
				if !c.Bool("json") {
					return nil
				}
				return printJSON(c, map[string]string{"room": room})
			})
		},
	}
}

// createPrivate creates a private room, prints its full name, and invites the users in --invite.
func createPrivate(c *cli.Context, title string) error {
	user, err := asAccount.requireUser(c)
	if err != nil {
		return err
	}
	room := comms.NewPrivateRoom(title)
	if err := comms.CheckRoomName(room); err != nil {
		return cmdline.Usagef("the name %s is too long for a private room; use at most 55 characters", title)
	}
	invited := strings.FieldsFunc(c.String("invite"), func(r rune) bool { return r == ',' || r == ' ' })
	if err := checkAccountNames("--invite", invited...); err != nil {
		return err
	}
	l, err := logIn(c.Context, c, asAccount, client.Options{EventBuffer: -1})
	if err != nil {
		return err
	}
	s := l.session
	defer s.Close()
	defer startWaitNotice(c, shardWaitText(room)).Stop()
	return askWithTimeout(c, room, func(ctx context.Context) error {
		if err := s.Create(ctx, room, c.String("topic")); err != nil {
			return err
		}
		var failed []error // One failure does not stop the other invitations.
		if c.Bool("json") {
			failed = append(failed, printJSON(c, map[string]string{"room": room}))
		} else {
			fmt.Fprintln(c.App.Writer, room)
		}
		entry := comms.Fact{Key: comms.FactRoom + room, Value: "yes"}
		if err := s.SetFact(ctx, comms.PersonalRoom(user), entry); err != nil {
			fmt.Fprintf(c.App.ErrWriter, "px: the room is not in your room list yet (%v); /join %s adds it\n", err, room)
		}
		for _, name := range invited {
			if err := s.Invite(ctx, name, room); err != nil {
				failed = append(failed, fmt.Errorf("cannot invite %s: %w", name, err))
			}
		}
		return errors.Join(failed...)
	})
}
