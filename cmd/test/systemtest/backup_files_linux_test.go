package systemtest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// backupSite is a running cluster with a backup directory.
type backupSite struct {
	t            *testing.T
	data, backup string
	router       string
	ada          *client.Session
}

func startBackupSite(t *testing.T, backup string) backupSite {
	s := backupSite{t: t, data: t.TempDir(), backup: backup, router: freeAddr(t)}
	start(t, "up", "--no-client", "--shards", "1", "--data", s.data, "--listen", s.router, "--http", "off", "--gossip", "127.0.0.1:0")
	s.ada = connectWithKey(t, "ada", newKey(t), s.router)
	s.must(s.ada.Join(testContext(t), "go", nil))
	return s
}

func (s backupSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// upload shares a file, and returns its path below the data directory or the backup.
func (s backupSite) upload(size int) string {
	m := shareFile(s.t, s.ada, "go", bytes.Repeat([]byte("x"), size))
	file, _ := m.Fields.File()
	return filepath.Join("files", "go", filestore.KeyOf("go", "ada", m.ID, file.SHA256).Hash)
}

// run runs px backup, which must exit with status and print want.
func (s backupSite) run(status int, want string, flags ...string) {
	s.t.Helper()
	args := append(append([]string{"backup", "--data", s.data}, flags...), s.backup)
	if _, errs := mustPx(s.t, status, args...); !strings.Contains(errs, want) {
		s.t.Fatalf("px backup printed %q, want %q", errs, want)
	}
}

// write creates a file of zeros in the backup.
func (s backupSite) write(name string, size int, at time.Time) {
	s.t.Helper()
	s.must(os.WriteFile(filepath.Join(s.backup, name), make([]byte, size), 0o600))
	s.must(os.Chtimes(filepath.Join(s.backup, name), at, at))
}

func (s backupSite) expect(name string, wantExists bool) {
	s.t.Helper()
	if _, err := os.Stat(filepath.Join(s.backup, name)); (err == nil) != wantExists {
		s.t.Fatalf("%s: %v; want it to exist: %t", name, err, wantExists)
	}
}

func daysAgo(n int) time.Time { return time.Now().AddDate(0, 0, -n) }

func TestBackupPrefersMessagesToFilesAndFilesToOldExports(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	s := startBackupSite(t, mountSmall(t, 10))
	first, second := s.upload(3*mib), s.upload(3*mib)

	t.Log("an old export makes space for a file")
	s.write("rooms-large.jsonl", 4*mib, daysAgo(3))
	s.write("rooms-small.jsonl", 100, daysAgo(2))
	s.run(0, "exported 2 uploaded files")
	s.expect("rooms-large.jsonl", false)
	s.expect("rooms-small.jsonl", true)

	t.Log("a file does not fit, but the export and a later file do")
	large, small := s.upload(4*mib), s.upload(10)
	s.run(exitFailed, `message 3 in go, "a.bin": not enough space`)
	s.expect("rooms-small.jsonl", true)
	s.expect(large, false)
	s.expect(small, true)
	s.must(os.Remove(filepath.Join(s.backup, "rooms-small.jsonl")))
	exports, _ := filepath.Glob(filepath.Join(s.backup, "rooms-*.jsonl"))
	restored := t.TempDir()
	_, errs := mustPx(t, exitFailed, "import", "--data", restored, "--files", filepath.Join(s.backup, "files"), exports[len(exports)-1])
	if !strings.Contains(errs, "message 3 in go") || storedFiles(t, restored, "go") != 3 {
		t.Errorf("the restore has %d files, want 3, and printed: %s", storedFiles(t, restored, "go"), errs)
	}

	t.Log("the export displaces a file, but not one that is damaged in the cluster")
	s.must(os.WriteFile(filepath.Join(s.data, first), make([]byte, 3*mib), 0o600))
	s.write("rooms-small.jsonl", 100, daysAgo(2))
	free, _ := sqlitelog.DiskSpace(s.backup)
	s.write("filler", int(free)-mib/2, time.Now())
	s.run(exitFailed, "the rooms were exported")
	s.expect(first, true)
	s.expect(second, false)
	s.expect("rooms-small.jsonl", true)
}

func TestBackupReadsStoredFilesOnlyWhenTheyAreDue(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	file := s.upload(100)
	s.run(0, "exported 1 uploaded file")

	s.write(file, 100, time.Now()) // Only reading the file reveals this damage.
	before, err := os.Stat(filepath.Join(s.backup, file))
	s.must(err)
	s.run(0, "exported 1 uploaded file")
	if after, err := os.Stat(filepath.Join(s.backup, file)); err != nil || !after.ModTime().Equal(before.ModTime()) {
		t.Errorf("the backup has verified or touched a file that is not due: %v", err)
	}
	s.write(file, 100, daysAgo(31))
	s.run(0, "replaced the damaged copy of 1")
	s.write(file, 99, time.Now())
	s.run(0, "replaced the damaged copy of 1")

	s.must(os.WriteFile(filepath.Join(s.data, file), make([]byte, 100), 0o600))
	s.must(os.Chtimes(filepath.Join(s.backup, file), daysAgo(31), daysAgo(31)))
	for range 2 {
		s.run(0, "the only intact copy of 1")
	}
}

func TestBackupKeepsAFileWhileAnExportCanReferToIt(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	used := s.upload(10)
	s.run(0, "")
	key := "go/" + strings.Repeat("a", 64)
	s.write("files/"+key, 10, daysAgo(20))
	s.run(0, "")
	s.expect("files/"+key, true)
	s.expect("unused-files.json", true)
	for _, c := range []struct {
		unusedDays, exportDays int
		isKept                 bool
	}{{3, 1, true}, {8, 9, true}, {8, 6, false}} {
		list := `{"` + key + `":"` + daysAgo(c.unusedDays).Format(time.RFC3339) + `"}`
		s.must(os.WriteFile(filepath.Join(s.backup, "unused-files.json"), []byte(list), 0o600))
		s.write("rooms-a.jsonl", 10, daysAgo(c.exportDays))
		s.run(0, "")
		s.expect("files/"+key, c.isKept)
		s.expect(used, true)
	}
}

func TestCommandAfterBackupDecidesTheFault(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	file := s.upload(10)
	s.run(0, file, "--after-backup", "ls rooms-*.jsonl.secret files/*/*")
	s.run(0, "", "--after-backup", "off")
	s.run(exitFailed, "another px backup", "--after-backup", pxBinary()+" backup --data "+s.data+" .")
	s.run(exitFailed, "--after-backup failed: exit status 7", "--after-backup", "exit 7")
	await(t, "the fault", func() bool {
		out, _, _ := px("status", "--router", s.router)
		return strings.Contains(out, "the daily backup has failed")
	})

	s.must(os.Remove(filepath.Join(s.data, s.upload(10))))
	s.run(exitFailed, "copied all the same", "--after-backup", "echo copied all the same")
	s.backup = s.data
	s.run(exitFailed, "is the data directory")
}

func TestOnlyAnExportWithItsFilesIsABackup(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	file, export := s.upload(10), filepath.Join(s.backup, "rooms.jsonl")
	for _, c := range []struct {
		args     []string
		isBackup bool
	}{
		{[]string{"--files", "off", "-"}, false},
		{[]string{"--files", "off", export + ".first"}, false},
		{[]string{filepath.Join(s.data, "rooms.jsonl")}, false},
		{[]string{export}, true},
	} {
		_, errs := mustPx(t, 0, append([]string{"export", "--data", s.data}, c.args...)...)
		_, err := os.Stat(filepath.Join(s.data, "backup-done"))
		if (err == nil) != c.isBackup || strings.Contains(errs, "does not count") == c.isBackup {
			t.Errorf("px export %q printed %q, and backup-done has the error %v; want a backup: %t", c.args, errs, err, c.isBackup)
		}
		s.expect(file, c.isBackup)
	}
	restored := t.TempDir()
	mustPx(t, 0, "import", "--data", restored, export)
	if n := storedFiles(t, restored, "go"); n != 1 {
		t.Errorf("the restore has %d files, want 1", n)
	}
}

func TestFirstExportOfADayStaysForAWeek(t *testing.T) {
	t.Parallel()
	s := startBackupSite(t, t.TempDir())
	today := "rooms-" + time.Now().Format("Mon")
	first, newest := today+"-first.jsonl", today+".jsonl"
	for _, name := range []string{first, newest, first + ".secret", newest + ".secret"} {
		s.write(name, 10, daysAgo(7))
	}
	var file string
	for i, text := range []string{"morning", "noon", "evening"} {
		postAll(t, s.ada, "go", text)
		file = s.upload(10 + i)
		s.run(0, "exported")
	}
	if today != "rooms-"+time.Now().Format("Mon") {
		t.Skip("midnight has passed")
	}
	if got := s.find("rooms-*.jsonl"); len(got) != 2 {
		t.Errorf("px keeps %q, want two exports", got)
	}
	kept := s.firstBackup()
	if !strings.Contains(kept[first], "morning") || strings.Contains(kept[first], "noon") {
		t.Errorf("%s is not the first export: %s", first, kept[first])
	}
	s.expect(first+".secret", true)
	s.expectRestore(s.backup, file)

	s.write("rooms-Old-first.jsonl", 10, daysAgo(8))
	s.run(0, "exported")
	s.expect("rooms-Old-first.jsonl", false)
}

func TestNewestMessageExpiresWithItsFile(t *testing.T) {
	t.Parallel()
	s, ctx := startBackupSite(t, t.TempDir()), testContext(t)
	s.must(s.ada.Create(ctx, "brief", ""))
	s.must(s.ada.Join(ctx, "brief", nil))
	s.must(s.ada.SetFact(ctx, "brief", comms.Fact{Key: comms.FactKeeps, Value: "500"}))
	shareFile(t, s.ada, "brief", []byte("a password"))
	await(t, "the file's deletion", func() bool { return storedFiles(t, s.data, "brief") == 0 })
	if export, _ := mustPx(t, 0, "export", "--data", s.data, "--files", "off", "-"); strings.Contains(export, "a.bin") {
		t.Errorf("the export has the expired message: %s", export)
	}
}
