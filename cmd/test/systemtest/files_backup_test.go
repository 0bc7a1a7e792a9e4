package systemtest

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongBackupAndRestoreVerifyAndRepairFiles(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	data, backup, router := t.TempDir(), t.TempDir(), freeAddr(t)
	start(t, "up", "--no-client", "--shards", "1", "--data", data, "--listen", router, "--http", "off", "--gossip", "127.0.0.1:0")
	ada := connectWithKey(t, "ada", newKey(t), router)
	if err := ada.Join(testContext(t), "go", nil); err != nil {
		t.Fatal(err)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const content = "the content"
	var paths []string // below a data directory or the backup
	for range 4 {
		m := shareFile(t, ada, "go", []byte(content))
		file, _ := m.Fields.File()
		paths = append(paths, filepath.Join("files", "go", filestore.KeyOf("go", "ada", m.ID, file.SHA256).Hash))
	}
	damage := func(dir string) {
		t.Helper()
		must(os.Remove(filepath.Join(dir, paths[0])))
		for i, damaged := range []string{content[:3], strings.ToUpper(content), content + "\r\n"} {
			must(os.WriteFile(filepath.Join(dir, paths[i+1]), []byte(damaged), 0o600))
		}
	}
	wantIntact := func(dir string) {
		t.Helper()
		for i, path := range paths {
			if got, err := os.ReadFile(filepath.Join(dir, path)); string(got) != content {
				t.Fatalf("the file of message %d has %q, %v", i+1, got, err)
			}
		}
	}
	run := func(status int, want string, args ...string) {
		t.Helper()
		if _, errs := mustPx(t, status, args...); !strings.Contains(errs, want) {
			t.Errorf("px %s printed %q, want %q", strings.Join(args, " "), errs, want)
		}
	}
	files, rooms := filepath.Join(backup, "files"), filepath.Join(backup, "rooms.jsonl")
	export := []string{"export", "--data", data, "--files", files, "-"}

	_, err := ada.Upload(testContext(t), client.Upload{Room: "go", Name: "unposted", Content: strings.NewReader(content)})
	must(err)
	run(0, "exported 5 uploaded files", "export", "--data", data, "--files", t.TempDir(), "--skip-partition",
		strconv.Itoa(membership.Partition("go")), "-")
	run(0, "exported 4 uploaded files", "export", "--data", data, "--files", files, rooms)
	damage(backup)
	run(0, "replaced the damaged copy of 3", export...)
	wantIntact(backup)

	damage(data)
	run(exitFailed, "the stored file is damaged", "get", "--router", router, "go", "2")
	run(0, "only intact copy of 4", export...)
	wantIntact(backup)
	run(exitFailed, `message 3 in go, "a.bin": the file is damaged`, "export", "--data", data, "--files", t.TempDir(), "-")
	run(exitFailed, " records, ", "export", "--data", data, "--files", t.TempDir(), "-")
	run(0, "replaced the damaged copy of 3", "import", "--data", data, "--files", files)
	wantIntact(data)

	elsewhere := t.TempDir()
	mustPx(t, 0, "export", "--data", data, "--files", "off", filepath.Join(elsewhere, "rooms.jsonl"))
	must(os.Mkdir(filepath.Join(elsewhere, "files"), 0o700)) // an unrelated directory
	run(0, "the import omits 4 uploaded files", "import", "--data", t.TempDir(), filepath.Join(elsewhere, "rooms.jsonl"))

	restored := t.TempDir()
	run(0, "the import omits 4 uploaded files", "import", "--data", restored, "--files", "off", rooms)
	damage(backup)
	run(exitFailed, "no intact copy of 4", "import", "--data", restored, "--files", files)
	if n := storedFiles(t, restored, "go"); n != 0 {
		t.Errorf("%d damaged files were restored", n)
	}
	run(0, "imported 4", "import", "--data", restored, "--files", filepath.Join(data, "files"))
	wantIntact(restored)

	// A file that is rejected before its first room leaves no storage behind.
	whole, err := os.ReadFile(rooms)
	must(err)
	header, _, _ := strings.Cut(string(whole), "\n")
	for _, text := range []string{"", "PK\x03\x04", "[]\n", header, header + "\nnonsense\n", header + "\n" + string(whole)} {
		dir := t.TempDir()
		must(os.WriteFile(rooms, []byte(text), 0o600))
		mustPx(t, exitFailed, "import", "--data", dir, rooms)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("importing %.30q left %v", text, left)
		}
	}
}
