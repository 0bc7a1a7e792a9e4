package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestHostWithoutIPv4 starts px up in a network namespace that has only ::1, and connects to each of its listeners.
func TestHostWithoutIPv4(t *testing.T) {
	t.Parallel()
	const isolate = "ip link set lo up; ip addr del 127.0.0.1/8 dev lo; ip -6 addr show lo | grep -q ::1\n"
	if out, err := exec.Command("unshare", "--net", "bash", "-ec", isolate).CombinedOutput(); err != nil {
		t.Skipf("cannot create an IPv6-only network namespace: %v: %s", err, out)
	}
	const script = isolate + `
		px up --no-client --shards 2 "$@" >log 2>&1 &
		trap 'kill $!; wait; cat log' EXIT
		until grep -q '^ready ssh' log; do kill -0 $!; sleep 0.05; done
		for port in 8080 8081 8082 2222 7946; do : </dev/tcp/::1/$port; done
		px send --router ::1 --room general hello
		grep -qF 'hooks=http://[::1]:8082' log`
	for name, args := range map[string][]string{
		"defaults": {"--webhook-listen", "localhost:8082", "--ssh", "127.0.0.1:2222"},
		"wildcard": {"--listen", "[::]:8080", "--http", "[::]:8081", "--webhook-listen", "[::]:8082", "--ssh", "[::]:2222", "--gossip", "[::]:7946", "--advertise", "::1"},
		"no host":  {"--listen", ":8080", "--http", ":8081", "--webhook-listen", ":8082", "--ssh", ":2222", "--gossip", ":7946", "--advertise", "::1"},
		"image":    {"--listen", "0.0.0.0:8080", "--public", "[::1]:8080", "--webhook-listen", "0.0.0.0:8082", "--ssh", "0.0.0.0:2222"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(testContext(t), "unshare", append([]string{"--net", "--pid", "--kill-child", "--mount-proc", "bash", "-ec", script, "bash"}, args...)...)
			cmd.Dir = t.TempDir()
			cmd.Env = append(os.Environ(), "PX_DATA="+cmd.Dir, "PATH="+filepath.Dir(pxBinary())+":"+os.Getenv("PATH"))
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
