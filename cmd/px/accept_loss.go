package main

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/sqlitelog"
	"positivity-exchange/shard/roomlog/transfer"
)

func acceptLossCommand() *cli.Command {
	return &cli.Command{
		Name: "accept-loss", Usage: "give up the records, uploads and room files that no backup restores",
		UsageText: "px accept-loss [OPTIONS]\nexample: px accept-loss --dry-run",
		Description: "Run px repair first, because this command is irreversible. It replaces each damaged record with a message that " +
			"reports the loss, and each missing or empty file in the data directory's \"partitions\" with a new one. Missing uploads " +
			"no longer fail a backup. If records are damaged, stop px first.\n\n" +
			"If accounts are lost, px reserves every name that the other rooms show to be an account. See px help repair.md.",
		Flags:  append(cmdline.ConfirmFlags(), storageAccessFlags()...),
		Action: withoutArgs(acceptLoss),
	}
}

func acceptLoss(c *cli.Context) error {
	log, err := openSQLite(c)
	if err != nil {
		return err
	}
	defer log.Close()
	repairs, err := planRepairs(c.Context, log, "", true)
	if err != nil {
		return err
	}
	uploads, err := transfer.CheckFiles(c.Context, log, transfer.Options{Partitions: membership.Partitions, DryRun: true}, transfer.CheckContent)
	if err != nil {
		printNote("warning: cannot check the uploaded files, so px gives up none: %v", err)
		uploads = transfer.FileReport{}
	}
	missing := log.Lost()
	if len(repairs)+len(uploads.Lost)+len(missing) == 0 {
		printNote("nothing is damaged or missing")
		return nil
	}
	effects, losesAccounts := describeLosses(log, repairs, uploads, missing)
	if err := cmdline.LogAndConfirm(c, "Accept this loss?", effects...); err != nil {
		return err
	}
	if losesAccounts && len(repairs) > 0 { // After an interruption, the server then searches for the names.
		if err := app.RequireNameSearch(c.String("data"), true); err != nil {
			return err
		}
	}
	if err := applyRepairs(c.Context, log, repairs); err != nil {
		return err
	}
	var reserved []string
	err = log.ReplaceLost(missing, func() (err error) {
		if losesAccounts {
			reserved, err = app.ReserveLostNames(c.Context, log)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot replace the missing room files, or reserve the lost names: %w", err)
	}
	if losesAccounts && len(repairs) > 0 {
		if err := app.RequireNameSearch(c.String("data"), false); err != nil {
			return err
		}
	}
	if len(uploads.Lost) > 0 {
		uploads.Unchecked = nil
		if err := transfer.AcceptLosses(c.Context, log, uploads); err != nil {
			return err
		}
	}
	printReserved(reserved)
	printNote("accepted the loss")
	return nil
}

// describeLosses lists what px accept-loss gives up, and reports whether that includes accounts.
func describeLosses(log *sqlitelog.Log, repairs []*sqlitelog.Repair, uploads transfer.FileReport, missing []int) (effects []string, losesAccounts bool) {
	accountsPartition := membership.Partition(accounts.Room)
	for _, r := range repairs {
		for _, what := range r.Restored {
			effects = append(effects, "restore "+what)
		}
		for _, what := range r.Lost {
			effects = append(effects, "give up "+what)
		}
		if r.Partition == accountsPartition && r.Loses(accounts.Room) {
			losesAccounts = true
			effects = append(effects, "the lost records of "+accounts.Room+" may have changed any account: "+
				"repeat the blocks, the deletions of users, and the revocations of devices, webhooks, invitations and operators")
		}
	}
	for _, f := range uploads.Lost {
		effects = append(effects, "give up "+describeUpload(f))
	}
	for _, partition := range missing {
		effects = append(effects, fmt.Sprintf("the rooms of %s permanently lose their messages, roles and bans", log.PathOf(partition)))
		if partition == accountsPartition {
			losesAccounts = true
			effects = append(effects, "all accounts, operator roles, webhooks and server settings are lost")
		}
	}
	return effects, losesAccounts
}

// printReserved reports the result of app.ReserveLostNames.
func printReserved(names []string) {
	if len(names) > 0 {
		printNote("reserved these names: %s; px user recover NAME returns one to its user", strings.Join(names, ", "))
	}
}
