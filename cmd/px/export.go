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
		Name: "export", Usage: "write all rooms to a file of JSON lines", UsageText: "px export [OPTIONS] FILE\nexample: px export rooms.jsonl",
		Description: "FILE may be - for standard output. The cluster may run meanwhile, or be stopped.\n" +
			"If it is interrupted, the same command continues the FILE; to standard output it starts over.",
		Flags: append(transferFlags(), &cli.IntSliceFlag{
			Name: "leave-out", Usage: "skip partition `N`, whose file is damaged; may be repeated",
		}),
		Action: func(c *cli.Context) error {
			if err := cmdline.OneArg(c); err != nil {
				return err
			}
			for _, p := range c.IntSlice("leave-out") {
				if p < 0 || p >= membership.Partitions {
					return cmdline.Usagef("--leave-out %d: there are partitions 0 to %d", p, membership.Partitions-1)
				}
			}
			return runTransfer(c, "exported", openExistingLog, func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
				if err := requireRooms(ctx, log); err != nil {
					return transfer.Summary{}, err
				}
				opts.Skip = c.IntSlice("leave-out")
				var sum transfer.Summary
				var err error
				if path == "-" {
					sum, err = transfer.Export(ctx, log, os.Stdout, opts)
				} else {
					sum, err = transfer.ExportFile(ctx, log, path, opts)
				}
				if errors.Is(err, roomlog.ErrDamaged) {
					err = fmt.Errorf("%w (all other partitions are exported with --leave-out N)", err)
				}
				return sum, err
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
			return nil // Leave these errors to the export, which retries refusals and reports damage.
		}
		if err != nil {
			return err
		}
	}
	return errors.New("no room was ever used here, nothing is exported: look at --data, or at --log and --cluster")
}
