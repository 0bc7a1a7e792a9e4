package systemtest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestLongFirstReleaseOpensImportedStorage imports the release's export with the current px, into each kind of storage.
func TestLongFirstReleaseOpensImportedStorage(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	old := released.Px(t, release)
	for store, log := range map[string][]string{
		"SQLite": nil,
		"NATS":   {"--log", natstest.Start(t, natstest.Config{}).URL()},
	} {
		t.Run(store, func(t *testing.T) {
			dir := t.TempDir()
			args := append([]string{"import", "--data", dir}, log...)
			if _, errs, code := px(append(args, filepath.Join("testdata", release, "export.jsonl"))...); code != 0 {
				t.Fatal(errs)
			}
			for _, member := range [][]string{{"shard", "--name", "s1"}, {"router", "--listen", "127.0.0.1:0", "--http", ""}} {
				p, err := launch(t, exec.Command(old, append(append(member, "--data", dir, "--gossip", "127.0.0.1:0"), log...)...))
				if err != nil {
					t.Fatal(err)
				}
				if strings.HasPrefix(p.ready, "ready router") {
					checkMessageCounts(t, p.addr("client"), map[string]int{"general": 6, "go": 8, "release-room": 6})
				}
			}
		})
	}
}

// TestLongFirstReleaseCanSendInvisibleLines sends the invisible frames of a spinner. They must not end px send, or the
// program that pipes into it.
func TestLongFirstReleaseCanSendInvisibleLines(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	old, dir := released.Px(t, release), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	lines := []string{"one", "\u2800", "two", "\u200b", "\u2060\u00ad", "three"}
	send := exec.Command(old, "send", "--router", router, "--room", "go")
	send.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	if out, err := send.CombinedOutput(); err != nil {
		t.Errorf("px send ends with %v: %s", err, out)
	}
	if texts := storedTexts(t, router, "go", len(lines)); strings.Join(texts, "|") != strings.Join(lines, "|") {
		t.Errorf("stored are %q", texts)
	}
}
