package systemtest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestSecondUpPointsToFirst checks that the error is not about a port in use, or about --name, which px up does
// not have.
func TestSecondUpPointsToFirst(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("whether a process lives is not known here; the second waits for its names")
	}
	dir := t.TempDir()
	args := []string{"up", "--no-client", "--shards", "1", "--data", dir, "--http", "127.0.0.1:0", "--listen"}
	router := freeAddr(t)
	first := start(t, append(args, router)...)
	want := fmt.Sprintf("px: a px up runs on %s already (pid %d): px client --router %s joins it\n", dir, first.cmd.Process.Pid, router)
	for name, listen := range map[string]string{"at the same address": router, "at another": "127.0.0.1:0"} {
		if out, errs, code := px(append(args, listen)...); code != exitFailed || out != "" || errs != want {
			t.Errorf("%s: %d, %s%s; want %s", name, code, out, errs, want)
		}
	}
	first.kill()
	start(t, append(args, "127.0.0.1:0")...) // The killed process's node names are free again.
}

func TestSecondUpRedactsNATSPassword(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("whether a process lives is not known here; the second waits for its names")
	}
	server := natstest.Start(t, natstest.Config{User: "ada", Password: "hunter2"})
	host := strings.TrimPrefix(server.URL(), "nats://")
	args := []string{"up", "--no-client", "--shards", "1", "--log", "nats://ada:hunter2@" + host, "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--data"}
	start(t, append(args, t.TempDir())...)
	_, errs, code := px(append(args, t.TempDir())...)
	if code != exitFailed || !strings.Contains(errs, "runs on nats://ada:xxxxx@"+host+" already") || strings.Contains(errs, "hunter2") {
		t.Errorf("the second ended with %d: %s", code, errs)
	}
}
