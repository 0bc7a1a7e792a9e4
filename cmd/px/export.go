package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

func exportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Usage: "back up all rooms to a JSON Lines file", UsageText: "px export [OPTIONS] FILE\nexample: px export --files files rooms.jsonl",
		Description: "FILE may be \"-\" for standard output. The cluster may be running or stopped.\n" +
			"To resume an interrupted export, run the same command again. An export to standard output cannot be resumed. See px help backup.",
		Flags: append(storageAccessFlags(), &cli.IntSliceFlag{
			Name: "skip-partition", Usage: "do not export the rooms in partition `N`; may be repeated. Use this flag if the partition's SQLite file is damaged",
		}, &cli.StringFlag{
			Name: "files", Usage: "also copy the files that users have uploaded to the directory `DIR`. Files that are already in DIR are skipped",
		}),
		Action: func(c *cli.Context) error {
			if err := cmdline.RequireArgs(c, 1, "one file"); err != nil {
				return err
			}
			for _, p := range c.IntSlice("skip-partition") {
				if p < 0 || p >= membership.Partitions {
					return cmdline.Usagef("--skip-partition %d: use a partition from 0 to %d", p, membership.Partitions-1)
				}
			}
			return runTransfer(c, "exported", openExistingLog, func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
				if err := requireRooms(ctx, log); err != nil {
					return transfer.Summary{}, err
				}
				opts.Skip = c.IntSlice("skip-partition")
				var sum transfer.Summary
				var err error
				if path == "-" {
					sum, err = transfer.Export(ctx, log, os.Stdout, opts)
				} else {
					sum, err = transfer.ExportFile(ctx, log, path, opts)
				}
				if errors.Is(err, roomlog.ErrDamaged) {
					err = fmt.Errorf("%w (to export the other partitions, add --skip-partition N)", err)
				}
				if err != nil {
					return sum, err
				}
				return sum, exportFiles(ctx, c, log)
			})
		},
	}
}

// requireRooms returns an error if storage has no rooms, because an empty export could be mistaken for a backup. The
// built-in rooms are only stored once they are used.
func requireRooms(ctx context.Context, log roomlog.Log) error {
	for p := range membership.Partitions {
		rooms, err := log.Rooms(ctx, p, "", 1)
		if errors.Is(err, roomlog.ErrRefused) || errors.Is(err, roomlog.ErrDamaged) || len(rooms) > 0 {
			// Storage has rooms, or returned an error that the export handles itself: it retries rejected reads and
			// reports damage.
			return nil
		}
		if err != nil {
			return err
		}
	}
	return errors.New("nothing to export: this storage has no rooms; select the right cluster with --data, or with --store and --cluster")
}
