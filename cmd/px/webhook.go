package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

const webhookHelp = `Whatever is posted to the address appears in ROOM, said by NAME:
  px hook alerts ops             once: each call makes another hook
  curl -d "backup done" ADDRESS

NAME is your own or, for operators, any free name: it belongs to its hooks from then on. Operators say --user with a name
of their own, or have the cluster's secret. The address permits posting to ROOM only.
  px people devices NAME      list the hooks of a name
  px people remove NAME HOOK  take one back

The same port also serves published pages and, unless the router runs with --anonymous-read off, the history of every
public room. Neither requires a token.`

func webhookCommand() *cli.Command {
	return &cli.Command{
		Name: "hook", Usage: "print an address at which tools such as curl and Alertmanager post into a room",
		UsageText:   "px hook [OPTIONS] NAME ROOM\nexample: px hook alerts ops",
		Description: webhookHelp,
		Flags: slices.Concat([]cli.Flag{
			routerFlag(),
			&cli.BoolFlag{Name: "read", Usage: "print a secret with which tools read the room as NAME may, and say nothing"},
		}, operatorFlags(), transferFlags(), []cli.Flag{secretFileFlag()}),
		Action: func(c *cli.Context) error {
			if c.Args().Len() != 2 {
				return cmdline.Usagef("px hook takes a name and a room; px hook --help shows an example")
			}
			name := strings.ToLower(c.Args().First()) // Usernames are lower case.
			if err := comms.CheckOwnName(name); err != nil {
				return cmdline.Usagef("%s", err)
			}
			room, err := parseRoomName(c.Args().Get(1))
			if err != nil {
				return err
			}
			return withAccount(c, name, func(ctx context.Context, n accountAccess) error {
				return createWebhook(ctx, n, name, room, c.Bool("read"))
			})
		},
	}
}

// createWebhook creates a webhook and prints its URL, or its token if it is for reading. Instructions go to standard
// error.
func createWebhook(ctx context.Context, n accountAccess, name, room string, reads bool) error {
	hook, err := n.session.NewHookBy(ctx, n.change, name, room, reads)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code == comms.CodeNoRoom && !comms.IsPrivate(room) {
		return fmt.Errorf("there is no room #%s; px create %s makes it", room, room)
	}
	if err != nil {
		return err
	}
	prints, hint := hook.Address, fmt.Sprintf("what is posted there appears in #%s, said by %s", room, name)
	if reads {
		prints, hint = hook.Secret, fmt.Sprintf("%s may read #%s with it: curl -H 'Authorization: Bearer SECRET' %s", name, room, hook.Address)
	}
	fmt.Println(prints)
	fmt.Fprintf(os.Stderr, "px: %s\n", hint)
	if status, err := n.session.Status(ctx); err == nil && status.NoAnonymousRead {
		fmt.Fprintln(os.Stderr, "px: without a token, that port serves only published pages")
	} else {
		fmt.Fprintln(os.Stderr, "px: anyone who reaches that port can also read every public room, unless its router runs with --anonymous-read off")
	}
	return nil
}
