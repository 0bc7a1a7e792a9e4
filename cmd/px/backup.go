package main

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// backupSkipped is what px backup --skip-unused prints if it does nothing. px up looks for this text.
const backupSkipped = "skipped the daily backup, because the server has no accounts and no messages"

func backupCommand() *cli.Command {
	return &cli.Command{
		Name: "backup", Usage: "make the daily backup in a directory, and keep a week of them",
		UsageText: "px backup [OPTIONS] DIR\nexample: px backup /var/lib/px-backup\nexample: px backup --after-backup 'restic backup .' backups",
		Description: "px backup saves all rooms, the cluster secret and the uploaded files in DIR, which the owner of the data directory " +
			"must be able to write. The cluster may be running. The package's timer runs this command.\n\n" +
			"After the first run, px status reports a fault if a backup fails or is overdue. For a single backup, use px export.",
		Flags: append(storageAccessFlags(),
			cmdline.StringFlag("after-backup", "", "run the shell `COMMAND` in DIR after each backup, to copy it to another host. "+
				"If the command fails, the backup counts as failed"),
			&cli.BoolFlag{Name: "config-from-stdin", Usage: "save standard input as px.conf, for px setup --restore", DisableDefaultText: true},
			&cli.BoolFlag{Name: "skip-unused", Usage: "do nothing if the server has no accounts and no messages", Hidden: true},
		),
		Action: runBackup,
	}
}

func runBackup(c *cli.Context) error {
	if err := cmdline.RequireArgs(c, 1, "one directory"); err != nil {
		return err
	}
	dir, err := filepath.Abs(c.Args().First())
	if err != nil {
		return err
	}
	opts := backupdir.Options{
		Dir: dir, Data: c.String("data"), After: c.String("after-backup"), Output: os.Stderr,
		Open: func() (roomlog.Log, transfer.Options, error) { return openForBackup(c, dir) },
		Secret: func() (string, error) {
			secret, err := readSecret(c)
			if errors.Is(err, errNoSecret) {
				return "", nil
			}
			return secret.String(), err
		},
		Report: reportExportedFiles,
	}
	if c.Bool("config-from-stdin") {
		opts.Config = c.App.Reader
	}
	config, _ := unitConfigOf(c) // With sudo, the command gets the same variables as in the unit.
	for name, value := range config.Values {
		opts.Env = append(opts.Env, name+"="+value)
	}
	if err := switchToDataOwner(opts.Data); err != nil {
		return err
	}
	if c.Bool("skip-unused") && isUnusedServer(c) {
		printNote(backupSkipped)
		return nil
	}
	return backupdir.Run(c.Context, opts)
}

// isUnusedServer reports whether storage is known to have no accounts and no messages.
func isUnusedServer(c *cli.Context) bool {
	log, err := openStorageWith(c, openExistingLog)
	if err != nil {
		return false // The backup reports the error.
	}
	defer log.Close()
	return !transfer.IsUsed(c.Context, log, membership.Partitions)
}

func openForBackup(c *cli.Context, dir string) (roomlog.Log, transfer.Options, error) {
	log, err := openStorageWith(c, func(cfg app.Config) (roomlog.Log, error) { return openForExport(c.Context, cfg, nil, dir) })
	if err != nil {
		return nil, transfer.Options{}, err
	}
	if err := requireRooms(c.Context, log); err != nil {
		return nil, transfer.Options{}, errors.Join(err, log.Close())
	}
	return log, transfer.Options{Partitions: membership.Partitions, Note: printNote, Losses: replicaLosses(c, log)}, nil
}
