package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog/sqlitelog"
)

// runBackupScript runs the package's backup script in kept, for the data directory dir.
func runBackupScript(t *testing.T, dir, kept string) (errs string, code int) {
	t.Helper()
	script, err := filepath.Abs(filepath.Join(root, "resources/package/backup"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", script)
	cmd.Dir = kept
	cmd.Env = append(os.Environ(), "PX_DATA="+dir, "PATH="+filepath.Dir(pxBinary())+":"+os.Getenv("PATH"))
	_, errs, code = runCommand(cmd)
	return errs, code
}

func TestBackupKeepsAReserveAndTheNewestExport(t *testing.T) {
	t.Parallel()
	dir, kept := t.TempDir(), mountSmall(t, 10)
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	if _, errs, code := px("send", "--router", router.addr("client"), "--room", "go", "hello"); code != 0 {
		t.Fatal(errs)
	}
	write := func(name string, kib, daysAgo int) {
		path, at := filepath.Join(kept, name), time.Now().AddDate(0, 0, -daysAgo)
		if err := os.WriteFile(path, make([]byte, kib<<10), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, at, at); err != nil {
			t.Fatal(err)
		}
	}
	find := func(pattern string) (names []string) {
		paths, _ := filepath.Glob(filepath.Join(kept, pattern))
		for _, path := range paths {
			names = append(names, filepath.Base(path))
		}
		return names
	}

	write("rooms-a.jsonl", 9500, 1)
	write("rooms-b.jsonl", 4, 2)
	_, errs, code := px("export", "--data", dir, filepath.Join(kept, "manual"))
	if code != exitFailed || !strings.Contains(errs, "not enough space") {
		t.Errorf("an export into the reserve exited with %d: %s", code, errs)
	}
	if errs, code := runBackupScript(t, dir, kept); code != exitFailed {
		t.Errorf("a backup into the reserve exited with %d: %s", code, errs)
	}
	if got, want := find("*"), []string{"rooms-a.jsonl", "rooms-b.jsonl"}; !slices.Equal(got, want) { // Deleting would not have helped.
		t.Errorf("the failed backups left %q, want %q", got, want)
	}

	write("rooms-b.jsonl", 4, 0)
	for range 2 { // The second run replaces the export of the first.
		if errs, code := runBackupScript(t, dir, kept); code != 0 {
			t.Fatalf("a backup that fits after deleting the oldest exited with %d: %s", code, errs)
		}
	}
	if got, want := find("rooms-[abo]*.jsonl"), []string{"rooms-b.jsonl"}; !slices.Equal(got, want) {
		t.Errorf("the older exports are %q, want %q", got, want)
	}
	if free, size := sqlitelog.DiskSpace(kept); free < size/10 {
		t.Errorf("%d of %d bytes are free, want a tenth", free, size)
	}
}

func TestOverdueBackupIsReportedUntilOneSucceeds(t *testing.T) {
	t.Parallel()
	dir, kept := t.TempDir(), t.TempDir()
	if errs, code := runBackupScript(t, dir, kept); code != exitFailed {
		t.Fatalf("a backup without storage exited with %d: %s", code, errs)
	}
	if _, err := os.Stat(filepath.Join(dir, "backup-failed")); err != nil {
		t.Errorf("the failure was not recorded: %v", err)
	}
	then := time.Now().AddDate(0, 0, -2)
	if err := os.Chtimes(filepath.Join(dir, "backup-scheduled"), then, then); err != nil {
		t.Fatal(err)
	}
	startShard(t, dir, "s1")
	router := start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	if _, errs, code := px("send", "--router", router.addr("client"), "--room", "go", "hello"); code != 0 {
		t.Fatal(errs)
	}
	expectFault(t, router, "the daily backup is overdue")
	expectAlerts(t, router, "PxBackupOverdue")

	if errs, code := runBackupScript(t, dir, kept); code != 0 {
		t.Fatal(errs)
	}
	await(t, "px status with the backup's age and no fault", func() bool {
		out, errs, _ := px("status", "--router", router.addr("client"))
		return strings.Contains(errs, "the last backup finished") && !strings.Contains(out, "daily backup")
	})
	awaitMetric(t, router, `px_backup_age_seconds \d{1,3}`)
}
