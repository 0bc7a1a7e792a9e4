package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

func acceptLossCommand() *cli.Command {
	return &cli.Command{
		Name: "accept-loss", Usage: "continue without the rooms of missing SQLite files",
		UsageText: "px accept-loss [OPTIONS]\nexample: px accept-loss --dry-run",
		Description: "Run this command only if you have neither the missing files nor a backup. It replaces each missing or empty " +
			"file in the data directory's \"partitions\" with a new one. To give up a damaged file, stop px and move the file away first.\n\n" +
			"If the accounts are lost, px reserves every name that the other rooms show to be an account. See px help repair.",
		Flags:  append(cmdline.ConfirmFlags(), storageAccessFlags()...),
		Action: withoutArgs(acceptLoss),
	}
}

func acceptLoss(c *cli.Context) error {
	log, err := openStorage(c)
	if err != nil {
		return err
	}
	defer log.Close()
	files, ok := log.(*sqlitelog.Log)
	if !ok {
		return errors.New("this cluster stores its rooms in NATS, and not in SQLite files: see px help repair")
	}
	lost := files.Lost()
	if len(lost) == 0 {
		printNote("no room file is missing")
		return nil
	}
	var effects []string
	for _, partition := range lost {
		effects = append(effects, fmt.Sprintf("the rooms of %s permanently lose their messages, roles and bans", files.PathOf(partition)))
	}
	hasAccounts := slices.Contains(lost, membership.Partition(accounts.Room))
	if hasAccounts {
		effects = append(effects, "all accounts, operator roles, webhooks and server settings are lost")
	}
	if err := cmdline.LogAndConfirm(c, "Accept this loss?", effects...); err != nil {
		return err
	}
	var reserved []string
	err = files.ReplaceLost(lost, func() (err error) {
		if hasAccounts {
			reserved, err = app.ReserveLostNames(c.Context, log)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot replace the missing room files: %w", err)
	}
	printReserved(reserved)
	printNote("accepted the loss of %s", count(len(lost), "room file"))
	return nil
}

// printReserved reports the result of app.ReserveLostNames.
func printReserved(names []string) {
	if len(names) > 0 {
		printNote("reserved these names: %s; px user recover NAME returns one to its user", strings.Join(names, ", "))
	}
}
