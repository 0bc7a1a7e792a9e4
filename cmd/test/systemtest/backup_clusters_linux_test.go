package systemtest

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testwait"
)

// singleServerArgs returns the command line of a server on free ports.
func singleServerArgs(data string, flags ...string) []string {
	return append([]string{
		"up", "--shards", "1", "--data", data, "--listen", "127.0.0.1:0", "--http", "off", "--gossip", "127.0.0.1:0",
	}, flags...)
}

func (s backupSite) find(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(s.backup, pattern))
	s.must(err)
	return paths
}

// firstBackup returns the content of the backup's files by path, without the subdirectories of other clusters.
func (s backupSite) firstBackup() map[string]string {
	files := map[string]string{}
	s.must(fs.WalkDir(os.DirFS(s.backup), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasPrefix(path, "cluster-") {
			return err
		}
		content, err := os.ReadFile(filepath.Join(s.backup, path))
		files[path] = string(content)
		return err
	}))
	return files
}

// expectRestore restores path into a new data directory, which must then have file, and returns that directory.
func (s backupSite) expectRestore(path, file string) (data string) {
	s.t.Helper()
	data = s.t.TempDir()
	start(s.t, singleServerArgs(data, "--restore", path)...).kill()
	_, err := os.Stat(filepath.Join(data, file))
	s.must(err)
	return data
}

func TestUnrelatedClustersShareABackupDirectory(t *testing.T) {
	t.Parallel()
	first := startBackupSite(t, t.TempDir())
	firstFile := first.upload(10)
	first.run(0, "exported")
	before := first.firstBackup()

	second := startBackupSite(t, first.backup)
	secondFile := second.upload(20)
	second.run(0, "another cluster's exports", "--config-from-stdin")
	exports := slices.Concat(first.find("rooms-*.jsonl"), first.find("cluster-*/rooms-*.jsonl"))
	_, errs := mustPx(t, exitFailed, singleServerArgs(t.TempDir(), "--restore", first.backup)...)
	if len(exports) != 2 || !strings.Contains(errs, exports[0]) || !strings.Contains(errs, exports[1]) {
		t.Fatalf("got the exports %q, and px printed %q; want a choice between two", exports, errs)
	}

	second.data = t.TempDir() // This import generates a new secret.
	secondDir := filepath.Dir(exports[1])
	mustPx(t, 0, "import", "--data", second.data, "--files", filepath.Join(secondDir, "files"), exports[1])
	second.run(0, " to "+filepath.Join(secondDir, "rooms-"))
	second.expectRestore(secondDir, secondFile)
	if !maps.Equal(first.firstBackup(), before) {
		t.Error("the second cluster has changed the first one's backup")
	}

	first.data = first.expectRestore(exports[0], firstFile)
	first.run(0, " to "+filepath.Join(first.backup, "rooms-"))
}

func TestEmptyServerDoesNotBuryABackup(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	file := s.upload(10)
	s.run(0, "exported")

	s.data = t.TempDir()
	start(t, singleServerArgs(s.data, "--setup")...).kill()
	empty := start(t, singleServerArgs(s.data, "--setup", "--restore", s.backup)...)
	testwait.Until(t, "the warning", func() bool { return strings.Contains(empty.log(), "--restore has no effect") })
	s.run(0, "skipped the daily backup", "--skip-unused")
	if made := s.find("cluster-*"); len(made) > 0 {
		t.Errorf("the scheduled backup of an empty server has created %q", made)
	}
	s.run(0, "another cluster's exports")
	// Release 0.9.0 saved such an export beside the others.
	s.must(os.Link(s.find("cluster-*/rooms-*.jsonl")[0], filepath.Join(s.backup, "rooms-empty.jsonl")))

	s.data = s.expectRestore(s.backup, file)
	s.run(0, " to "+filepath.Join(s.backup, "rooms-"), "--skip-unused")
	if kept := s.find("*-unrestored.jsonl"); len(kept) > 0 {
		t.Errorf("after a complete restore, px keeps %q", kept)
	}
}

func TestExportThatWasNotRestoredStaysForAWeek(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	earlyFile, older := s.upload(10), filepath.Join(s.backup, "rooms-older.jsonl")
	s.run(0, "exported")
	s.must(os.Rename(s.find("rooms-*.jsonl")[0], older))
	lateFile := s.upload(20)
	s.run(0, "exported")

	s.data = s.expectRestore(older, earlyFile)
	s.run(0, "exported")
	if len(s.find("rooms-???.jsonl")) > 1 {
		t.Skip("midnight has passed, so the backup has replaced nothing")
	}
	kept := s.find("*-unrestored.jsonl")
	if len(kept) != 1 {
		t.Fatalf("px keeps %q, want one export", kept)
	}
	s.expectRestore(kept[0], lateFile)
	s.must(os.Chtimes(kept[0], daysAgo(8), daysAgo(8)))
	s.run(0, "exported")
	s.expect(filepath.Base(kept[0]), false)
}
