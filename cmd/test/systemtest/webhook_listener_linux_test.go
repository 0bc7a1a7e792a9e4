package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWebhookListenerIsOffByDefault(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	args := []string{"router", "--data", dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0"}
	without, with := start(t, args...), start(t, append(args, "--webhook-listen", "127.0.0.1:0")...)
	if n, more := listeners(t, without), listeners(t, with); n != 2 || more != 3 || strings.Contains(without.ready, "hooks") {
		t.Errorf("the router listens at %d addresses, and with --webhook-listen at %d; want 2, for clients and gossip, and 3. It says %s", n, more, without.ready)
	}
}

// listeners returns the number of TCP ports on which a process listens.
func listeners(t *testing.T, p *process) (n int) {
	t.Helper()
	sockets, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Skip(err)
	}
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.cmd.Process.Pid))
	for _, file := range files {
		name, _ := os.Readlink(file)
		inode, isSocket := strings.CutPrefix(strings.TrimSuffix(name, "]"), "socket:[")
		for line := range strings.Lines(string(sockets)) {
			if fields := strings.Fields(line); isSocket && len(fields) > 9 && fields[3] == "0A" && fields[9] == inode {
				n++
			}
		}
	}
	return n
}
