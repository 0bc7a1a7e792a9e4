package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui"
	"positivity-exchange/comms"
)

// This file has the helpers that px create, px send, px tail and px search use for private rooms.

// connectAccount is like dial, but fails unless the session is logged in to an account. It repeats the registration,
// because the router may not yet know an account that was just registered.
func connectAccount(ctx context.Context, c *cli.Context, opts client.Options) (*client.Session, error) {
	opts.Claim = true
	s, err := dial(ctx, c, c.String("router"), opts)
	if err == nil && !s.Own() {
		s.Close() //nolint:errcheck // never fails
		if remoteUserFrom(ctx) != nil {
			return nil, errGuest
		}
		return nil, errors.New(tui.ForOwners("px people claim " + opts.User))
	}
	return s, err
}

// connectFor logs in to access a room. Guests cannot enter private rooms, so for those it logs in as accountName.
func connectFor(ctx context.Context, c *cli.Context, room string, opts client.Options) (*client.Session, error) {
	if !comms.IsPrivate(room) {
		return dial(ctx, c, c.String("router"), opts)
	}
	user, err := accountName(c)
	if err != nil {
		return nil, err
	}
	opts.User = user
	return connectAccount(ctx, c, opts)
}

// accountName returns the account to use in private rooms: the SSH user, else --user, else the last user of px
// client.
func accountName(c *cli.Context) (string, error) {
	if v := remoteUserFrom(c.Context); v != nil && v.user == "" {
		return "", errGuest
	} else if v != nil {
		return v.user, nil
	}
	user := cmp.Or(c.String("user"), profile.LastUser())
	if user == "" {
		return "", usagef("px %s needs --user to know who you are", c.Command.Name)
	}
	return user, nil
}

// sendTarget returns the room that px send posts to, and the user. An empty user means a guest.
func sendTarget(c *cli.Context) (room, user string, err error) {
	to := c.String("to")
	if to == "" {
		if err := requireFlag(c, "room"); err != nil {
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
		err = usagef("--to takes the name of one other person")
	}
	if err != nil {
		return "", "", err
	}
	return room, user, nil
}

// createPrivate creates a private room, prints its full name, and invites the users in --invite.
func createPrivate(c *cli.Context, title string) error {
	user, err := accountName(c)
	if err != nil {
		return err
	}
	room := comms.NewPrivateRoom(title)
	if err := comms.CheckRoomName(room); err != nil {
		return usagef("%s is too long a name for a private room", title)
	}
	invited := strings.FieldsFunc(c.String("invite"), func(r rune) bool { return r == ',' || r == ' ' })
	if err := checkAccountNames("--invite", invited...); err != nil {
		return err
	}
	s, err := connectAccount(c.Context, c, client.Options{User: user, EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // never fails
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

// checkAccountNames returns a usage error if one of a flag's names is not a valid account name.
func checkAccountNames(flag string, names ...string) error {
	for _, name := range names {
		if err := comms.CheckOwnName(name); err != nil {
			return usagef("%s: %s", flag, err)
		}
	}
	return nil
}
