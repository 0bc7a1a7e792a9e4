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
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func roomsCommand() *cli.Command {
	return &cli.Command{
		Name: "rooms", Usage: "list the public rooms", UsageText: "px rooms [OPTIONS]\nexample: px rooms --prefix go",
		Description: "--json prints an array of objects with the keys \"name\" and \"description\" (the topic), " +
			"and \"title\" and \"archived\" if they are set.",
		Flags: append([]cli.Flag{
			routerFlag(), cmdline.StringFlag("prefix", "", "list only rooms whose names begin with `TEXT`"), cmdline.JSONFlag("print a JSON array"),
		}, privateQueryFlags()...),
		Action: func(c *cli.Context) error {
			prefix := strings.TrimPrefix(c.String("prefix"), "#")
			return runQuery(c, cmp.Or(cmdline.NoArgs(c), checkPrefix(prefix)), "", func(ctx context.Context, s *client.Session) error {
				type line struct {
					Name        string `json:"name"`
					Description string `json:"description"`
					Title       string `json:"title,omitempty"`
					Archived    bool   `json:"archived,omitempty"`
				}
				rooms, err := listRooms(ctx, s.Rooms, prefix)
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

// roomLister requests one page of the room list.
type roomLister func(context.Context, comms.ListRooms) (comms.RoomList, error)

// listRooms returns the rooms whose names begin with prefix.
func listRooms(ctx context.Context, list roomLister, prefix string) (rooms []comms.Room, err error) {
	for after := ""; ; {
		page, err := list(ctx, comms.ListRooms{Prefix: prefix, After: after})
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, page.Rooms...)
		if after = page.Next; after == "" {
			return rooms, nil
		}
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
