package systemtest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/membership"
)

func TestDamageIsReportedAndTheBackupKeepsBothExports(t *testing.T) {
	t.Parallel()
	dir, kept := t.TempDir(), t.TempDir()
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	for _, text := range []string{"first", "long " + strings.Repeat("x", 2000), "third"} {
		if _, errs, code := px("send", "--router", router.addr("client"), "--room", "go", text); code != 0 {
			t.Fatal(errs)
		}
	}
	router.kill()
	shard.signal(syscall.SIGTERM)
	<-shard.exited
	script, err := filepath.Abs(filepath.Join(root, "resources/package/backup"))
	if err != nil {
		t.Fatal(err)
	}
	backUp := func() (errs string, code int) {
		cmd := exec.Command("sh", script)
		cmd.Dir, cmd.Env = kept, append(os.Environ(), "PX_DATA="+dir, "PATH="+filepath.Dir(pxBinary())+":"+os.Getenv("PATH"))
		_, errs, code = runCommand(cmd)
		return errs, code
	}
	if errs, code := backUp(); code != 0 {
		t.Fatal(errs)
	}

	path := filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", membership.Partition("go")))
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	damaged := bytes.ReplaceAll(file, bytes.Repeat([]byte("x"), 512), make([]byte, 512))
	if err := os.WriteFile(path, damaged, 0o600); err != nil {
		t.Fatal(err)
	}
	if errs, code := backUp(); code != exitFailed || !strings.Contains(errs, "room go lacks record 2") {
		t.Errorf("the backup exited with %d: %s", code, errs)
	}
	complete, err := filepath.Glob(filepath.Join(kept, "rooms-*.jsonl"))
	if err != nil || len(complete) != 1 {
		t.Fatalf("complete exports: %v, %v; want one", complete, err)
	}
	for export, want := range map[string]string{complete[0]: "long xxx", filepath.Join(kept, "incomplete.jsonl"): "was lost"} {
		if content, err := os.ReadFile(export); err != nil || !bytes.Contains(content, []byte(want)) || !bytes.Contains(content, []byte("third")) {
			t.Errorf("%s lacks %q or the last message: %v", export, want, err)
		}
	}
	_, errs, code := px("import", "--data", t.TempDir(), filepath.Join(kept, "incomplete.jsonl"))
	if code != 0 || !strings.Contains(errs, "damaged storage") {
		t.Errorf("the import exited with %d: %s", code, errs)
	}

	startShard(t, dir, "s1") // No user reads the room.
	router = startRouter(t, dir)
	await(t, "px status reports the damage", func() bool {
		out, _, _ := px("status", "--router", router.addr("client"))
		return strings.Contains(out, "has unreadable records")
	})
}
