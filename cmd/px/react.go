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
		Name: "react", Usage: "give a message an emoji", UsageText: "px react [OPTIONS] ROOM NUMBER EMOJI\nexample: px react --user ada general 1234 :thumbsup:",
		Description: "The emoji may be given by its name. Each person has it once at a message, so a second time changes nothing.\n" +
			"px tail --json prints the numbers of messages (seq) and what each was given (reactions). Flags go first.",
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("user", "", "`NAME` in which you react"), keyFlag(),
			cmdline.BoolFlag("back", "take the emoji back"),
		},
		Action: func(c *cli.Context) error {
			if c.Args().Len() != 3 || c.String("user") == "" {
				return cmdline.Usagef("px react takes --user, a room, the message's number and an emoji; px react --help shows an example")
			}
			room, seq, err := messageArgs(c)
			if err != nil {
				return err
			}
			emoji, ok := state.EmojiOf(c.Args().Get(2))
			if !ok {
				return cmdline.Usagef("%q is no emoji; use one, or its name, such as :thumbsup:", c.Args().Get(2))
			}
			return queryAs(c, c.String("user"), room, func(ctx context.Context, s *client.Session) error {
				if c.Bool("back") {
					return s.TakeBack(ctx, room, seq, emoji)
				}
				return s.React(ctx, room, seq, emoji)
			})
		},
	}
}
