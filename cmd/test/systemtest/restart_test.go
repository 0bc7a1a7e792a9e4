package systemtest

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestRestartAfterEverythingKilled logs the time from restarting a crashed cluster until it stores a message.
func TestRestartAfterEverythingKilled(t *testing.T) {
	dir := t.TempDir()
	start := time.Now()
	shards := []*process{startShard(t, dir, "s1"), startShard(t, dir, "s2")}
	router := startRouter(t, dir)
	lines := strings.Repeat("before\n", 50)
	send := exec.Command(pxBinary(), "send", "--router", router.addr("client"), "--room", "go")
	send.Stdin = strings.NewReader(lines)
	if out, err := send.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	first := time.Since(start)
	const tries = 3 // A busy machine may be slow once.
	stored := 50
	for try := 1; try <= tries; try++ {
		all := append(shards, router)
		for _, p := range all {
			p.signal(syscall.SIGKILL)
		}
		for _, p := range all {
			<-p.exited
		}
		lateness := measureLateness(t)
		start = time.Now()
		shards = []*process{startShard(t, dir, "s1"), startShard(t, dir, "s2")}
		router = startRouter(t, dir)
		out, errs, code := px("send", "--router", router.addr("client"), "--room", "go", "--json", "after")
		took, late := time.Since(start), lateness()
		t.Logf("a message is stored %s after everything was killed and started again, and %s after the first start; the machine itself was late by %s at worst", took, first, late)
		if stored++; code != 0 || !strings.Contains(out, fmt.Sprintf(`"seq":%d`, stored)) {
			t.Fatalf("%d: %s%s", code, out, errs)
		}
		if took <= 2*time.Second+10*late || took <= 2*first || testing.Short() { // A busy machine may also be slow every time.
			break
		}
		if try == tries {
			t.Error("that is more than 2 s")
		}
	}
	out, errs, code := px("tail", "--router", router.addr("client"), "--room", "go", "--since", "0", "--count", fmt.Sprint(stored))
	if code != 0 || strings.Count(out, "before") != 50 || strings.Count(out, "after") != stored-50 {
		t.Errorf("history %q, %s", out, errs)
	}
}

// TestDuplicateShardNameIsRejected checks that the error names the running process, and that the name is reusable immediately
// after each SIGKILL.
func TestDuplicateShardNameIsRejected(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	second := startShard(t, dir, "s2")
	router := startRouter(t, dir)
	_, errs, code := px("shard", "--name", "s2", "--data", dir, "--gossip", "127.0.0.1:0")
	if code != exitFailed || !strings.Contains(errs, `"s2"`) || !strings.Contains(errs, fmt.Sprint(second.cmd.Process.Pid)) {
		t.Errorf("a shard with a duplicate name exited with %d: %s", code, errs)
	}
	for range 3 {
		second.kill()
		start := time.Now()
		second = startShard(t, dir, "s2")
		t.Logf("killed, and ready again under the same name after %s", time.Since(start))
		if _, errs, code := px("send", "--router", router.addr("client"), "--room", "go", "again"); code != 0 {
			t.Fatal(errs)
		}
	}
}
