package main

import (
	"context"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

func importCommand() *cli.Command {
	return &cli.Command{
		Name: "import", Usage: "restore a backup, or import the history of another chat",
		UsageText: "px import [OPTIONS] FILE\npx import [OPTIONS] --keep-partial\npx import [OPTIONS] --files DIR\n" +
			"px import [OPTIONS] --from CHAT --plan FILE EXPORT\nexample: px import rooms.jsonl\n" +
			"example: px import --from slack --plan plan.tsv --dry-run export.zip",
		Description: "FILE is the output of px export, or \"-\" for standard input. The target cluster must be new and empty. Stop all its shards first. After writing the data, px import reads it back " +
			"to verify it. To resume an interrupted import, run the same command again. The cluster cannot start until the import is complete. " +
			"See px help backup.md.\n\n" +
			"If you pass --files DIR and omit FILE, px import restores no rooms or messages. It only copies missing and damaged uploaded files from DIR into an " +
			"existing cluster. That cluster may be running.\n\n" +
			"The restored cluster may use a new cluster secret. In that case, pass the old secret with --backup-secret, so that clients still recognize\n" +
			"the cluster and its SSH host key. A restore with a new secret revokes all operator roles; grant them again with px operator add.\n\n" +
			"With --from, px import adds the history of Slack, Discord or Mattermost to a new or used cluster. EXPORT is a zip file, a directory or a file. " +
			"Start with --dry-run, which works while px is running and writes only the plan and the downloads. Repeating the import adds only what is new. See px help moving.",
		Flags: append(slices.Concat(transferFlags(), restoreFlags(), historyFlags()), &cli.BoolFlag{
			Name: "keep-partial", Usage: "abandon an interrupted import, and keep the rooms that it has imported so far",
		}, &cli.StringFlag{
			Name: "files", Usage: "restore the uploaded files from `DIR`, a directory written by px export; off omits them. " +
				"If you omit the argument FILE, px restores only the uploaded files (default: \"files\" beside FILE)",
		}),
		Action: func(c *cli.Context) error {
			if err := checkHistoryFlags(c); err != nil {
				return err
			}
			if c.String("from") != "" {
				return importHistory(c)
			}
			if err := checkFilesDir(c); err != nil {
				return err
			}
			if c.Bool("keep-partial") {
				return keepPartialImport(c)
			}
			if optionalPath(c, "files") != "" && !c.Args().Present() {
				return importFiles(c, c.String("files"), filesOnly)
			}
			if err := cmdline.RequireArgs(c, 1, "one file"); err != nil {
				return err
			}
			in := os.Stdin
			if path := c.Args().First(); path != "-" {
				var err error
				if in, err = os.Open(path); err != nil { // Open the file first, so that a typo creates no storage.
					return err
				}
				defer in.Close()
			}
			export, err := transfer.CheckStart(in, membership.Partitions)
			if err != nil {
				return suggestFrom(c.Args().First(), err)
			}
			return runImport(c, "imported", app.OpenLog, func(ctx context.Context, log roomlog.Log, _ string, opts transfer.Options) (transfer.Summary, error) {
				return transfer.Import(ctx, log, export, opts)
			})
		},
	}
}

// keepPartialImport finishes an interrupted import without loading the rest of its file.
func keepPartialImport(c *cli.Context) error {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	return runImport(c, "imported only part of the export file:", openExistingLog, func(ctx context.Context, log roomlog.Log, _ string, opts transfer.Options) (transfer.Summary, error) {
		return transfer.AbortImport(ctx, log, opts)
	})
}

// allowUnfinishedImport wraps open so that it accepts storage with an unfinished import.
func allowUnfinishedImport(open func(app.Config) (roomlog.Log, error)) func(app.Config) (roomlog.Log, error) {
	return func(cfg app.Config) (roomlog.Log, error) {
		cfg.Imports = true
		return open(cfg)
	}
}
