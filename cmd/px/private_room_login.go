package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// This file has the helpers that px create, px send, px tail and px search use for private rooms.

// connectAccount is like dial, but fails unless the session is logged in to an account. It repeats the registration,
// because the router may not yet know an account that was just registered.
func connectAccount(ctx context.Context, c *cli.Context, opts client.Options) (*client.Session, error) {
	opts.Claim = true
	s, err := dial(ctx, c, c.String("router"), opts)
	if err == nil && !s.Own() {
		s.Close()
		if remoteUserFrom(ctx) != nil {
			return nil, errGuest
		}
		return nil, errors.New(chat.AccountRequiredText("px user register " + opts.User))
	}
	return s, err
}

// connectForRoom logs in to access a room. Guests cannot enter private rooms, so for those it logs in as accountName.
func connectForRoom(ctx context.Context, c *cli.Context, room string, opts client.Options) (*client.Session, error) {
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

// chosenAccount returns the account for an action that guests cannot take: the SSH user, else --user, else the bot of
// the token, else the last user of px client. It returns "" if there is none.
func chosenAccount(c *cli.Context) string {
	if v := remoteUserFrom(c.Context); v != nil {
		return v.user
	}
	return cmp.Or(userOrBot(c), profile.LastUser())
}

// accountName returns the chosenAccount for use in private rooms.
func accountName(c *cli.Context) (string, error) {
	switch user := chosenAccount(c); {
	case user != "":
		return user, nil
	case remoteUserFrom(c.Context) != nil:
		return "", errGuest
	}
	return "", cmdline.Usagef("px %s requires --user for private rooms and direct messages", c.Command.Name)
}

// checkAccountNames returns a usage error if one of a flag's names is not a valid account name.
func checkAccountNames(flag string, names ...string) error {
	for _, name := range names {
		if err := comms.CheckOwnName(name); err != nil {
			return cmdline.Usagef("%s: %s", flag, err)
		}
	}
	return nil
}

// privateNamesakes returns the full names of the user's private rooms that clients display as room.
func privateNamesakes(c *cli.Context, user, room string) (matches []string, err error) {
	if user == "" {
		return nil, nil
	}
	err = queryAs(c, user, "", func(ctx context.Context, s *client.Session) error {
		facts, err := query.PersonalFacts(ctx, s)
		for listed := range roomlist.Rooms(facts) {
			if listed != room && comms.RoomPeople(listed) == nil && comms.RoomTitle(listed, user) == room {
				matches = append(matches, listed)
			}
		}
		return err
	})
	slices.Sort(matches)
	return matches, err
}

// withFullNameHint corrects the error of a command that was given a private room's short name. Commands never resolve such a
// name, because anyone can create a public namesake.
func withFullNameHint(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		err := action(c)
		typed := c.Args().First()
		if c.IsSet("room") { // px tail accepts the flag several times.
			typed = cmp.Or(strings.Join(c.StringSlice("room"), ","), c.String("room"))
		}
		room, invalid := parseRoomName(typed)
		if invalid != nil || comms.IsPrivate(room) || refusal.Code(err) != comms.CodeNoRoom {
			return err
		}
		matches, _ := privateNamesakes(c, chosenAccount(c), room) // Without them, the original error stands.
		if len(matches) == 0 {
			return err
		}
		failure, _, _ := strings.Cut(err.Error(), "; ") // Its advice is for a public room.
		return fmt.Errorf("%s; for your private room, use its full name %s", failure, strings.Join(matches, " or "))
	}
}
