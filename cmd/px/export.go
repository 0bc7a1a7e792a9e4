package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/agent"
	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/transfer"
)

func exportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Usage: "back up all rooms to a JSON Lines file", UsageText: "px export [OPTIONS] FILE\nexample: px export rooms.jsonl",
		Description: "px export copies the uploaded files to the directory \"files\" beside FILE. FILE may be \"-\" for standard output; " +
			"if there are uploads, that requires --files. The cluster may be running or stopped.\n" +
			"To resume an interrupted export, run the same command again. An export to standard output cannot be resumed.\n\n" +
			"If a cluster of several machines is stopped or has lost its majority, stop px on one machine and run px export there. " +
			"That export may lack the newest messages. With more machines than replicas, add the others' data with --survivor.\n\n" +
			"If storage is damaged, px export writes everything readable, names what is missing, and exits with status 1. See px help backup.md.",
		Flags: append(storageAccessFlags(), &cli.IntSliceFlag{
			Name: "skip-partition", Usage: "do not export the rooms in partition `N`; may be repeated. Use this flag if the partition's SQLite file is damaged",
		}, &cli.StringFlag{
			Name: "files", Usage: "copy the files that users have uploaded to the directory `DIR`, unless it has them intact. " +
				"With off, the export omits them, and does not count as a backup (default: \"files\" beside FILE)",
		}, survivorFlag("")),
		Action: func(c *cli.Context) error {
			if err := cmdline.RequireArgs(c, 1, "one file"); err != nil {
				return err
			}
			for _, p := range c.IntSlice("skip-partition") {
				if p < 0 || p >= membership.Partitions {
					return cmdline.Usagef("--skip-partition %d: use a partition from 0 to %d", p, membership.Partitions-1)
				}
				if p == membership.Partition(accounts.Room) {
					return cmdline.Usagef("--skip-partition %d would let anyone register the accounts' names: see px help accept-loss", p)
				}
			}
			if c.IsSet("survivor") && c.String("store") != "" {
				return cmdline.Usagef("--survivor cannot be combined with --store")
			}
			return withRecoveryAdvice(c, export(c))
		},
	}
}

func survivorFlag(condition string) cli.Flag {
	return &cli.StringSliceFlag{Name: "survivor", Usage: condition + "also read the replicas in `DIR`, a copy of another " +
		"stopped machine's data directory, and use the best replica of each stream; may be repeated"}
}

var errOmitsUploads = errors.New("an export to standard output would omit the uploaded files: " +
	"add --files DIR to copy them, or --files off to omit them")

func export(c *cli.Context) error {
	files := filesDirOf(c)
	open := func(cfg app.Config) (roomlog.Log, error) {
		tempDir := filepath.Dir(c.Args().First())            // The disk of the export is likelier to have space than /tmp.
		if c.Args().First() == "-" || service.IsSwitched() { // The data's owner may have no access to that directory.
			tempDir = os.TempDir()
		}
		return openForExport(c.Context, cfg, c.StringSlice("survivor"), tempDir)
	}
	return runTransfer(c, "exported", open, func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
		if err := requireRooms(ctx, log); err != nil {
			return transfer.Summary{}, err
		}
		if path == "-" && c.String("files") == "" {
			if keys, err := roomlog.Files(log).List(ctx, ""); err != nil || len(keys) > 0 {
				return transfer.Summary{}, errors.Join(errOmitsUploads, err)
			}
		}
		opts.AccessFile = service.AsCaller
		opts.CheckSpace = func(bytes int64) error { return backupdir.CheckSpace(filepath.Dir(path), bytes) }
		opts.Skip = c.IntSlice("skip-partition")
		opts.Losses = replicaLosses(c, log)
		var sum transfer.Summary
		var err error
		if path == "-" {
			sum, err = transfer.Export(ctx, log, os.Stdout, opts)
		} else {
			sum, err = transfer.ExportFile(ctx, log, path, opts)
		}
		if incomplete, ok := errors.AsType[*transfer.IncompleteError](err); ok {
			for _, loss := range incomplete.Losses {
				opts.Note("%s", loss)
			}
			err = fmt.Errorf("the export is incomplete, but has everything that is readable (%s); see px help backup.md", sum)
		} else if err != nil {
			return sum, err
		}
		hasFiles, filesErr := exportFiles(ctx, c, log, files)
		if err == nil && filesErr != nil && ctx.Err() == nil { // The rooms are saved, although the command fails.
			fmt.Fprintln(os.Stderr, "exported", sum)
		}
		err = errors.Join(err, filesErr)
		_, isStopped := log.(*agent.StoppedReplicas)
		if err == nil && hasFiles && !isStopped && exists(c.String("data")) {
			if err := app.RecordBackup(c.String("data")); err != nil {
				opts.Note("warning: cannot record the time of this backup for px status: %v", err)
			}
		}
		return sum, err
	})
}

// withRecoveryAdvice explains a failed export from running machines. With more machines than replicas, most of them can
// be up although some streams have no majority.
func withRecoveryAdvice(c *cli.Context, err error) error {
	if !errors.Is(err, roomlog.ErrNoAnswer) || c.String("store") != "" {
		return err
	}
	if state, _ := machine.Load(c.String("data")); state == nil || !state.Roster.Replicated {
		return err
	}
	return fmt.Errorf("%w\nIf px machine list shows machines that are down, start them; %s", err, jetstreamlog.RestoreFromSurvivor)
}

// openForExport opens the running cluster's storage, or else a copy in tempDir of stopped machines' replicas.
func openForExport(ctx context.Context, cfg app.Config, survivors []string, tempDir string) (roomlog.Log, error) {
	if cfg.Log != "" {
		return openCached(ctx, cfg)
	}
	stopped, err := agent.OpenIfStopped(ctx, cfg, survivors, tempDir)
	if err != nil {
		return nil, err
	}
	if stopped == nil {
		return openCached(ctx, cfg)
	}
	printNote("warning: the cluster is not running, so the export has only these replicas, and may lack the newest messages")
	for _, source := range stopped.Sources() {
		printNote("%s", source)
	}
	return stopped, nil
}

// openCached opens a running cluster's storage for an export.
func openCached(ctx context.Context, cfg app.Config) (roomlog.Log, error) {
	service.LimitProcessors()
	log, err := openExistingLog(cfg)
	if err == nil {
		cfg.BuildReadCache(ctx, log, app.CacheForExport, nil)
	}
	return log, err
}

// replicaLosses returns transfer.Options.Losses for the result of openForExport.
func replicaLosses(c *cli.Context, log roomlog.Log) func(context.Context) ([]string, error) {
	if stopped, ok := log.(*agent.StoppedReplicas); ok {
		return stopped.Losses
	}
	if c.String("store") != "" {
		return nil
	}
	return func(ctx context.Context) ([]string, error) { return divergences(ctx, c) }
}

// divergences describes the diverged replicas of a running cluster of several machines. Any replica may answer a read.
func divergences(ctx context.Context, c *cli.Context) ([]string, error) {
	if state, err := machine.Load(c.String("data")); state == nil || !state.Roster.Replicated {
		return nil, err
	}
	machines, err := openMachines(c)
	if machines == nil {
		return nil, err
	}
	defer machines.Close()
	overview, err := machines.List(ctx)
	if err != nil && ctx.Err() == nil { // The rooms were readable, so the export is worth keeping.
		printNote("warning: cannot check whether the replicas agree: %v", err)
	}
	return overview.Divergences(), ctx.Err()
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
