package systemtest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// mountSmall mounts a file system of the given size, or skips the test if that is not permitted.
func mountSmall(t *testing.T, mib int) string {
	t.Helper()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm", mib)); err != nil {
		t.Skipf("a tmpfs cannot be mounted here: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// TestClusterRecoversFromFullDisk checks that px send reports unacknowledged messages while the disk is full, and that
// no restart is needed afterwards.
func TestClusterRecoversFromFullDisk(t *testing.T) {
	t.Parallel()
	dir := mountSmall(t, 16)
	shards := []*process{startShard(t, dir, "s1"), startShard(t, dir, "s2")}
	router := startRouter(t, dir).addr("client")
	send := func(args ...string) (string, string, int) {
		return px(append([]string{"send", "--router", router, "--room", "go"}, args...)...)
	}
	sendLong := func(timeout time.Duration) (errs string, code int) {
		for ; ; timeout *= 2 { // Joining alone may use up the timeout on a busy machine.
			_, errs, code = send("--timeout", timeout.String(), strings.Repeat("x", 16<<10))
			if !strings.Contains(errs, "nothing was sent") {
				return errs, code
			}
		}
	}
	if _, errs, code := send("before"); code != 0 {
		t.Fatal(errs)
	}
	ballast := filepath.Join(dir, "ballast")
	f, err := os.Create(ballast)
	if err != nil {
		t.Fatal(err)
	}
	for block := make([]byte, 64<<10); err == nil; {
		_, err = f.Write(block)
	}
	f.Close()
	// Messages that fit into existing pages may still be stored; a long one eventually does not.
	for i := 0; ; i++ {
		errs, code := sendLong(2 * time.Second)
		if code == exitFailed && strings.Contains(errs, "not acknowledged") {
			break
		}
		if code != 0 || i == 100 {
			t.Fatalf("send number %d on a full disk exited with %d: %s", i, code, errs)
		}
	}
	// Wait until the nodes consider themselves cut off from storage.
	if errs, code := sendLong(3 * time.Second); code != exitFailed || !strings.Contains(errs, "not acknowledged") {
		t.Errorf("on a full disk: %d, %s", code, errs)
	}
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	freed := time.Now()
	if _, errs, code := send("--timeout", "5m", "after"); code != 0 {
		t.Fatalf("after the disk was freed: %s", errs)
	}
	t.Logf("writable %s after the disk was freed", time.Since(freed))
	for _, p := range shards {
		if state := stateOf(p); state == 'Z' {
			t.Errorf("a shard has ended:\n%s", p.log())
		}
	}
	out, _, _ := px("tail", "--router", router, "--room", "go", "--since", "0", "--json", "--count", "2")
	if !strings.Contains(out, `"before"`) {
		t.Errorf("history: %s", out)
	}
}

func TestUnusableDataDirectoriesAreRejected(t *testing.T) {
	t.Parallel()
	dir := mountSmall(t, 1)
	if err := syscall.Mount("", dir, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Skipf("a read-only file system cannot be had here: %v", err)
	}
	newer, foreign := t.TempDir(), t.TempDir()
	for dir, text := range map[string]string{newer: `{"identity":"x","schema":99}`, foreign: `{"identity":"x","schema":1,"cluster":"a","partitions":271}`} {
		if err := os.WriteFile(filepath.Join(dir, "cluster.json"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	secretless := t.TempDir()
	if err := os.WriteFile(filepath.Join(secretless, "secret"), []byte("short"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ dir, want string }{
		"read-only":        {dir, "data directory"},
		"newer schema":     {newer, "schema 99"},
		"another cluster":  {foreign, "--cluster a"},
		"a damaged secret": {secretless, "32 bytes"},
	} {
		_, errs, code := px("shard", "--name", "s1", "--data", c.dir, "--gossip", "127.0.0.1:0")
		if code != exitFailed || !strings.Contains(errs, c.want) || strings.Count(errs, "\n") > 1 {
			t.Errorf("%s: exited with %d, %q; want one line with %q", name, code, errs, c.want)
		}
	}
}

// TestShardWithOtherStorageCannotJoin simulates joining two clusters by mistake.
func TestShardWithOtherStorageCannotJoin(t *testing.T) {
	t.Parallel()
	one, two := t.TempDir(), t.TempDir()
	first := startShard(t, one, "s1")
	secret := filepath.Join(one, "secret")
	var second *process
	await(t, "second shard that ends", func() bool {
		var ready <-chan string
		var err error
		second, ready, err = spawn(t, exec.Command(pxBinary(), "shard", "--name", "s2", "--data", two, "--secret-file", secret, "--gossip", "127.0.0.1:0", "--join", first.addr("gossip")))
		if err != nil {
			t.Fatal(err)
		}
		select {
		case <-second.exited:
			return true
		case <-ready: // The first did not respond within two seconds, so the second formed its own cluster.
			second.kill()
			return false
		}
	})
	if errs, code := second.log(), second.cmd.ProcessState.ExitCode(); code != exitFailed || !strings.Contains(errs, "share the same storage. Give them the same --data") {
		t.Errorf("exited with %d: %s", code, errs)
	}
	if state := stateOf(first); state == 'Z' {
		t.Error("the first shard has ended")
	}
}

// TestRouterWithoutShards checks that the error says that there is no shard, and when to retry.
func TestRouterWithoutShards(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	router := startRouter(t, dir).addr("client")
	nc := dialPlain(t, router)
	in := bufio.NewScanner(nc)
	in.Buffer(nil, 1<<20)
	if _, err := fmt.Fprint(nc, `{"_ct":"hello","v":1,"u":"ada"}`+"\n"+`{"_ct":"locate","r":"go"}`+"\n"); err != nil {
		t.Fatal(err)
	}
	for in.Scan() {
		if strings.Contains(in.Text(), `"_et":"error"`) {
			break
		}
	}
	if got := in.Text(); !strings.Contains(got, `"code":"no_shard"`) || !strings.Contains(got, `"retry":`) {
		t.Errorf("locate without shards: %s", got)
	}
	// A waiting client is served as soon as a shard starts.
	sent := make(chan string, 1)
	go func() {
		_, errs, code := px("send", "--router", router, "--room", "go", "--timeout", "5m", "early")
		sent <- fmt.Sprint(code, errs)
	}()
	startShard(t, dir, "s1")
	if got := <-sent; got != "0" {
		t.Errorf("a message sent before there was a shard: %s", got)
	}
}
