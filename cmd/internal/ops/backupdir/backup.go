// Package backupdir implements px backup, which keeps a week of backups in a directory:
//
//	rooms-Mon.jsonl        each weekday's newest export; its uploaded files may be missing
//	rooms-Mon-first.jsonl  the first export of a day that had several
//	*-unrestored.jsonl     a replaced export that has more than the one from which the cluster was restored
//	incomplete.jsonl       the latest export of damaged storage, which replaces no other export
//	EXPORT.secret          the cluster secret at the time of that export
//	secret                 the newest of those secrets
//	px.conf, machine.json  the configuration, for px setup --restore
//	files/                 the uploaded files, which all exports share
//	unused-files.json      since when the cluster has not had some of those files
//	cluster-ID/            all of the above, for a cluster that has found another one's exports; see clusters.go
//
// If the disk is too small, the newest export has priority over the uploaded files, and those over older exports.
//
// Each night, a thirtieth of the copied files is verified. A deleted file's copy is removed after a week, provided that
// no remaining export can refer to it. An empty file replicated-ID makes px reject a copy of the data directory from
// before the cluster grew. An export without accounts and messages is restored only if there is no other.
package backupdir

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// Options configures Run. Only Config, After and Env are optional.
type Options struct {
	Dir    string    // the backup directory
	Data   string    // the data directory, whose nodes report the result; it need not exist
	Config io.Reader // the content of px.conf
	After  string    // a shell command that runs in Dir once an export is saved
	Env    []string  // additional environment variables of After
	Output io.Writer // receives notices, and the output of After

	Open   func() (roomlog.Log, transfer.Options, error) // opens storage, and configures its export
	Secret func() (string, error)                        // reads the cluster secret; "" if there is none
	Report func(r transfer.FileReport, dir string) error // prints a report, and returns an error if files are missing
}

// Run makes a backup, and records its result in the data directory. A process that root has started must already act
// as the owner of that directory.
func Run(ctx context.Context, opts Options) error {
	if IsSameFile(opts.Dir, opts.Data) { // The backup would delete the cluster's own files as spare copies.
		return fmt.Errorf("%s is the data directory: use another directory for the backups", opts.Dir)
	}
	lock, err := lockDir(opts.Dir)
	if errors.Is(err, errRunning) {
		return err
	}
	b := backup{Options: opts}
	b.record(app.ScheduleBackups)
	if err == nil {
		defer lock.Close()
		err = b.run(ctx)
	}
	if b.isSaved && opts.After != "" { // An incomplete backup is worth copying too.
		err = errors.Join(err, b.runAfter(ctx))
	}
	if err != nil {
		b.record(app.RecordFailedBackup)
		return err
	}
	b.record(app.RecordBackup)
	return nil
}

// CheckNotOutdated returns an error if a data directory is a copy from before its cluster grew, and dir has backups from
// afterwards. Such a copy would serve revoked permissions, and its backup would replace a complete one.
func CheckNotOutdated(data, dir string) error {
	state, _ := machine.Load(data) // px up reports a damaged file.
	if state == nil || !state.SQLite {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, replicatedMark(state))); err == nil {
		return fmt.Errorf("%s is an outdated copy from before the cluster grew, and the backups in %s are newer: %s. "+
			"px then copies the rooms from its peers or restores them. To use the copy anyway, move the backups away",
			data, dir, machine.MoveAway)
	}
	return nil
}

// replicatedMark names the empty file that records a backup of a cluster's replicated rooms. It is never removed, so it
// outlasts a restore, which creates another cluster.
func replicatedMark(state *machine.State) string { return "replicated-" + state.Roster.ID }

// IsSameFile reports whether two paths lead to one file or directory.
func IsSameFile(path, other string) bool {
	a, errA := os.Stat(path)
	b, errB := os.Stat(other)
	return errA == nil && errB == nil && os.SameFile(a, b)
}

var errRunning = errors.New("another px backup is using this directory: wait for it to finish")

// lockDir creates dir, and locks it until the result is closed.
func lockDir(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	f, err := os.Open(dir)
	if err == nil && !transfer.TryLock(f) {
		return nil, errors.Join(errRunning, f.Close())
	}
	return f, err
}

// backup is the state of one Run.
type backup struct {
	Options
	log      roomlog.Log
	transfer transfer.Options
	home     string // where this cluster's backups are: Dir, or a subdirectory
	isSaved  bool   // home has this run's export
}

func (b *backup) path(name string) string { return filepath.Join(b.home, name) }

func (b *backup) note(format string, args ...any) { fmt.Fprintf(b.Output, "px: "+format+"\n", args...) }

// record passes the state of the backups to the nodes. A failure is only a warning, because the backup matters most
// when the data directory has become read-only.
func (b *backup) record(write func(data string) error) {
	if err := write(b.Data); err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.note("warning: cannot record this backup for px status: %v", err)
	}
}

func (b *backup) run(ctx context.Context) (err error) {
	if state, _ := machine.Load(b.Data); state != nil && state.Move.Err() != nil { // It could replace its original's off-site backup.
		return state.Move.Err()
	}
	if err := CheckNotOutdated(b.Data, b.Dir); err != nil {
		return err
	}
	b.log, b.transfer, err = b.Open()
	if err != nil {
		return err
	}
	defer b.log.Close()
	if err := b.chooseHome(ctx); err != nil {
		return err
	}
	if err := b.checkNoForeignFile(); err != nil {
		return err
	}
	b.noteOtherExports()
	b.transfer.CheckSpace = func(bytes int64) error { return CheckSpace(b.Dir, bytes) }
	exportErr := b.saveRooms(ctx)
	if !b.isSaved {
		return exportErr
	}
	return errors.Join(exportErr, b.saveConfig(), b.saveFiles(ctx, exportErr == nil))
}

// saveConfig saves replicatedMark, machine.json and px.conf. machine.json has the settings that the machine has
// inherited, and shows whether this backup was made from replicas.
func (b *backup) saveConfig() error {
	if state, _ := machine.Load(b.Data); state != nil && state.Roster.Replicated {
		if err := machine.WriteFile(b.Dir, replicatedMark(state), ""); err != nil {
			return err
		}
	}
	if err := b.copyFile(filepath.Join(b.Data, machine.FileName), machine.FileName); err != nil || b.Config == nil {
		return err
	}
	config, err := io.ReadAll(b.Config)
	if err != nil {
		return fmt.Errorf("cannot read the configuration: %w", err)
	}
	return machine.WriteFile(b.home, "px.conf", string(config))
}

// copyFile makes a file in home equal to the one at from. If that is missing, it removes the file.
func (b *backup) copyFile(from, name string) error {
	content, err := os.ReadFile(from)
	if errors.Is(err, fs.ErrNotExist) {
		return remove(b.path(name))
	}
	if err != nil {
		return err
	}
	return machine.WriteFile(b.home, name, string(content))
}

// runAfter runs the operator's command, as the user who started px.
func (b *backup) runAfter(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", b.After)
	cmd.Dir, cmd.Stdout, cmd.Stderr = b.Dir, b.Output, b.Output
	cmd.Env = append(b.Env, cmd.Environ()...) // The later of two equal names counts.
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	err := service.SwitchBack()
	if err == nil {
		err = errors.Join(cmd.Run(), service.SwitchToOwner(b.Data))
	}
	if err != nil {
		return fmt.Errorf("the backup is in %s, but the command in --after-backup failed: %w", b.Dir, err)
	}
	return nil
}
