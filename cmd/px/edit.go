package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/parts"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/pipe"
	"positivity-exchange/comms"
)

func editCommand() *cli.Command {
	return &cli.Command{
		Name: "edit", Usage: "replace the text of a message",
		UsageText: "px edit [OPTIONS] ROOM NUMBER TEXT\nexample: px edit --user ada general 1234 Hello there\n" +
			"example: df -h | px edit --user ada general 1234 -",
		Description: "Only the author can edit a message. Messages that were sent by guests cannot be edited. NUMBER is the message " +
			"number, which px search prints on a terminal, and px tail --json under the key \"seq\". " +
			"To see message numbers in px client, press Alt-S. Put all flags before TEXT.\n\n" +
			"If TEXT is \"-\", all of standard input is the new text. If the input is empty, px edit exits with status 1 " +
			"and changes nothing. To store a hyphen, put the argument \"--\" before ROOM. " +
			"A message that was piped to px send stays literal, and any other stays formatted.",
		Flags: []cli.Flag{cmdline.RoomFlag(), routerFlag(), authorFlag(), keyFlag()},
		Action: func(c *cli.Context) error {
			if c.Args().Len() < 3 || asUser.user(c) == "" {
				return cmdline.Usagef("px edit requires --user, a room, a message number and the new text; px edit --help shows an example")
			}
			room, seq, err := messageArgs(c, asUser)
			if err != nil {
				return err
			}
			text, err := editedText(c)
			if err != nil {
				return err
			}
			err = parts.Check(text)
			if len(text) <= comms.MaxContent {
				err = cmp.Or(err, comms.CheckFact(comms.ChangeOf(seq, text)))
			}
			if err != nil {
				return cmdline.Usagef("the text cannot be sent: %v", err)
			}
			return runLoggedIn(c, asUser, room, func(ctx context.Context, l login) error {
				return l.session.Rewrite(ctx, room, seq, text)
			})
		},
	}
}

// editedText returns the new text of px edit, from the arguments or from standard input.
func editedText(c *cli.Context) (string, error) {
	text := strings.Join(c.Args().Slice()[2:], " ")
	isLiteral := slices.Contains(c.Lineage()[1].Args().Slice(), "--")
	if text != "-" || isLiteral {
		return text, nil
	}
	if cmdline.IsTerminal(c.App.Reader) {
		fmt.Fprintln(c.App.ErrWriter, "px: type the new text; Ctrl-D saves it")
	}
	text, err := pipe.ReadWhole(c.Context, c.App.Reader)
	if err == nil && comms.IsBlank(text) {
		err = errors.New("standard input is empty, so the message was not changed; to remove it, use px delete")
	}
	return text, err
}

// authorFlag returns the --user flag of px edit and px delete.
func authorFlag() cli.Flag {
	return cmdline.StringFlag("user", "", "authenticate as account `NAME`")
}

// messageArgs parses the first two arguments as a room and a message's sequence number.
func messageArgs(c *cli.Context, n need) (room string, seq uint64, err error) {
	if room, err = parseRoom(c, c.Args().First(), n); err != nil {
		return "", 0, err
	}
	seq, err = strconv.ParseUint(strings.TrimPrefix(c.Args().Get(1), "#"), 10, 64)
	if err != nil || seq == 0 || seq > comms.MaxSeq {
		return "", 0, cmdline.Usagef("%q is not a message number; px tail --json prints them as seq", c.Args().Get(1))
	}
	return room, seq, nil
}
