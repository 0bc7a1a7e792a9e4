package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/cmdline"
)

func reactCommand() *cli.Command {
	return &cli.Command{
		Name: "react", Usage: "add or remove an emoji reaction", UsageText: "px react [OPTIONS] ROOM NUMBER EMOJI\nexample: px react --user ada general 1234 :thumbsup:",
		Description: "EMOJI is an emoji character, or an emoji name such as :thumbsup:. Adding the same reaction twice has no effect. NUMBER is the message " +
			"number, which px search prints on a terminal, and px tail --json under the key \"seq\". " +
			"px tail --json also prints each message's reactions. Put all flags before EMOJI.",
		Flags: []cli.Flag{
			cmdline.RoomFlag(), routerFlag(), cmdline.StringFlag("user", "", "react as user `NAME` (required)"), keyFlag(),
			cmdline.BoolFlag("remove", "remove the reaction"),
		},
		Action: func(c *cli.Context) error {
			if c.Args().Len() != 3 || asUser.user(c) == "" {
				return cmdline.Usagef("px react requires --user, a room, a message number and an emoji; px react --help shows an example")
			}
			room, seq, err := messageArgs(c, asUser)
			if err != nil {
				return err
			}
			emoji, ok := state.EmojiOf(c.Args().Get(2))
			if !ok {
				return cmdline.Usagef("%q is not an emoji; use an emoji or its name, such as :thumbsup:", c.Args().Get(2))
			}
			return runLoggedIn(c, asUser, room, func(ctx context.Context, l login) error {
				if c.Bool("remove") {
					return l.session.TakeBack(ctx, room, seq, emoji)
				}
				return l.session.React(ctx, room, seq, emoji)
			})
		},
	}
}
