package systemtest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
		t.Fatalf("export ended with %d: %s", code, errs)
	}
	out, _, code := px("export", "--data", dir, "-")
	if b, err := os.ReadFile(file); code != 0 || err != nil || string(b) != out {
		t.Errorf("to standard output: %d, %v, %d bytes, and %d in the file", code, err, len(out), len(b))
	}
	if _, errs, code := px("export", "--data", dir, file); code != exitFailed || !strings.Contains(errs, "there already") {
		t.Errorf("over a file: %d, %s", code, errs)
	}
	if _, errs, code := px("import", "--data", dir, file); code != exitFailed || !strings.Contains(errs, "in use by") {
		t.Errorf("into the log of a running cluster: %d, %s", code, errs)
	}
	server := natstest.Start(t, natstest.Config{})
	_, imported, code := px("import", "--log", server.URL(), file)
	if code != 0 || strings.TrimPrefix(imported, "imported") != strings.TrimPrefix(errs, "exported") {
		t.Fatalf("import ended with %d: %s after %s", code, imported, errs)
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
		"no directory":           {[]string{"--data", typo}, typo + " holds no rooms"},
		"a directory":            {[]string{"--data", dir}, dir + " holds no rooms"},
		"a store without rooms":  {[]string{"--data", empty}, "no room was ever used here"},
		"no cluster of the name": {[]string{"--log", server.URL(), "--cluster", "typo"}, `no room log of a cluster "typo"`},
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
