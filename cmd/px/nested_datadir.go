package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine/agent"
	"positivity-exchange/cmd/internal/ops/setup"
)

// rsync without a trailing slash, and tar with a full path, put a data directory below its destination. px would then
// start an empty cluster, or serve an earlier copy.

// checkNotNested rejects a data directory if the data that the operator means is in a subdirectory.
func checkNotNested(dir string) error {
	// The advice empties the directory first, because rsync could otherwise delete its own source, or unrelated files.
	const advice = "move all contents of %[1]s elsewhere, and copy the original again with rsync -a --delete --checksum ORIGINAL/ %[1]s/"
	if nested := onlyDataBelow(dir); nested != "" && nested != dir {
		return fmt.Errorf("data directory %s has no rooms, but contains the data directory %s: "+advice+
			"; to start empty, only move the contents", dir, nested)
	}
	for _, nested := range subdirectories(dir) {
		if (agent.HasRooms(dir) && hasNameOfSource(nested)) || isNewerCopy(nested, dir) {
			return fmt.Errorf("data directory %s contains another one, %s, which may be newer: "+advice+
				"; if %[2]s is only a spare copy, move only that", dir, nested)
		}
	}
	return nil
}

// hasNameOfSource reports whether a subdirectory has rooms, and the name that a missing slash usually gives it. File times
// cannot tell which copy is newer if px has run on the destination as a test.
func hasNameOfSource(nested string) bool {
	usualNames := []string{"px", "positivity-exchange", filepath.Base(filepath.Dir(nested))}
	return slices.Contains(usualNames, filepath.Base(nested)) && agent.HasRooms(nested)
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

// subdirectories lists the directories in dir, except lost+found and hidden ones, such as those that useradd creates.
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
