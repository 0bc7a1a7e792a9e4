package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
)

// rsync copies the content of a directory, which may be in use, and returns a list of the changes.
func rsync(t *testing.T, from, to string, flags ...string) string {
	t.Helper()
	if _, err := exec.LookPath("rsync"); err != nil {
		t.Skip(err)
	}
	const filesVanished = 24
	out, errs, status := runCommand(exec.Command("rsync", append(flags, "-ai", from+"/", to)...))
	if status != 0 && status != filesVanished {
		t.Fatalf("rsync: status %d: %s", status, errs)
	}
	return out
}

func TestTwoRsyncPassesMoveAServer(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	dir, moved, router := t.TempDir(), t.TempDir(), freeAddr(t)
	node := func(data string, args ...string) *process {
		return start(t, append(args, "--data", data, "--gossip", "127.0.0.1:0")...)
	}
	nodes := []*process{
		node(dir, "shard", "--name", "s1"),
		node(dir, "shard", "--name", "s2"),
		node(dir, "router", "--http", "off", "--listen", router),
	}
	sendMessages(t, router, "go", "before")
	rsync(t, dir, moved)
	sendMessages(t, router, "go", "between the passes")
	for _, p := range nodes {
		p.signal(syscall.SIGTERM)
		<-p.exited
	}
	mustPx(t, 0, "backup", "--data", dir, t.TempDir())
	rsync(t, dir, moved)
	if out, _ := mustPx(t, 0, "export", "--data", moved, "-"); !strings.Contains(out, "between the passes") {
		t.Errorf("the copy lacks the newest message:\n%s", out)
	}
}

func TestLongMachineRejectsLeftoversOfAnEarlierCopy(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	original, moved, untouched := hosts[2], hosts[2], t.TempDir()
	moved.data = t.TempDir()
	rsync(t, original.data, moved.data)
	original.px("send", "--room", "general", "between the passes")
	nodes[2].signal(syscall.SIGTERM) // NATS compacts its Raft logs when it stops.
	<-nodes[2].exited
	rsync(t, original.data, moved.data)

	rsync(t, moved.data, untouched)
	moved.expect(exitUsage, "--delete", "up", "--http", "off")
	if changes := rsync(t, moved.data, untouched, "--delete", "--checksum"); changes != "" {
		t.Errorf("px has changed the rejected directory:\n%s", changes)
	}

	rsync(t, original.data, moved.data, "--delete", "--checksum")
	moved.up()
	moved.await("between the passes", "tail", "--no-follow", "--room", "general")
}

func TestServersRejectANestedDataDirectory(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	dir := t.TempDir()
	nested := filepath.Join(dir, "px")
	up := []string{"up", "--no-client", "--http", "off", "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}
	start(t, append(up, "--data", nested)...).kill()
	for _, name := range []string{"lost+found", ".snapshots"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{
		{"up", "--check-config"},
		up,
		{"up", "--http", "off", "--machine", freeAddr(t)},
		{"shard", "--name", "s1", "--gossip", "127.0.0.1:0"},
		{"router", "--http", "off", "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0"},
	} {
		if _, errs := mustPx(t, exitUsage, append(args, "--data", dir)...); !strings.Contains(errs, nested) {
			t.Errorf("px %v: got %q, want the path %s", args, errs, nested)
		}
	}
	if _, errs := mustPx(t, exitFailed, "export", "--data", dir, "-"); !strings.Contains(errs, nested) {
		t.Errorf("px export: got %q, want the path %s", errs, nested)
	}
	if entries, err := os.ReadDir(dir); len(entries) != 3 {
		t.Errorf("the directory has %v (%v), want nothing new", entries, err)
	}
	start(t, append(up, "--data", dir, "--new-cluster")...).kill()
	mustPx(t, exitUsage, append(up, "--data", dir)...)
	spare := filepath.Join(dir, "spare")
	if err := os.Rename(nested, spare); err != nil {
		t.Fatal(err)
	}
	server := start(t, append(up, "--data", dir)...)
	testwait.Until(t, "a warning", func() bool { return strings.Contains(server.log(), spare+" has room files") })
}
