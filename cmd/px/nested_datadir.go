package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine/agent"
	"positivity-exchange/cmd/internal/ops/setup"
)

// rsync without a trailing slash, and tar with a full path, put a data directory below its destination. px would then
// start an empty cluster, or serve an earlier copy.

// checkNotNested rejects a data directory if the data that the operator means is in a subdirectory.
func checkNotNested(dir string) error {
	// Advice to replace dir with its subdirectory would invite an rsync --delete that deletes its own source.
	const advice = "use --data %[2]s, or copy the original directory again, with a slash after its name"
	if nested := onlyDataBelow(dir); nested != "" && nested != dir {
		return fmt.Errorf("data directory %s has no rooms, but contains the data directory %s: "+advice+
			"; to start empty, run px up with --new-cluster once", dir, nested)
	}
	for _, nested := range subdirectories(dir) {
		if isNewerCopy(nested, dir) {
			return fmt.Errorf("data directory %s contains a newer copy of itself, %s: "+advice+
				"; to use the older data, move that copy elsewhere", dir, nested)
		}
	}
	return nil
}

// warnOfNested names the subdirectories with rooms that checkNotNested accepts, because they may be spare copies.
func warnOfNested(w io.Writer, dir string) {
	for _, nested := range subdirectories(dir) {
		if exists(filepath.Join(nested, "partitions")) && !setup.IsRecoveryDir(filepath.Base(nested)) {
			fmt.Fprintf(w, "px: warning: %s has room files that px does not serve; if you meant to copy them to %s, "+
				"see \"Moving to another server\" in px help backup\n", nested, dir)
		}
	}
}

// onlyDataBelow returns dir if it is a data directory. Otherwise it returns one below dir, provided that every
// subdirectory leads to one, or else "".
func onlyDataBelow(dir string) (found string) {
	if agent.HasRooms(dir) {
		return dir
	}
	for _, sub := range subdirectories(dir) {
		if found = onlyDataBelow(sub); found == "" {
			break
		}
	}
	return found
}

// subdirectories omits those that file systems and useradd create.
func subdirectories(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // Opening the storage reports an unusable directory.
	for _, e := range entries {
		if e.IsDir() && e.Name() != "lost+found" && !strings.HasPrefix(e.Name(), ".") {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

// isNewerCopy reports whether two directories were copied from one source with their files' times, and dir has the later
// changes to the rooms.
func isNewerCopy(dir, other string) bool {
	created := lastModified(dir, "cluster.json")
	isSameSource := !created.IsZero() && created.Equal(lastModified(other, "cluster.json"))
	const rooms = "partitions/*.db"
	return isSameSource && lastModified(dir, rooms).After(lastModified(other, rooms))
}

func lastModified(dir, pattern string) (last time.Time) {
	names, _ := fs.Glob(os.DirFS(dir), pattern) // The patterns are valid.
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}
