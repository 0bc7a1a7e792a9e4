package systemtest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestLongPartialImportIsNotServed kills an import, then imports a truncated export. No command may use the storage
// until the import is finished.
func TestLongPartialImportIsNotServed(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	rooms := []string{"general", "go", "web", "rust", "music", "tea"}
	for _, room := range rooms {
		if _, errs, code := px("send", "--router", router.addr("client"), "--room", room, "hello"); code != 0 {
			t.Fatal(errs)
		}
	}
	backup := filepath.Join(t.TempDir(), "rooms.jsonl")
	if _, errs, code := px("export", "--data", dir, backup); code != 0 {
		t.Fatal(errs)
	}
	router.kill()
	shard.kill()
	whole, err := os.ReadFile(backup)
	if err != nil {
		t.Fatal(err)
	}
	cut := backup + ".cut"
	lines := bytes.SplitAfter(whole, []byte("\n"))
	if err := os.WriteFile(cut, bytes.Join(lines[:8], nil), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		inNATS bool
		goOn   []string // arguments of the px import that finishes it
		rooms  int      // rooms that have their message afterwards
	}{
		"SQLite, without the rest": {false, []string{"--keep-partial"}, 2},
		"JetStream":                {true, []string{backup}, len(rooms)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			where := []string{"--data", t.TempDir()}
			if c.inNATS {
				where = append(where, "--store", natstest.Start(t, natstest.Config{}).URL())
			}
			on := func(command string, more ...string) []string {
				return append(append([]string{command}, where...), more...)
			}
			killed := exec.Command(pxBinary(), on("import", "-")...)
			acceptUnsyncedNATS(killed)
			in, err := killed.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := killed.Start(); err != nil {
				t.Fatal(err)
			}
			if _, err := in.Write(bytes.Join(lines[:5], nil)); err != nil {
				t.Fatal(err)
			}
			refuses := func(command string, more ...string) bool {
				_, errs, code := px(on(command, more...)...)
				return code == exitFailed && strings.Contains(errs, "px import --keep-partial")
			}
			await(t, "refusal of an export beside the import", func() bool { return refuses("export", "-") })
			killed.Process.Signal(syscall.SIGKILL)
			killed.Wait()
			if _, errs, code := px(on("import", cut)...); code != exitFailed || !strings.Contains(errs, "the file is truncated") {
				t.Errorf("the import of a part exited with %d: %s", code, errs)
			}
			for _, command := range [][]string{
				{"shard", "--name", "s1", "--gossip", "127.0.0.1:0"},
				{"router", "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0"},
				{"up", "--no-client", "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0"},
				{"export", "-"},
			} {
				if !refuses(command[0], command[1:]...) {
					t.Errorf("px %s takes what is there for all", command[0])
				}
			}
			if _, errs, code := px(on("import", c.goOn...)...); code != 0 || !strings.HasPrefix(errs, "imported") {
				t.Fatalf("px import %s exited with %d: %s", c.goOn, code, errs)
			}
			start(t, on("shard", "--name", "s1", "--gossip", "127.0.0.1:0")...)
			router := start(t, on("router", "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0")...).addr("client")
			there := 0
			for _, room := range rooms {
				out, errs, code := px("tail", "--router", router, "--no-follow", "--room", room)
				if code != 0 {
					t.Errorf("px tail --room %s: %s", room, errs)
				}
				there += strings.Count(out, "hello")
			}
			if there != c.rooms {
				t.Errorf("%d rooms have their message, want %d", there, c.rooms)
			}
		})
	}
}
