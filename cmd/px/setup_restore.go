package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/transfer"
)

// restoreMarker is a file in the data directory while a restore is unfinished. It is empty during the import, and then
// describes the export.
const restoreMarker = "restoring"

// runSetupRestore is px setup --restore. It changes nothing before it has checked the backup and the settings.
func runSetupRestore(c *cli.Context, config unitConfig) error {
	if err := rejectCombination(c, "restore", "join", "machine"); err != nil {
		return err
	}
	from, err := findBackup(c.String("restore"), c.App.ErrWriter)
	if err != nil {
		return err
	}
	data := c.String("data")
	isImported, err := checkRestoreTarget(data, from)
	if err != nil {
		return err
	}
	settings, err := restoreSettings(c, config, from.file(filepath.Base(packageConfig)))
	if err != nil {
		return err
	}
	if err := packageAttempt().add(c, config, settings); err != nil {
		return err
	}
	announceWebPush(c.App.ErrWriter, settings)
	if isImported {
		fmt.Fprintf(c.App.ErrWriter, "px: an earlier run has already imported %s\n", from)
	} else if err := importBackup(c, from); err != nil {
		return err
	}
	operators, err := restoredOperators(c)
	if err != nil {
		return err
	}
	if err := startUnits(c, config, nil, true); err != nil {
		return err
	}
	if err := awaitCertificate(c, config); err != nil {
		return err
	}
	printWayIn(c, operators, config.flag(c.App, "web", "url"))
	return os.Remove(filepath.Join(data, restoreMarker))
}

// backup is an export in a directory that the package's backup script has written.
type backup struct {
	export string    // path of the export
	secret string    // path of its cluster secret
	newest time.Time // time of its newest record
}

// findBackup returns the export at path, or the newest one if path is a directory. It compares the records, because a
// copy of the directory may lack the files' times. Those decide a tie, which one record from a wrong clock can cause.
func findBackup(path string, warnings io.Writer) (found backup, err error) {
	exports := []string{path}
	if entries, err := os.ReadDir(path); err == nil {
		exports = nil
		for _, entry := range entries {
			if name := entry.Name(); strings.HasPrefix(name, "rooms") && strings.HasSuffix(name, ".jsonl") {
				exports = append(exports, filepath.Join(path, name))
			}
		}
	}
	for _, export := range exports {
		newest, err := newestRecord(export)
		switch {
		case err != nil && export == path:
			return found, fmt.Errorf("--restore %s: %w", path, err)
		case err != nil:
			fmt.Fprintf(warnings, "px: warning: skipping %s: %v\n", export, err)
		case newest.After(found.newest), newest.Equal(found.newest) && isNewerFile(export, found.export):
			found = backup{export: export, newest: newest}
		}
	}
	if found.export == "" {
		return found, fmt.Errorf("%s has no usable export named rooms*.jsonl; "+
			"pass a copy of /var/lib/px-backup, or the path of an export", path)
	}
	found.secret = found.export + ".secret"
	if shared := found.file("secret"); !exists(found.secret) && exists(shared) { // Earlier scripts kept only this one.
		found.secret = shared
	}
	if !exists(found.secret) {
		return found, fmt.Errorf("the backup lacks the cluster secret; copy it to %s, or restore with px import", found.secret)
	}
	return found, nil
}

func isNewerFile(path, other string) bool {
	a, errA := os.Stat(path)
	b, errB := os.Stat(other)
	return errA == nil && errB == nil && a.ModTime().After(b.ModTime())
}

func newestRecord(export string) (time.Time, error) {
	f, err := os.Open(export)
	if err != nil {
		return time.Time{}, err
	}
	defer f.Close()
	return transfer.NewestRecord(f, membership.Partitions)
}

// file returns the path of another file of the backup.
func (b backup) file(name string) string { return filepath.Join(filepath.Dir(b.export), name) }

func (b backup) String() string {
	return fmt.Sprintf("%s, whose newest record is from %s UTC", filepath.Base(b.export), b.newest.UTC().Format(time.DateTime))
}

// checkRestoreTarget returns an error if the data directory has rooms, other than those of an unfinished restore.
func checkRestoreTarget(data string, from backup) (isImported bool, err error) {
	marker, err := os.ReadFile(filepath.Join(data, restoreMarker))
	isImported = string(marker) == from.String()
	isImporting := err == nil && len(marker) == 0
	hasRooms := slices.ContainsFunc([]string{"cluster.json", "partitions", machine.FileName}, func(name string) bool {
		return exists(filepath.Join(data, name))
	})
	if hasRooms && !isImported && !isImporting {
		return false, fmt.Errorf("%s already has the rooms of a server, so nothing was changed; to replace them, "+
			"run systemctl stop 'px-*.service', move that directory away, and then repeat this command", data)
	}
	return isImported && hasRooms, nil
}

// importBackup runs px import, which resumes an interrupted import, and rejects storage that a node has used.
func importBackup(c *cli.Context, from backup) error {
	data := c.String("data")
	secret, err := membership.ReadSecret("", from.secret, "")
	if err != nil {
		return err
	}
	fmt.Fprintf(c.App.ErrWriter, "px: restoring %s\n", from)
	err = asDataOwner(data, func() error {
		// With the backup's secret, the operators keep their role, and the tokens that they have created stay valid.
		if !hasExplicitSecret(c) && !exists(filepath.Join(data, "secret")) {
			if err := machine.WriteFile(data, "secret", secret.String()); err != nil {
				return err
			}
		}
		return machine.WriteFile(data, restoreMarker, "")
	})
	if err != nil {
		return err
	}
	args := []string{"px", "import", "--backup-secret", from.secret}
	if exists(from.file("files")) {
		args = append(args, "--files", from.file("files"))
	}
	// loadPackageConfig has put the storage's settings into the environment.
	err = cmdline.Run(c.Context, newApp(), append(args, "--", from.export))
	if errors.Is(err, errLostFiles) {
		fmt.Fprintln(c.App.ErrWriter, "px: warning:", err)
		err = nil
	}
	if err := cmp.Or(err, service.SwitchBack()); err != nil {
		return err
	}
	return asDataOwner(data, func() error { return machine.WriteFile(data, restoreMarker, from.String()) })
}

// asDataOwner creates the package's data directory if necessary, and calls f as the system user that owns it.
func asDataOwner(data string, f func() error) error {
	if err := createPackageData(data); err != nil {
		return err
	}
	if err := switchToDataOwner(data); err != nil {
		return err
	}
	return errors.Join(f(), service.SwitchBack())
}

func restoredOperators(c *cli.Context) (names []string, err error) {
	err = asDataOwner(c.String("data"), func() error {
		log, err := openStorage(c)
		if err != nil {
			return err
		}
		names, err = app.Operators(c.Context, log)
		return errors.Join(err, log.Close())
	})
	return names, err
}

// printWayIn ends px setup --restore. Only the URL goes to standard output.
func printWayIn(c *cli.Context, operators []string, web string) {
	if len(operators) == 0 {
		fmt.Fprintln(c.App.ErrWriter, "px: the server has no operator; to grant the role, run sudo px operator add NAME")
	} else {
		fmt.Fprintf(c.App.ErrWriter, "px: the operators are: %s. If you have lost your devices, "+
			"run sudo px user recover NAME, sign in, and run sudo px operator add NAME\n", strings.Join(operators, ", "))
	}
	fmt.Fprintln(c.App.ErrWriter, "px: the server is restored. Unless its URL has changed, "+
		"the devices that the backup knows are still signed in at:")
	fmt.Fprintln(c.App.Writer, web)
}
