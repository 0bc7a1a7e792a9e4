package main

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
)

func getCommand() *cli.Command {
	return &cli.Command{
		Name: "get", Usage: "download the file shared in a message", UsageText: "px get [OPTIONS] ROOM NUMBER > FILE\nexample: px get general 1234 > shot.png",
		Description: "The file is written to standard output, which must not be a terminal. NUMBER is the number of the message that shared the file. " +
			"px search --json and px tail --json print this number under the key \"seq\". If px get exits with status 1, discard its output, which is incomplete or damaged. See px help bots.",
		Flags: []cli.Flag{
			cmdline.RoomFlag(), routerFlag(), cmdline.StringFlag("user", "", "log in as user `NAME`. By default, px logs in as a guest. For private rooms, the default is this device's account"), keyFlag(),
		},
		Action: withGuestHint(runGet),
	}
}

func runGet(c *cli.Context) error {
	if c.Args().Len() != 2 {
		return cmdline.Usagef("px get requires a room and a message number, as in px get general 1234 > shot.png")
	}
	room, seq, err := messageArgs(c, asUser)
	if err != nil {
		return err
	}
	if cmdline.IsTerminal(c.App.Writer) {
		return cmdline.Usagef("px get does not write files to a terminal; redirect the output: px get %s %d > FILE", room, seq)
	}
	l, err := logIn(c.Context, c, forRoom(room), client.Options{EventBuffer: -1})
	if err != nil {
		return err
	}
	s := l.session
	defer s.Close()
	show, clear := fileProgress(c)
	_, err = filetransfer.Download(c.Context, s, room, seq, c.App.Writer, show)
	clear()
	switch {
	case err != nil && c.Context.Err() != nil:
		return service.ErrInterrupted
	case err != nil:
		return fmt.Errorf("cannot download the file of message %d: %w", seq, err)
	}
	return nil
}
