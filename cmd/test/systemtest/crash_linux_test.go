package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestCrashAbortsWithoutCoreDump checks that a crash does not end with status 2, after which the units do not restart
// px. The Go runtime handles SIGSEGV like a fatal error.
func TestCrashAbortsWithoutCoreDump(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	const script = `ulimit -c "$(ulimit -H -c)"; exec "$0" shard --name s1 --data data --gossip 127.0.0.1:0`
	cmd := exec.Command("bash", "-c", script, pxBinary())
	cmd.Dir = t.TempDir()
	shard, err := launch(t, cmd)
	if err != nil {
		t.Fatal(err)
	}
	filter, err := os.ReadFile(fmt.Sprintf("/proc/%d/coredump_filter", cmd.Process.Pid))
	if strings.Trim(string(filter), "0") != "\n" {
		t.Errorf("coredump_filter is %q (%v), want 0", filter, err)
	}
	shard.signal(syscall.SIGSEGV)
	<-shard.exited
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGABRT {
		t.Errorf("the shard ended with %v, want SIGABRT", cmd.ProcessState)
	}
	if files, _ := os.ReadDir(cmd.Dir); len(files) != 1 {
		t.Errorf("the working directory contains %v, want only data", files)
	}
	awaitLog(t, shard, "goroutine 1 ")
}

// TestCoreLimitIsOneByteIfAllowed checks the only limit at which Linux does not pipe a crash to a program.
func TestCoreLimitIsOneByteIfAllowed(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	requireProgram(t, "unshare")
	// In a user namespace, root cannot raise the hard limit either.
	if exec.Command("unshare", "--user", "bash", "-c", "ulimit -c 8").Run() != nil {
		t.Skip("this test requires user namespaces, and a hard limit for core dumps above 0")
	}
	for hard, want := range map[string]string{"8": "1 1", "0": "0 0"} {
		const script = `ulimit -c "$1"; exec "$0" shard --name s1 --data "$2" --gossip 127.0.0.1:0`
		cmd := exec.Command("unshare", "--user", "bash", "-c", script, pxBinary(), hard, t.TempDir())
		if _, err := launch(t, cmd); err != nil {
			t.Fatal(err)
		}
		limits, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", cmd.Process.Pid))
		if !strings.Contains(words(string(limits)), "Max core file size "+want) {
			t.Errorf("with the hard limit %s, got %s (%v), want the core limits %s", hard, limits, err, want)
		}
	}
}
