package main

import (
	"cmp"
	"context"
	"errors"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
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
