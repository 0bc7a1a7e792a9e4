package systemtest

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/comms/tlsconn/testcert"
)

// nobody is the ID of an unprivileged user, to whom file permissions apply.
const nobody = 65534

// startAsNobody starts px as an unprivileged user who owns dir.
func startAsNobody(t *testing.T, dir string, args ...string) *process {
	t.Helper()
	cmd := exec.Command(pxBinary(), append(args, "--data", dir, "--gossip", "127.0.0.1:0", "--listen", "127.0.0.1:0")...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	p, err := launch(t, cmd)
	if err != nil {
		t.Fatalf("%v\n%s", err, p.log())
	}
	return p
}

// TestReadOnlyRoomFilesAreReported checks that the fault appears immediately, and that /readyz fails once no room with
// messages is writable.
func TestReadOnlyRoomFilesAreReported(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("px runs as another user here")
	}
	dir, err := os.MkdirTemp("", "px-test-nobody-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := errors.Join(os.Chown(dir, nobody, nobody), os.Chmod(filepath.Dir(pxBinary()), 0o755)); err != nil {
		t.Fatal(err)
	}
	shards := map[string]*process{"s1": startAsNobody(t, dir, "shard", "--name", "s1"), "s2": startAsNobody(t, dir, "shard", "--name", "s2")}
	router := startAsNobody(t, dir, "router", "--http", "127.0.0.1:0")
	send := func(room, wait string) int {
		_, _, code := px("send", "--router", router.addr("client"), "--room", room, "--timeout", wait, "hello")
		return code
	}
	owner := func(room string) string {
		out, _, _ := px("where", "--router", router.addr("client"), room)
		for name := range shards {
			if strings.Contains(out, name) {
				return name
			}
		}
		t.Fatalf("where: %s", out)
		return ""
	}
	var used []string // rooms with messages, all on one shard
	for _, room := range []string{"general", "go", "rust", "music", "tea", "help", "books", "games"} {
		if len(used) == 0 || owner(room) == owner(used[0]) {
			if code := send(room, "5m"); code != 0 {
				t.Fatalf("send exited with %d", code)
			}
			used = append(used, room)
		}
	}
	awaitHealthy(t, router)
	files, err := filepath.Glob(filepath.Join(dir, "partitions", "[0-9]*.db")) // px creates other files briefly, to probe the disk.
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		if err := os.Chmod(file, 0o444); err != nil {
			t.Fatal(err)
		}
	}
	awaitHealth(t, router, http.StatusOK, "of the room files cannot be written, the first is "+files[0]+": permission denied")
	expectFault(t, router, "of the room files cannot be written")
	expectAlerts(t, router, "PxRoomFilesReadOnly")
	// The shard already has the file open, unless a busy machine has let it fall idle. /readyz must then say so.
	if send(used[0], "1m") != 0 {
		awaitHealth(t, router, http.StatusServiceUnavailable, "no room can be written to")
	}

	shards[owner(used[0])].kill()
	awaitHealth(t, router, http.StatusServiceUnavailable, "no room can be written to")
	if code := send(used[0], "1s"); code == 0 {
		t.Error("a message was stored though /readyz answers 503")
	}
	// Follow px's advice: opening a read-only database creates further read-only files next to it.
	if out, err := exec.Command("chmod", "-R", "u+rwX", filepath.Join(dir, "partitions")).CombinedOutput(); err != nil {
		t.Fatalf("%v %s", err, out)
	}
	awaitHealthy(t, router)
	if code := send(used[0], "5m"); code != 0 {
		t.Errorf("send exited with %d after the files were repaired", code)
	}
}

// TestFullPartitionDiskIsReported keeps the shard's heartbeats on another disk.
func TestFullPartitionDiskIsReported(t *testing.T) {
	t.Parallel()
	small, dir := mountSmall(t, 16), t.TempDir()
	if err := os.Symlink(small, filepath.Join(dir, "partitions")); err != nil {
		t.Fatal(err)
	}
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	awaitHealthy(t, router)
	awaitMetric(t, router, `px_disk_size_bytes\{.*\} 1\.6777216e\+07`)
	ballast := filepath.Join(small, "ballast")
	more, noneFree := make([]byte, 17<<20), regexp.MustCompile(`(?m)^px_disk_free_bytes\{.*\} 0$`)
	// Grow the ballast until px sees no free byte. px occasionally writes a probe file, whose removal frees space
	// again if it existed when the disk filled up.
	await(t, "disk without a free byte", func() bool {
		f, err := os.OpenFile(ballast, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.Write(more); !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
		_, body := getHTTP(t, router, "/metrics")
		return noneFree.MatchString(body)
	})
	awaitHealth(t, router, http.StatusServiceUnavailable, "is full")
	expectFault(t, router, "is full")
	expectAlerts(t, router, "PxDiskFull", "PxDiskLow", "PxNotReady")
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	awaitHealthy(t, router)
}

func TestCheckConfigReadsFilesAsTheServiceUser(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("px runs as another user here")
	}
	dir := t.TempDir()
	authority, err := testcert.NewAuthority(dir)
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(time.Now().Add(time.Hour), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	state := filepath.Join(dir, "cluster.json")
	err = errors.Join(os.WriteFile(state, nil, 0o600), os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755))
	err = errors.Join(err, os.Chown(dir, nobody, nobody))
	if err := errors.Join(err, os.Chown(state, nobody, nobody), os.Chown(files.Cert, nobody, nobody)); err != nil {
		t.Fatal(err)
	}
	check := []string{"router", "--check-config", "--data", dir, "--tls-cert", files.Cert, "--tls-key", files.Key}
	if _, errs, code := px(check...); code != exitFailed || !strings.Contains(errs, files.Key+": permission denied") {
		t.Errorf("with a key that only root can read, the check exited with %d: %s", code, errs)
	}
	if err := os.Chown(files.Key, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	if _, errs, code := px(check...); code != 0 {
		t.Errorf("with a readable key, the check exited with %d: %s", code, errs)
	}
}
