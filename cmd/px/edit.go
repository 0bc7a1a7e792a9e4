package main

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func editCommand() *cli.Command {
	return &cli.Command{
		Name: "edit", Usage: "replace the text of a message", UsageText: "px edit [OPTIONS] ROOM NUMBER TEXT\nexample: px edit --user ada general 1234 Hello there",
		Description: "Only the author can edit a message. Messages that were sent by guests cannot be edited. NUMBER is the message " +
			"number, which px tail --json prints under the key \"seq\". To see message numbers in px client, press Alt-S. Put all flags before TEXT.",
		Flags: []cli.Flag{cmdline.RoomFlag(), routerFlag(), authorFlag(), keyFlag()},
		Action: func(c *cli.Context) error {
			if c.Args().Len() < 3 || c.String("user") == "" {
				return cmdline.Usagef("px edit requires --user, a room, a message number and the new text; px edit --help shows an example")
			}
			room, seq, err := messageArgs(c)
			if err != nil {
				return err
			}
			text := strings.Join(c.Args().Slice()[2:], " ")
			err = parts.Check(text)
			if len(text) <= comms.MaxContent {
				err = cmp.Or(err, comms.CheckFact(comms.ChangeOf(seq, text)))
			}
			if err != nil {
				return cmdline.Usagef("the text cannot be sent: %v", err)
			}
			return queryAs(c, c.String("user"), room, func(ctx context.Context, s *client.Session) error { return s.Rewrite(ctx, room, seq, text) })
		},
	}
}

// authorFlag returns the --user flag of px edit and px delete.
func authorFlag() cli.Flag {
	return cmdline.StringFlag("user", "", "authenticate as account `NAME`")
}

// messageArgs parses the first two arguments as a room and a message's sequence number.
func messageArgs(c *cli.Context) (room string, seq uint64, err error) {
	if room, err = parseRoomName(c.Args().First()); err != nil {
		return "", 0, err
	}
	seq, err = strconv.ParseUint(c.Args().Get(1), 10, 64)
	if err != nil || seq == 0 || seq > comms.MaxSeq {
		return "", 0, cmdline.Usagef("%q is not a message number; px tail --json prints them as seq", c.Args().Get(1))
	}
	return room, seq, nil
}
