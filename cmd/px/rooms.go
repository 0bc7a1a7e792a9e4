package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/query"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func roomsCommand() *cli.Command {
	return &cli.Command{
		Name: "rooms", Usage: "list the public rooms, or yours with their unread counts",
		UsageText: "px rooms [OPTIONS]\nexample: px rooms --prefix go\nexample: px rooms --mine",
		Description: "An external user gets the account's own rooms instead.\n\n" +
			"--json prints an array of objects with the keys \"name\" and \"description\" (the topic), " +
			"and \"title\" and \"archived\" if they are set.\n\n" +
			"--mine lists the rooms and conversations of --user, $PX_USER or this device's account, " +
			"and marks nothing as read. With --json, each object then has the keys \"name\", " +
			"\"label\" (such as #general or @bob), \"title\" (the name that clients display), \"unread\", \"mentions\" " +
			"and \"activity\" (mentions and direct messages), and \"muted\" and \"archived\" if they are set.",
		Flags: append([]cli.Flag{
			routerFlag(), cmdline.StringFlag("prefix", "", "list only rooms whose names begin with `TEXT`"), cmdline.JSONFlag("print a JSON array"),
			&cli.BoolFlag{Name: "mine", Usage: "list your rooms, also private ones, with unread and mention counts",
				DisableDefaultText: true},
			keyFlag(),
		}, privateQueryFlags()...),
		Action: func(c *cli.Context) error {
			prefix := strings.TrimPrefix(c.String("prefix"), "#")
			usage := cmp.Or(cmdline.NoArgs(c), checkPrefix(prefix))
			if usage == nil && c.Bool("mine") {
				return runOwnRooms(c, prefix)
			}
			return runQuery(c, forRoomList, usage, func(ctx context.Context, s *client.Session) error {
				type line struct {
					Name        string `json:"name"`
					Description string `json:"description"`
					Title       string `json:"title,omitempty"`
					Archived    bool   `json:"archived,omitempty"`
				}
				rooms, err := query.RoomsFor(ctx, s, prefix)
				if err != nil {
					return err
				}
				lines := []line{}
				for _, r := range rooms {
					lines = append(lines, line{r.Name, r.Description, r.Title, r.Archived})
				}
				if c.Bool("json") {
					return json.NewEncoder(c.App.Writer).Encode(lines)
				}
				return printTable(c.App.Writer, func(w io.Writer) {
					for _, r := range rooms {
						fmt.Fprintf(w, "#%s\t%s\n", r.Name, command.DescribeRoom(r))
					}
				})
			})
		},
	}
}

// checkPrefix returns a usage error if no room name can begin with prefix.
func checkPrefix(prefix string) error {
	if prefix == "" {
		return nil
	}
	if err := comms.CheckRoomName(prefix); err != nil {
		return cmdline.Usagef("invalid --prefix: %s", err)
	}
	return nil
}
