package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestCopiedDataDirectoryIsSeparateCluster starts px on a copy while the original runs. Messages must not cross between the two.
func TestCopiedDataDirectoryIsSeparateCluster(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "original")
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	send := func(router *process, text string) {
		t.Helper()
		if _, errs, code := px("send", "--router", router.addr("client"), "--room", "go", text); code != 0 {
			t.Fatal(errs)
		}
	}
	send(router, "before")
	if out, err := exec.Command("cp", "-a", dir, dir+"-copy").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	_, errs, code := px("shard", "--name", "s2", "--data", dir+"-copy", "--gossip", "127.0.0.1:0", "--join", shard.addr("gossip"))
	if code != exitFailed || !strings.Contains(errs, "start it without --join") {
		t.Errorf("a shard on the copy that was to join the original exited with %d: %s", code, errs)
	}
	startShard(t, dir+"-copy", "s1")
	startShard(t, dir+"-copy", "s2")
	tried := startRouter(t, dir+"-copy")
	send(tried, "in the copy")
	if _, errs, code := px("drain", "--router", router.addr("client"), "--data", dir+"-copy", "s1"); code == 0 || !strings.Contains(errs, "--router") {
		t.Errorf("the original's shard is drained with the data of the copy: %d, %s", code, errs)
	}
	send(router, "in the original")
	for _, c := range []struct {
		router *process
		shards int
		said   []string
	}{
		{router, 1, []string{"before", "in the original"}},
		{tried, 2, []string{"before", "in the copy"}},
	} {
		awaitShards(t, c.router.addr("client"), c.shards)
		said, errs, code := px("tail", "--router", c.router.addr("client"), "--room", "go", "--no-follow")
		if code != 0 || strings.Count(said, "\n") != len(c.said) || !strings.Contains(said, c.said[0]) || !strings.Contains(said, c.said[1]) {
			t.Errorf("want %q: %d, %s%s", c.said, code, said, errs)
		}
	}
}

// awaitShards waits until px status lists n shards. On a busy machine, one may briefly be declared dead.
func awaitShards(t testing.TB, router string, n int) {
	t.Helper()
	await(t, fmt.Sprint("px status with as many shards as ", n), func() bool {
		status, _, code := px("status", "--router", router)
		return code == 0 && strings.Count(status, "  shard  ") == n // Fault messages contain the word too.
	})
}

// TestLongCopiedNATSStorageIsSeparateCluster starts px on a copy of a NATS server's files. It uses the same secret, so that
// its nodes discover those of the original.
func TestLongCopiedNATSStorageIsSeparateCluster(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	original := natstest.Start(t, natstest.Config{})
	a := newNATSCluster(t, original.URL())
	a.start("shard", "--name", "s1")
	router := a.router()
	send := func(router, text string) {
		t.Helper()
		if _, errs, code := px("send", "--router", router, "--room", "go", "--timeout", "5m", text); code != 0 {
			t.Fatal(errs)
		}
	}
	send(router, "before")
	original.Stop()
	copied := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(copied, os.DirFS(original.Config.Dir)); err != nil {
		t.Fatal(err)
	}
	original.Start(t)
	send(router, "after the copy")

	b := &natsCluster{t: t, log: natstest.Start(t, natstest.Config{Dir: copied}).URL(), secret: a.secret, join: slices.Clone(a.join)}
	b.start("shard", "--name", "s2")
	tried := b.router()
	send(tried, "in the copy")
	a.start("shard", "--name", "s3")
	send(router, "in the original")
	for _, c := range []struct {
		router string
		shards int
		said   []string
	}{{router, 2, []string{"before", "after the copy", "in the original"}}, {tried, 1, []string{"before", "in the copy"}}} {
		awaitShards(t, c.router, c.shards)
		said, errs, code := px("tail", "--router", c.router, "--room", "go", "--no-follow")
		if code != 0 || strings.Count(said, "\n") != len(c.said) || !strings.Contains(said, c.said[len(c.said)-1]) {
			t.Errorf("want %q: %d, %s%s", c.said, code, said, errs)
		}
	}
}
