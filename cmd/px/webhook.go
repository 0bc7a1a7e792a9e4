package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

const webhookCreateHelp = `Prints a URL. Text that is posted to the URL appears in ROOM as a message from NAME:
  curl -d "backup done" URL

Each run of this command creates another webhook, which can only post to ROOM. NAME is normally your own account.
With the cluster secret, or an operator's account in --user, NAME can also be an unregistered name. px then creates an account
of that name, which has only webhooks.

Anyone who reaches the router's webhook port can read, without a token, the web pages of published rooms and the history of every
public room. To require a token for the history, run the router with --anonymous-read off.

--json prints an object with the keys "user", "room", "url" and, with --read, "token".`

func webhookCommand() *cli.Command {
	const access = "Requires the account's key on this device, an operator's account with --user, or the cluster secret."
	return &cli.Command{
		Name: "webhook", Usage: "create, list and revoke webhooks and read tokens",
		UsageText:   "px webhook COMMAND [OPTIONS] NAME\nexample: px webhook create alerts ops",
		Description: "Webhooks let integrations such as curl and Alertmanager post over HTTP. They require a router with --webhook-listen. See px help webhooks.",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "create a webhook and print its URL",
				UsageText: "px webhook create [OPTIONS] NAME ROOM\nexample: px webhook create alerts ops", Description: webhookCreateHelp,
				Flags: webhookCreateFlags(), Action: runWebhookCreate,
			}, {
				Name: "list", Usage: "list the webhooks and read tokens of an account",
				UsageText: "px webhook list [OPTIONS] NAME\nexample: px webhook list alerts", Description: access + "\n\n" + deviceJSON,
				Flags: append(moderatorFlags(), linesJSONFlag()), Action: withAccountName(listDevices(isWebhook)),
			}, {
				Name: "revoke", Usage: "revoke a webhook or a read token",
				UsageText:   "px webhook revoke [OPTIONS] NAME WEBHOOK\nexample: px webhook revoke alerts hook-ops",
				Description: "px webhook list shows the webhook names. " + access,
				Flags:       moderatorFlags(), Action: removeDevice("webhook", isWebhook),
			},
		},
	}
}

func webhookCreateFlags() []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "room", Usage: "the webhook's `ROOM`, if it is not given as the second argument"},
		&cli.BoolFlag{Name: "read", Usage: "create a read token instead of a webhook; the token can read the room with the permissions of NAME, but cannot post"},
		objectJSONFlag(),
	}, moderatorFlags()...)
}

func runWebhookCreate(c *cli.Context) error {
	args := c.Args().Slice()
	if c.IsSet("room") {
		args = append(args, c.String("room"))
	}
	if len(args) != 2 {
		return cmdline.Usagef("px webhook create requires a username and a room; px webhook create --help shows an example")
	}
	name := strings.ToLower(args[0]) // Usernames are lower case.
	if err := comms.CheckOwnName(name); err != nil {
		return cmdline.Usagef("%s", err)
	}
	room, err := parseRoomName(args[1])
	if err != nil {
		return err
	}
	return withAccount(c, name, func(ctx context.Context, n accountAccess) error { return createWebhook(ctx, c, n, name, room) })
}

// createWebhook creates a webhook and prints its URL, or its token if it is for reading. Instructions go to standard
// error.
func createWebhook(ctx context.Context, c *cli.Context, n accountAccess, name, room string) error {
	reads := c.Bool("read")
	hook, err := n.session.NewHookBy(ctx, n.change, name, room, reads)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code == comms.CodeNoRoom && !comms.IsPrivate(room) {
		return fmt.Errorf("there is no room #%s; create it with px create %s", room, room)
	}
	if err != nil {
		return err
	}
	if c.Bool("json") {
		object := map[string]string{"user": name, "room": room, "url": hook.Address}
		if reads {
			object["token"] = hook.Secret
		}
		return printJSON(c, object)
	}
	prints, hint := hook.Address, fmt.Sprintf("text posted to this URL appears in #%s as a message from %s", room, name)
	if reads {
		prints, hint = hook.Secret, fmt.Sprintf("%s can read #%s with this token: curl -H 'Authorization: Bearer TOKEN' %s", name, room, hook.Address)
	}
	fmt.Println(prints)
	fmt.Fprintf(os.Stderr, "px: %s\n", hint)
	if status, err := n.session.Status(ctx); err == nil && status.NoAnonymousRead {
		fmt.Fprintln(os.Stderr, "px: without a token, the webhook port serves only published pages")
	} else {
		fmt.Fprintln(os.Stderr, "px: anyone who reaches the webhook port can also read every public room, unless its router runs with --anonymous-read off")
	}
	return nil
}
