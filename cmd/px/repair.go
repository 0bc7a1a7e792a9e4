package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
	"positivity-exchange/shard/roomlog/transfer"
)

func repairCommand() *cli.Command {
	return &cli.Command{
		Name: "repair", Usage: "restore damaged records and missing uploads from a backup",
		UsageText: "px repair [OPTIONS] [BACKUP]\nexample: px repair --dry-run /var/lib/px-backup\nexample: px repair rooms.jsonl",
		Description: "BACKUP is a directory of px backup, or a file of px export. Without it, px restores only what the data directory " +
			"itself still has. Stop px first.\n\n" +
			"px repair keeps everything that is newer than the backup, and restores no message that was deleted or changed since. " +
			"If anything stays lost, it names that, and exits with status 1. See px help repair.md.",
		Flags: slices.Concat(cmdline.ConfirmFlags(), storageAccessFlags(), []cli.Flag{&cli.StringFlag{
			Name: "files", Usage: "read the uploaded files from the directory `DIR` (default: \"files\" beside the export)",
		}}),
		Action: repair,
	}
}

func repair(c *cli.Context) error {
	if c.NArg() > 1 {
		return cmdline.RequireArgs(c, 1, "one backup")
	}
	if err := checkFilesDir(c); err != nil {
		return err
	}
	log, err := openSQLite(c)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := requireStopped(c.Context, log); err != nil {
		return err
	}
	export, filesDir := "", optionalPath(c, "files")
	if c.NArg() == 1 {
		if export, err = backupdir.FindExport(c.Context, c.Args().First(), log, membership.Partitions); err != nil {
			return err
		}
		printNote("using the export %s", export)
		filesDir = cmp.Or(filesDir, backupdir.FilesBeside(export))
	}
	repairs, err := planRepairs(c.Context, log, export, false)
	if err != nil {
		return err
	}
	var restored, lost []string
	for _, r := range repairs {
		restored, lost = append(restored, r.Restored...), append(lost, r.Lost...)
	}
	for _, partition := range log.Lost() {
		lost = append(lost, log.PathOf(partition)+` (the whole file; see "Missing room files" in px help repair.md)`)
	}
	if !c.Bool("dry-run") && len(repairs) > 0 {
		if err := cmdline.Confirm(c, "Repair?", describeRepair("restore ", restored, lost)...); err != nil {
			return err
		}
		if err := applyRepairs(c.Context, log, repairs); err != nil {
			return err
		}
	}
	opts := transfer.Options{Partitions: membership.Partitions, DryRun: c.Bool("dry-run")}
	files, err := transfer.ImportFiles(c.Context, log, backupdir.NewFiles(cmp.Or(filesDir, os.DevNull)), opts)
	if err != nil { // The records may have been restored, which the report must tell.
		lost = append(lost, fmt.Sprintf("the uploaded files (%v); fix that, and repeat the command", err))
	}
	for _, f := range files.Restored {
		restored = append(restored, describeUpload(f))
	}
	for _, f := range files.Lost {
		lost = append(lost, describeUpload(f)+" (the backup has no intact copy)")
	}
	return reportRepair(c, len(repairs), restored, lost)
}

func reportRepair(c *cli.Context, rebuilt int, restored, lost []string) error {
	if c.Bool("dry-run") {
		return cmdline.Confirm(c, "", describeRepair("restore ", restored, lost)...)
	}
	for _, line := range describeRepair("restored ", restored, lost) {
		fmt.Println(markup.Clean(line))
	}
	switch {
	case len(lost) > 0:
		return errors.New("not everything was restored. px can start anyway; try another backup, or give up the rest with px accept-loss")
	case rebuilt+len(restored) == 0:
		printNote("found no damage")
	default:
		printNote("repaired everything")
	}
	return nil
}

func describeRepair(verb string, restored, lost []string) (lines []string) {
	for _, what := range restored {
		lines = append(lines, verb+what)
	}
	for _, what := range lost {
		lines = append(lines, "cannot restore "+what)
	}
	return lines
}

func describeUpload(f transfer.FileFault) string {
	return fmt.Sprintf("room %s: the upload %q of message %d", f.Key.Room, f.File.Name, f.Seq)
}

var errNotSQLite = errors.New("this cluster stores its rooms in NATS, and not in SQLite files: see px help repair.md")

// openSQLite opens the storage of a single server. It rejects other storage without waiting for a connection to it.
func openSQLite(c *cli.Context) (*sqlitelog.Log, error) {
	if err := resolveDataDir(c); err != nil {
		return nil, err
	}
	log, err := openStorageWith(c, func(cfg app.Config) (roomlog.Log, error) {
		if state, _ := machine.Load(cfg.Data); cfg.Log != "" || state != nil && !state.SQLite { // Opening reports a damaged state.
			return nil, errNotSQLite
		}
		return openExistingLog(cfg)
	})
	if err != nil {
		return nil, err
	}
	return log.(*sqlitelog.Log), nil
}

func requireStopped(ctx context.Context, log roomlog.Log) error {
	live, err := roomlog.LiveNodes(ctx, log)
	if err == nil && len(live) > 0 {
		return fmt.Errorf("px is running (%s %s, process %d): stop it first", live[0].Role, live[0].Name, live[0].OS.PID)
	}
	return err
}

// planRepairs finds the damaged files, and plans their repair. export may be empty.
func planRepairs(ctx context.Context, log *sqlitelog.Log, export string, acceptsLoss bool) (repairs []*sqlitelog.Repair, err error) {
	damaged, err := log.Damaged(ctx)
	if err != nil || len(damaged) == 0 {
		return nil, err
	}
	if err := requireStopped(ctx, log); err != nil {
		return nil, fmt.Errorf("found damaged records in %s, but %w", count(len(damaged), "room file"), err)
	}
	opts, err := app.RepairOptions(ctx, log)
	if err != nil {
		return nil, err
	}
	var copies map[int]map[string]roomlog.RoomCopy
	if export != "" {
		err = service.AsCaller(export, func() error {
			f, err := os.Open(export)
			if err != nil {
				return err
			}
			defer f.Close()
			copies, err = transfer.ReadRoomCopies(f, membership.Partitions, damaged)
			return err
		})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot use %s: %w; pass the path of another export", export, err)
	}
	for _, partition := range damaged {
		opts.Backup, opts.AcceptsLoss = copies[partition], acceptsLoss
		r, err := log.PlanRepair(ctx, partition, opts)
		if err != nil {
			return nil, err
		}
		repairs = append(repairs, r)
	}
	return repairs, nil
}

func applyRepairs(ctx context.Context, log *sqlitelog.Log, repairs []*sqlitelog.Repair) error {
	for _, r := range repairs {
		if err := requireStopped(ctx, log); err != nil {
			return err
		}
		if err := r.Apply(); err != nil {
			return fmt.Errorf("cannot repair %s: %w", log.PathOf(r.Partition), err)
		}
	}
	return nil
}
