package backupdir

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"positivity-exchange/shard/roomlog/transfer"
)

// This file keeps a cluster from replacing another one's backups, as a new server on a replacement host would. A backup
// writes only to a directory that has no other cluster's exports, so nothing that it replaces or deletes needs a check.

// clusterPrefix begins the name of a subdirectory, and is followed by the storage ID of the cluster that created it.
const clusterPrefix = "cluster-"

// anyExport is a pattern that also matches the exports that an operator has added.
const anyExport = "rooms*.jsonl"

// clusterDirs returns the subdirectories of a backup directory that have backups of their own, and then that directory.
func clusterDirs(root string) (dirs []string) {
	entries, _ := os.ReadDir(root) // An unreadable directory fails when it is used.
	for _, entry := range entries {
		if entry.IsDir() && strings.HasPrefix(entry.Name(), clusterPrefix) {
			dirs = append(dirs, filepath.Join(root, entry.Name()))
		}
	}
	return append(dirs, root)
}

// Exports returns the paths of all exports in a backup directory, whichever cluster has made them.
func Exports(root string) (paths []string, err error) {
	for _, dir := range clusterDirs(root) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if matches, _ := filepath.Match(anyExport, entry.Name()); matches || entry.Name() == incompleteExport {
				paths = append(paths, filepath.Join(dir, entry.Name()))
			}
		}
	}
	return paths, nil
}

// ExportName returns the path of an export within its backup directory.
func ExportName(path string) string {
	if parent := filepath.Base(filepath.Dir(path)); strings.HasPrefix(parent, clusterPrefix) {
		return filepath.Join(parent, filepath.Base(path))
	}
	return filepath.Base(path)
}

// owner is the cluster that has made an export. A directory's owner is the highest value among its exports.
type owner int

const (
	nobody       owner = iota // the file is not an export, or is from another server that was never used
	thisCluster               // includes a cluster from which this one was restored or migrated
	otherCluster              // also assumed for an unreadable export
)

// chooseHome sets b.home to the directory of this cluster's earlier backups, or else to an unused one.
func (b *backup) chooseHome(ctx context.Context) error {
	for _, dir := range clusterDirs(b.Dir) {
		who, err := b.ownerOfDir(ctx, dir)
		if err != nil {
			return err
		}
		if who == thisCluster || (who == nobody && dir == b.Dir) {
			b.home = dir
			return nil
		}
	}
	for b.home = filepath.Join(b.Dir, clusterPrefix+b.log.Identity()); len(b.exports(anyExport, incompleteExport)) > 0; {
		b.home += "-new" // Another cluster's exports were copied there.
	}
	return os.MkdirAll(b.home, 0o700)
}

// noteOtherExports reminds the operator of exports that no backup rotates, because they keep deleted messages.
func (b *backup) noteOtherExports() {
	for _, dir := range clusterDirs(b.Dir) {
		if dir != b.home && len(exportsIn(dir, anyExport, incompleteExport)) > 0 {
			b.note("%s has another cluster's exports, or unreadable ones, so px keeps them, and backs up to %s; "+
				`see "Backups of several clusters" in px help backup`, dir, b.home)
		}
	}
}

func (b *backup) ownerOfDir(ctx context.Context, dir string) (who owner, err error) {
	related := map[string]bool{b.log.Identity(): true}
	for _, export := range slices.Backward(exportsIn(dir, anyExport, incompleteExport)) {
		one, err := b.ownerOfExport(ctx, filepath.Join(dir, export.Name()), related)
		if err != nil || one == otherCluster {
			return one, err
		}
		who = max(who, one)
	}
	return who, nil
}

// ownerOfExport reads only the header if the export's storage ID is in related. It adds the ID of a related export.
func (b *backup) ownerOfExport(ctx context.Context, path string, related map[string]bool) (owner, error) {
	storage, err := storageOf(path)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return otherCluster, nil
	case storage == "":
		return nobody, err
	case related[storage]:
		return thisCluster, nil
	}
	contents, readErr := transfer.ReadContents(path, b.transfer.Partitions)
	related[storage], err = contents.IsRelatedToLog(ctx, b.log, b.transfer.Partitions)
	switch {
	case related[storage]:
		return thisCluster, nil
	case readErr == nil && !contents.IsUsed:
		return nobody, err
	}
	return otherCluster, err
}

// storageOf returns transfer.StorageID of the file at path.
func storageOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return transfer.StorageID(f), nil
}
