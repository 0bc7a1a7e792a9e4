package systemtest

import (
	"bytes"
	"crypto/sha256"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/testkit/testlevel"
)

// hashFiles returns the hash of each file below dir, and the zero value for each directory.
func hashFiles(t *testing.T, dir string) map[string][sha256.Size]byte {
	t.Helper()
	hashes := map[string][sha256.Size]byte{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			hashes[path] = [sha256.Size]byte{}
			return err
		}
		content, err := os.ReadFile(path)
		hashes[path] = sha256.Sum256(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return hashes
}

func TestLongSurvivorOfThreeMachinesIsExportedAndRestored(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reserveCPU(t)
	first, second, survivor := newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)
	lost := []*process{first.up()}
	token := strings.TrimSpace(first.px("machine", "token"))
	lost = append(lost, second.up("--join", token))
	running := survivor.up("--join", token)
	awaitThreeMachines(first, second, survivor)
	path, content := randomFile(t, "a.bin", 1<<20)
	survivor.px("user", "register", "ada")
	survivor.px("send", "--user", "ada", "--room", "general", "--file", path)
	survivor.px("send", "--user", "ada", "--room", "general", "the last words")
	var lastBlock string
	await(t, "the survivor has the last message", func() bool {
		blocks, _ := filepath.Glob(filepath.Join(survivor.data, "store/jetstream/*/streams/*/msgs/*"))
		for _, lastBlock = range blocks {
			if data, err := os.ReadFile(lastBlock); err == nil && strings.Contains(string(data), "the last words") {
				return true
			}
		}
		return false
	})
	for _, p := range lost {
		p.kill()
	}
	out := t.TempDir()
	export, files := filepath.Join(out, "rooms.jsonl"), filepath.Join(out, "files")
	if _, errs, status := runCommand(survivor.command("export", export)); status != exitFailed || !strings.Contains(errs, "no majority") {
		t.Errorf("while px runs, the export exited with %d: %s", status, errs)
	}

	running.kill()
	before := hashFiles(t, survivor.data)
	if _, errs, status := runCommand(survivor.command("export", "--files", files, export)); status != 0 || !strings.Contains(errs, "may lack the newest") {
		t.Fatalf("the export exited with %d: %s", status, errs)
	}
	if !maps.Equal(before, hashFiles(t, survivor.data)) {
		t.Error("the export has changed the data directory")
	}
	if left, err := os.ReadDir(out); err != nil || len(left) != 2 {
		t.Errorf("the export has left %v, %v; want the file and the directory of uploads", left, err)
	}
	restored := newFirstMachineHost(t)
	restored.px("import", "--files", files, export)
	restored.up()
	restored.await("the last words", "tail", "--no-follow", "--room", "general")
	if got := restored.px("get", "general", "1"); got != string(content) {
		t.Errorf("the restored file has %d bytes that differ from the original", len(got))
	}

	// NATS drops the rest of a damaged file, so the room ends early.
	intact, err := os.ReadFile(lastBlock)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(lastBlock, int64(bytes.Index(intact, []byte("the last words")))); err != nil {
		t.Fatal(err)
	}
	if _, errs, status := runCommand(survivor.command("export", "--files", "off", "-")); status != exitFailed || !strings.Contains(errs, "is damaged") {
		t.Errorf("with a truncated file, the export exited with %d: %s", status, errs)
	}
	if err := os.WriteFile(lastBlock, intact, 0o600); err != nil {
		t.Fatal(err)
	}

	// NATS has forgotten the damage that px has recorded.
	if err := store.MarkDamaged(survivor.data, "a wrong checksum"); err != nil {
		t.Fatal(err)
	}
	if _, errs, status := runCommand(survivor.command("export", "--files", "off", "-")); status != exitFailed || !strings.Contains(errs, "a wrong checksum") {
		t.Errorf("with recorded damage, the export exited with %d: %s", status, errs)
	}

	// With more than three machines, no machine has all streams. The stream of heartbeats holds nothing to export.
	for _, stream := range []string{"px-roll", "px-records-0"} {
		if err := os.RemoveAll(filepath.Join(survivor.data, "store/jetstream/$G/streams", stream)); err != nil {
			t.Fatal(err)
		}
	}
	text, errs, status := runCommand(survivor.command("export", "--files", "off", "-"))
	if status != exitFailed || !strings.Contains(errs, "no replica of stream px-records-0") || !strings.Contains(text, "the last words") {
		t.Errorf("without two streams, the export exited with %d: %s", status, errs)
	}
}

// With more machines than replicas, the only remaining replica of the accounts may be on a machine that was down.
func TestLongSurvivorsAreExportedTogether(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	first, second, outdated := hosts[0], hosts[1], hosts[2]
	stop := func(p *process) {
		p.signal(syscall.SIGTERM)
		<-p.exited
	}
	stop(nodes[2])
	awaitAccounts(t, first.command)
	path, content := randomFile(t, "a.bin", 1<<20)
	first.px("user", "register", "ada")
	first.px("create", "--user", "ada", "plans")
	first.px("send", "--user", "ada", "--room", "plans", "--file", path)
	restored := newFirstMachineHost(t)
	export, files := filepath.Join(restored.other, "rooms.jsonl"), filepath.Join(restored.other, "files")
	args := []string{"export", "--survivor", first.data, "--survivor", second.data, "--files", files, export}
	if _, errs, status := runCommand(outdated.command(args...)); status != exitFailed || !strings.Contains(errs, "px still runs") {
		t.Errorf("while px runs, the export exited with %d: %s", status, errs)
	}

	const accountStream = "px-records-1"
	stop(nodes[0])
	nodes[1].kill() // Without a majority, an orderly stop only waits for timeouts.
	for _, h := range hosts[:2] {
		for _, path := range []string{"store/jetstream/$G/streams/" + accountStream, "store/inventory.json"} {
			if err := os.RemoveAll(filepath.Join(h.data, path)); err != nil {
				t.Fatal(err)
			}
		}
	}
	before := hashFiles(t, first.data)
	_, errs, status := runCommand(outdated.command(args...))
	for _, want := range []string{accountStream + ": from machine " + outdated.name(), "reserves their names: ada;"} {
		if status != 0 || !strings.Contains(errs, want) {
			t.Fatalf("the export exited with %d: %s; want %q", status, errs, want)
		}
	}
	if !maps.Equal(before, hashFiles(t, first.data)) {
		t.Error("the export has changed a survivor's directory")
	}
	restored.px("import", "--files", files, export)
	restored.up()
	if got := restored.px("get", "plans", "2"); got != string(content) {
		t.Errorf("the restored file has %d bytes that differ from the original", len(got))
	}
	if _, errs, _ := runCommand(restored.command("user", "register", "ada")); !strings.Contains(errs, "registered to another") {
		t.Errorf("registering the lost owner's name: got %q, want a rejection", errs)
	}
	restored.px("user", "recover", "ada")
}
