package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/cmdline"
)

func reactCommand() *cli.Command {
	return &cli.Command{
		Name: "react", Usage: "add or remove an emoji reaction", UsageText: "px react [OPTIONS] ROOM NUMBER EMOJI\nexample: px react --user ada general 1234 :thumbsup:",
		Description: "EMOJI is an emoji or its name. Adding the same reaction twice has no effect. px tail --json prints message " +
			"numbers (the key \"seq\") and their reactions. Put flags before the emoji.",
		Flags: []cli.Flag{
			cmdline.RoomFlag(), routerFlag(), cmdline.StringFlag("user", "", "react as `NAME`"), keyFlag(),
			cmdline.BoolFlag("remove", "remove the reaction"),
		},
		Action: func(c *cli.Context) error {
			if c.Args().Len() != 3 || c.String("user") == "" {
				return cmdline.Usagef("px react requires --user, a room, a message number and an emoji; px react --help shows an example")
			}
			room, seq, err := messageArgs(c)
			if err != nil {
				return err
			}
			emoji, ok := state.EmojiOf(c.Args().Get(2))
			if !ok {
				return cmdline.Usagef("%q is not an emoji; use an emoji or its name, such as :thumbsup:", c.Args().Get(2))
			}
			return queryAs(c, c.String("user"), room, func(ctx context.Context, s *client.Session) error {
				if c.Bool("remove") {
					return s.TakeBack(ctx, room, seq, emoji)
				}
				return s.React(ctx, room, seq, emoji)
			})
		},
	}
}
