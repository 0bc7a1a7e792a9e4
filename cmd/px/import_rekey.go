package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/sshd"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// restoreFlags are the flags with which px import moves a backup to another secret.
func restoreFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "backup-secret", Usage: "`FILE` with the secret that the cluster had at the time of the export (default: the export's file name plus \".secret\", if that file exists)"},
		cmdline.FileFlag("secret-file", "`FILE` with the secret that the restored cluster will use (default: PX_SECRET, else the file \"secret\" in the data directory, which is generated if it is missing)"),
	}
}

// importer is the function with which px import loads the rooms into storage.
type importer = func(context.Context, roomlog.Log, string, transfer.Options) (transfer.Summary, error)

// importSource is what accompanies an export.
type importSource struct {
	secret membership.Secret // of the exported cluster; zero if it is unknown
	files  string            // the directory with the uploaded files, or ""
}

// runImport is importFrom for the source that the flags of px import name.
func runImport(c *cli.Context, done string, open func(app.Config) (roomlog.Log, error), load importer) error {
	former, err := readBackupSecret(c)
	if err != nil {
		return err
	}
	files := filesDirOf(c)
	if !exists(files) { // The import warns if its messages have files.
		files = ""
	}
	return importFrom(c, importSource{former, files}, done, open, reservingLostNames(suspendingSettings(load)))
}

// reservingLostNames wraps load so that it also reserves the names of accounts that the export lacks.
func reservingLostNames(load importer) importer {
	return func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
		sum, err := load(ctx, log, path, opts)
		if err != nil {
			return sum, err
		}
		reserved, err := app.ReserveLostNames(ctx, log)
		printReserved(reserved)
		return sum, err
	}
}

// suspendingSettings wraps load so that a restore drill deletes, exposes and sends nothing.
func suspendingSettings(load importer) importer {
	return func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
		sum, err := load(ctx, log, path, opts)
		if err != nil {
			return sum, err
		}
		suspended, err := app.SuspendSettings(context.WithoutCancel(ctx), log)
		if err != nil {
			return sum, fmt.Errorf("the rooms were imported, but their settings cannot be suspended: %w; "+
				"do not start the cluster, and repeat the import into empty storage", err)
		}
		if len(suspended) > 0 {
			opts.Note("suspended these settings: %s. Unless this is a restore drill, start the cluster, and run px config resume",
				strings.Join(suspended, ", "))
		}
		return sum, nil
	}
}

// importFrom imports the rooms with load. If the secret of the exported cluster is known, it then moves the imported
// cluster from that secret to the one that the flags select.
func importFrom(c *cli.Context, from importSource, done string, open func(app.Config) (roomlog.Log, error), load importer) error {
	if err := createPackageData(c.String("data")); err != nil {
		return err
	}
	err := runTransfer(c, done, allowUnfinishedImport(open), func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
		sum, err := load(ctx, log, path, opts)
		if err != nil || from.secret.Present == nil {
			return sum, err
		}
		if err := rekey(c, log, from.secret, opts.Note); err != nil {
			return sum, fmt.Errorf("the rooms were imported, but the secret cannot be replaced: %w; do not start the cluster, and repeat the import into empty storage", err)
		}
		return sum, nil
	})
	if err != nil {
		return err
	}
	return importFiles(c, from.files, afterRooms)
}

// readBackupSecret returns the secret that belongs to the export, or the zero Secret if there is none. It also checks
// the new secret, so that a mistake is reported before a long import.
func readBackupSecret(c *cli.Context) (membership.Secret, error) {
	file, export := c.String("backup-secret"), c.Args().First()
	if file == "" {
		file = export + ".secret"
		if _, err := os.Stat(file); export == "" || export == "-" || errors.Is(err, fs.ErrNotExist) {
			return membership.Secret{}, nil
		}
	}
	former, err := membership.ReadSecret("", file, "")
	if err != nil {
		return former, err
	}
	_, err = membership.ReadSecret(c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET"))
	if errors.Is(err, fs.ErrNotExist) && !hasExplicitSecret(c) {
		if err = nil; c.String("store") != "" {
			// With --store, nodes may run on several hosts, and a secret generated here would not reach the others.
			err = cmdline.Usagef("the restored cluster needs a secret: set --secret-file to the secret file that its nodes will use")
		}
	}
	return former, err
}

// rekey moves an imported cluster from the former secret to the one that the flags name, unless they are the same.
func rekey(c *cli.Context, log roomlog.Log, former membership.Secret, note func(string, ...any)) error {
	data, file, env := c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET")
	secret, created, err := membership.LoadSecret(data, file, env)
	if err != nil {
		return err
	}
	if bytes.Equal(secret.Present, former.Present) {
		note("the restored cluster has the backup's secret and operators. Anyone who was an operator at the time of the backup has access again. To revoke that access, repeat the import with a new secret")
		return nil
	}
	if created {
		note("generated a new secret in %s; do not overwrite that file with an older secret", membership.SecretFile(data, file, env))
	}
	done, err := app.Rekey(c.Context, log, former, secret, sshd.ResealHostKey)
	if err != nil {
		return err
	}
	if done.HostKeyLost {
		note("the backup's secret does not decrypt the SSH host key in the backup. To keep that key, start px ssh with --former-secret and the secret that encrypted the key. To use a new key, start px ssh with --host-key")
	}
	if len(done.Revoked) > 0 {
		note("revoked the operator role of %s, because the secret has changed; for each user who should keep the role, run px operator add NAME", strings.Join(done.Revoked, ", "))
	}
	return nil
}
