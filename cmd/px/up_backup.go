package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/agent"
	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/cmd/internal/ops/setup"
)

// unfinishedRestore is a file in the data directory until px up --restore has imported both the rooms and the files.
const unfinishedRestore = "restore-unfinished"

func upBackupFlags() []cli.Flag {
	return cmdline.Group("Backups",
		cmdline.StringFlag("backup", "", "run px backup every night in `DIR`. If DIR has backups and there are no rooms, "+
			"px requires --restore or --new-cluster (default: off)"),
		cmdline.StringFlag("restore", "", "instead of starting an empty cluster, import the newest export in the backup "+
			"directory `PATH`, or the export at PATH. Existing rooms are never replaced (default: off)"),
	)
}

// optionalPath returns the value of a flag, or "" if that is off.
func optionalPath(c *cli.Context, flag string) string {
	if c.String(flag) == "off" {
		return ""
	}
	return c.String(flag)
}

func hasBackups(c *cli.Context) bool {
	dir := optionalPath(c, "backup")
	return dir != "" && backupdir.HasBackups(dir)
}

func isRestoring(c *cli.Context) bool {
	_, err := os.Stat(filepath.Join(c.String("data"), unfinishedRestore))
	return err == nil
}

// restoreOrRefuse keeps px up from starting an empty cluster when it has a backup. opts is nil for a plain px up. With
// peers, the agent decides, because they may have newer data.
func restoreOrRefuse(c *cli.Context, opts *agent.Options) error {
	if hasBackups(c) {
		if err := backupdir.CheckNotOutdated(c.String("data"), c.String("backup")); err != nil {
			return permanentError{err}
		}
	}
	restores := optionalPath(c, "restore") != ""
	if restores && c.String("store") == "" {
		explainUnusedRestore(c, opts)
	}
	switch {
	case c.String("store") != "" && restores:
		return cmdline.Usagef("--restore cannot be used with --store: restore with px import")
	case isRestoring(c) && !restores:
		return cmdline.Usagef("%s has an unfinished restore: add --restore again, or move that directory away", c.String("data"))
	case c.String("store") != "", opts != nil && opts.Token != nil:
	case opts != nil && opts.Peers != nil:
		opts.HasBackups, opts.IsRestoring = hasBackups(c), isRestoring(c)
		if restores {
			opts.Restore = func() error { return restoreIfEmpty(c) }
		}
		if (restores || opts.HasBackups) && !agent.HasRooms(c.String("data")) {
			var skipped []string
			opts.Restores, skipped = setup.NewestBackup(cmp.Or(optionalPath(c, "restore"), c.String("backup")))
			for _, export := range skipped { // Another peer's backup may be restored instead.
				printNote("warning: this machine's backups include an unusable export: %s", export)
			}
		}
	case restores:
		return restoreIfEmpty(c)
	case hasBackups(c) && !agent.HasRooms(c.String("data")) && !c.Bool("new-cluster"):
		return permanentError{errors.New(machine.BackupsExist)}
	}
	return nil
}

// explainUnusedRestore prints why --restore has no effect, if it has none. That is no error, because the flag may stay
// set after a restore.
func explainUnusedRestore(c *cli.Context, opts *agent.Options) {
	data := c.String("data")
	state, _ := machine.Load(data) // The agent reports a damaged file.
	const unused = "warning: --restore has no effect, because "
	switch {
	case isRestoring(c):
	case opts != nil && opts.Token != nil:
		printNote(unused + "--join copies the rooms from a cluster")
	case state != nil && len(state.Roster.Current()) > 1:
		printNote(unused + "this machine already belongs to a cluster. If the restore is still to be done, " +
			`see "Several machines" in px help backup`)
	case state != nil || agent.HasRooms(data):
		printNote(unused+"%s already has a cluster's data. If the restore is still to be done, stop px, "+
			"move that directory away (in a container, replace the data volume), and start px again", data)
	}
}

// restoreIfEmpty imports the backup in --restore, or resumes that import.
func restoreIfEmpty(c *cli.Context) error {
	data := c.String("data")
	if agent.HasRooms(data) && !isRestoring(c) {
		return nil
	}
	from, err := setup.FindImport(c.String("restore"))
	if err != nil {
		return err
	}
	for _, note := range from.Notes {
		printNote("%s", note)
	}
	if err := os.MkdirAll(data, 0o700); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	if err := switchToDataOwner(data); err != nil {
		return err
	}
	if _, err := readSecret(c); errors.Is(err, errNoSecret) { // With the backup's secret, the operators keep their role.
		if err := machine.WriteFile(data, "secret", from.Secret); err != nil {
			return err
		}
	}
	if err := machine.WriteFile(data, unfinishedRestore, ""); err != nil {
		return err
	}
	asCaller := func(run func() error) error { return run() }
	if err := importBackup(c, from.Export, from.Files, from.SecretFile, asCaller); err != nil {
		return fmt.Errorf("%w; to restore another backup instead, move %s away, and pass an older export as --restore, "+
			"or list another machine first in --peers (firstPeer in the chart)", err, data)
	}
	return os.Remove(filepath.Join(data, unfinishedRestore))
}

// startBackups runs the backups of px up --backup until stop is called.
func startBackups(c *cli.Context, logger *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(c.Context)
	var running sync.WaitGroup
	if dir := optionalPath(c, "backup"); dir != "" {
		running.Go(func() {
			backupdir.Nightly(ctx, dir, c.String("data"), func() (isSkipped bool) {
				output, err := runBackupProcess(ctx, c, dir)
				switch {
				case err == nil && strings.Contains(output, backupSkipped):
					logger.Info(backupSkipped)
					return true
				case err == nil:
					logger.Info("made the daily backup", "output", output)
				case ctx.Err() == nil:
					logger.Error("the daily backup has failed", "err", err, "output", output)
				}
				return false
			})
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// runBackupProcess runs px backup with this command's storage flags. In a process of its own, a crash of the backup
// cannot end the chat.
func runBackupProcess(ctx context.Context, c *cli.Context, dir string) (output string, err error) {
	program, err := os.Executable()
	if err != nil {
		return "", err
	}
	// On a replacement host, an empty server's export would take the name of one that the operator has yet to copy.
	cmd := exec.CommandContext(ctx, program, "backup", "--skip-unused", "--", dir)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 5 * time.Second
	cmd.Env = os.Environ() // All users of the host could read the password of --store in a command line.
	for _, flag := range storageAccessFlags() {
		name := flag.Names()[0]
		value := c.String(name)
		if _, isList := flag.(*cli.StringSliceFlag); isList {
			value = strings.Join(c.StringSlice(name), ",")
		}
		if c.IsSet(name) || name == "data" {
			cmd.Env = append(cmd.Env, cmdline.EnvName(name)+"="+value)
		}
	}
	printed, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(printed)), err
}
