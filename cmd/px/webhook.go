package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

const webhookCreateHelp = `Prints a URL. Text that is posted to the URL appears in ROOM as a message from NAME:
  curl -d "backup done" URL

Each run of this command creates a new webhook. The webhook can post to ROOM, and can do nothing else.

NAME is normally your own account. An operator can also give an unregistered name as NAME. px then creates an account of that
name, which has webhooks but no devices. To act as an operator, use the cluster secret, or set --user to an operator's account.

--json prints an object with the keys "user", "room", "url" and, with --read, "token".`

func webhookCommand() *cli.Command {
	const access = "Requires either the cluster secret, or the key of account NAME on this device. If the account has only webhooks and no devices, you can instead set --user to an operator's account."
	return &cli.Command{
		Name: "webhook", Usage: "create, list and revoke webhooks and read tokens",
		UsageText: "px webhook COMMAND [OPTIONS] NAME\nexample: px webhook create alerts ops",
		Description: "Webhooks let integrations such as curl and Alertmanager post messages over HTTP. " +
			"A read token lets a program read one room over HTTP. " +
			"Both require a web gateway, or a router that was started with --webhook-listen. See px help webhooks.",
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
				Description: "WEBHOOK is the name of the webhook or read token, as px webhook list prints it. " + access,
				Flags:       moderatorFlags(), Action: removeDevice("webhook", isWebhook),
			},
		},
	}
}

func webhookCreateFlags() []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "room", Usage: "the `ROOM` that the webhook posts to; you can use this flag instead of the second argument"},
		&cli.BoolFlag{Name: "read", Usage: "create a read token instead of a webhook. With the token, a program can read ROOM over HTTP with the permissions of account NAME, but cannot post"},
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
	room, err := parseRoom(c, args[1], forAccount(name))
	if err != nil {
		return err
	}
	return runLoggedIn(c, forAccount(name), "", func(ctx context.Context, l login) error { return createWebhook(ctx, c, l, name, room) })
}

// createWebhook creates a webhook and prints its URL, or its token if it is for reading. Instructions go to standard
// error.
func createWebhook(ctx context.Context, c *cli.Context, l login, name, room string) error {
	reads := c.Bool("read")
	hook, err := l.session.NewHookBy(ctx, l.ChangeName, name, room, reads)
	if refusal.Code(err) == comms.CodeNoRoom && !comms.IsPrivate(room) {
		return &client.RefusedError{Code: comms.CodeNoRoom, Message: comms.NoRoom(room).Message}
	}
	if err != nil {
		return err
	}
	if r, isLocal := localRouterOf(c); isLocal && r.hookURL == "" {
		if err := (app.TLS{Cert: r.cert, Key: r.key}).CheckWebhookURL(hook.Address); err != nil {
			fmt.Fprintf(os.Stderr, "px: warning: integrations cannot verify this URL: %s\n", err)
		}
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
	if status, err := l.session.Status(ctx); err == nil && !status.NoAnonymousRead {
		fmt.Fprintln(os.Stderr, "px: anyone who can connect to the webhook port can also read every public room; to prevent that, run the router with --anonymous-read off")
	}
	return nil
}
