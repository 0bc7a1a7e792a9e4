package sqlitelog

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog"
)

var errRetired = errors.New("its rooms are replicated across machines, and no longer in SQLite: start the machine with px up, and then repeat the command; if machine.json is lost, replace the machine with px up --join TOKEN --replaces NAME and a new data directory, and keep this one")

// Retire makes all versions of px refuse to open the SQLite files in dir, because the rooms are stored elsewhere.
// Processes that have already opened the directory can continue, but cannot register. If dir has no such files, Retire
// keeps older versions from starting an empty cluster there.
func Retire(dir string) error {
	return editCluster(dir, func(f *clusterFile) {
		if f.Identity == "" {
			f.Identity, f.Schema = rand.Text(), roomlog.VersionFacts
		}
		if _, retired := roomlog.WithoutRetired(f.Schema); !retired {
			f.Schema += roomlog.Retired
		}
	})
}

// Reinstate undoes Retire. It does nothing if dir is not retired.
func Reinstate(dir string) error {
	return editCluster(dir, func(f *clusterFile) { f.Schema, _ = roomlog.WithoutRetired(f.Schema) })
}

// OpenRetired opens a retired directory for reading.
func OpenRetired(dir string, logger *slog.Logger) *Log {
	l := newLog(dir, "", roomlog.SyncNormal, logger)
	l.checkpointer.Go(l.runCheckpointer)
	return l
}

// editCluster durably changes cluster.json. If the file does not exist, edit receives the zero value.
func editCluster(dir string, edit func(*clusterFile)) error {
	path := filepath.Join(dir, "cluster.json")
	before, err := readCluster(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot read cluster.json in data directory %s: %w", dir, err)
	}
	after := before
	if edit(&after); after == before {
		return nil
	}
	if err = after.write(path, os.Rename); err == nil {
		err = atomicfile.SyncDir(dir)
	}
	if err != nil {
		return fmt.Errorf("cannot update cluster.json in data directory %s: %w", dir, err)
	}
	return nil
}

// RemoveRetired deletes the rooms, their files and the heartbeat registry of a retired directory. It can be repeated
// after a crash.
func RemoveRetired(dir string) error {
	if checkNotRetired(dir) == nil {
		return fmt.Errorf("cannot remove the SQLite files in %s: the cluster has not switched to replicated storage", dir)
	}
	for _, sub := range []string{"roll", inventoryDir} { // The registry goes first: see checkNotRemoved.
		if err := os.RemoveAll(filepath.Join(dir, sub)); err != nil {
			return err
		}
	}
	if err := removeContent(filepath.Join(dir, "files"), func(string) bool { return true }); err != nil {
		return err
	}
	rooms := filepath.Join(dir, "partitions")
	err := removeContent(rooms, func(name string) bool {
		return partitionFilePattern.MatchString(name) || strings.HasPrefix(name, probePrefix)
	})
	if err != nil {
		return err
	}
	return os.RemoveAll(rooms + ".mounted")
}

// removeContent durably removes the selected entries of a directory, which may be a separate disk or a link to one.
func removeContent(dir string, selects func(name string) bool) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if err == nil && e.Name() != "lost+found" && selects(e.Name()) {
			err = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
	if err == nil {
		err = atomicfile.SyncDir(dir)
	}
	if err == nil {
		os.Remove(dir) // This fails, harmlessly, for a mount point and for a directory with other files.
	}
	return err
}

func checkNotRetired(dir string) error {
	f, err := readCluster(filepath.Join(dir, "cluster.json"))
	if _, retired := roomlog.WithoutRetired(f.Schema); err == nil && retired {
		return fmt.Errorf("data directory %s: %w", dir, errRetired)
	}
	return nil
}

// checkNotRemoved returns an error if RemoveRetired has begun. It reads no file in the usual case.
func (l *Log) checkNotRemoved() error {
	if _, err := os.Stat(filepath.Join(l.dir, "roll")); err == nil {
		return nil
	}
	return checkNotRetired(l.dir)
}
