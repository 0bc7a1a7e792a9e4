package systemtest

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestExportOfARunningClusterAndImport moves rooms from a running SQLite cluster to a NATS cluster that starts
// afterwards.
func TestExportOfARunningClusterAndImport(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	sendMessages(t, router, "go", "one", "two", "three")
	file := filepath.Join(t.TempDir(), "rooms.jsonl")
	_, errs, code := px("export", "--data", dir, file)
	if code != 0 || !strings.HasPrefix(errs, "exported ") || !strings.Contains(errs, " 3 records") {
		t.Fatalf("export exited with %d: %s", code, errs)
	}
	out, _, code := px("export", "--data", dir, "--files", "off", "-")
	if b, err := os.ReadFile(file); code != 0 || err != nil || string(b) != out {
		t.Errorf("to standard output: %d, %v, %d bytes, and %d in the file", code, err, len(out), len(b))
	}
	if _, errs, code := px("export", "--data", dir, file); code != exitFailed || !strings.Contains(errs, "already exists") {
		t.Errorf("over a file: %d, %s", code, errs)
	}
	if _, errs, code := px("import", "--data", dir, file); code != exitFailed || !strings.Contains(errs, "in use by") {
		t.Errorf("into the log of a running cluster: %d, %s", code, errs)
	}
	server := natstest.Start(t, natstest.Config{})
	_, imported, code := px("import", "--store", server.URL(), file)
	if code != 0 || strings.TrimPrefix(imported, "imported") != strings.TrimPrefix(errs, "exported") {
		t.Fatalf("import exited with %d: %s after %s", code, imported, errs)
	}
	a := newNATSCluster(t, server.URL())
	a.start("shard", "--name", "s1")
	other := a.router()
	if _, errs, code := px("send", "--router", other, "--room", "go", "four"); code != 0 {
		t.Fatal(errs)
	}
	out, errs, code = px("tail", "--router", other, "--room", "go", "--since", "0", "--count", "4", "--json")
	if code != 0 || strings.Count(out, "\n") != 4 || !strings.Contains(out, `"one"`) || !strings.Contains(out, `"seq":4,`) {
		t.Errorf("history: %s%s", out, errs)
	}
}

// TestExportWithoutRoomsFails matters because such an export is no backup: the location was mistyped, or belongs to another
// user.
func TestExportWithoutRoomsFails(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	typo, file := filepath.Join(dir, "typo"), filepath.Join(dir, "rooms.jsonl")
	server := natstest.Start(t, natstest.Config{})
	empty := t.TempDir()
	if err := os.WriteFile(filepath.Join(empty, "cluster.json"), []byte(`{"identity":"x","schema":1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"no directory":           {[]string{"--data", typo}, "no cluster data in " + typo},
		"a directory":            {[]string{"--data", dir}, "no cluster data in " + dir},
		"a store without rooms":  {[]string{"--data", empty}, "nothing to export"},
		"no cluster of the name": {[]string{"--store", server.URL(), "--cluster", "typo"}, `no storage found for cluster "typo"`},
	} {
		for _, to := range []string{file, "-"} {
			out, errs, code := px(append(append([]string{"export"}, c.args...), to)...)
			if code != exitFailed || out != "" || !strings.Contains(errs, c.want) || strings.Contains(errs, "exported 0") {
				t.Errorf("%s: %d, %s%s", name, code, out, errs)
			}
		}
	}
	if made, err := os.ReadDir(dir); err != nil || len(made) > 0 {
		t.Errorf("it made %v, %v", made, err)
	}
}

// TestImportOfMissingFileCreatesNothing matters because a new cluster in the directory would block the next attempt.
func TestImportOfMissingFileCreatesNothing(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "new")
	if _, errs, code := px("import", filepath.Join(t.TempDir(), "none.jsonl"), "--data", dir); code != exitFailed || !strings.Contains(errs, "none.jsonl: no such file") {
		t.Errorf("exit code %d: %s", code, errs)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s: %v", dir, err)
	}
}

// TestInterruptedExportToStdoutIsReportedIncomplete checks that px does not offer to resume, because the next run
// cannot inspect standard output.
func TestInterruptedExportToStdoutIsReportedIncomplete(t *testing.T) {
	c := useSharedCluster(t, "exported")
	t.Parallel()
	if out, code := pxWithInput(strings.Repeat(strings.Repeat("x", 1000)+"\n", 200), "send", "--router", c.router, "--room", "exported"); code != 0 {
		t.Fatal(out)
	}
	out, stdout, err := os.Pipe() // It fills up before the export is complete.
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	defer stdout.Close()
	var errs bytes.Buffer
	cmd := exec.Command(pxBinary(), "export", "--data", c.dir, "--files", "off", "-")
	cmd.Stdout, cmd.Stderr = stdout, &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(out, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	cmd.Process.Signal(syscall.SIGINT)
	go func() {
		// Read slowly, so that px handles the signal before it finishes.
		for _, err := out.Read(make([]byte, 4096)); err == nil; _, err = out.Read(make([]byte, 4096)) {
			<-time.After(20 * time.Millisecond)
		}
	}()
	cmd.Wait()
	if got, code := errs.String(), cmd.ProcessState.ExitCode(); code != exitInterrupted || got != "px: interrupted: the output is incomplete\n" {
		t.Errorf("exited with %d, %s", code, got)
	}
}
