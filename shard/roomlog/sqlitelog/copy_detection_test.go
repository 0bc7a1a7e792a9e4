//go:build linux

package sqlitelog

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// openAsNode opens a directory as a cluster node does, and returns its identity.
func openAsNode(t *testing.T, dir string) string {
	t.Helper()
	l, err := Open(dir, Options{Cluster: "px", Partitions: 271})
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	return l.Identity()
}

// newDataDir creates a data directory with one partition. Its shard stays in the registry, as if it were running or had
// been killed.
func newDataDir(t *testing.T) (dir, identity string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "original")
	identity = openAsNode(t, dir)
	l, boot := open(t, dir), membership.NewBoot()
	if err := l.Register(t.Context(), roomlog.Process{Name: "s1", Boot: boot, Role: "shard", OS: roomlog.ThisProcess()}); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Acquire(t.Context(), 7, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: boot}); err != nil {
		t.Fatal(err)
	}
	return dir, identity
}

// removeFingerprint removes Place from cluster.json, as if the first release had written the file.
func removeFingerprint(t *testing.T, dir string) {
	t.Helper()
	path := filepath.Join(dir, "cluster.json")
	f, err := readCluster(path)
	if err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	f.Place = ""
	if b, err := json.Marshal(f); err != nil || os.WriteFile(path, b, 0o600) != nil || os.Chtimes(path, info.ModTime(), info.ModTime()) != nil {
		t.Fatal("cluster.json cannot be written", err)
	}
}

func command(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v: %s", name, strings.Join(args, " "), err, out)
	}
}

func TestOnlyCopiedDirectoryGetsNewIdentity(t *testing.T) {
	for _, c := range []struct {
		name  string
		place func(t *testing.T, dir string) string // moves or copies dir, and returns the path to open
		same  bool
	}{
		{"started again", func(_ *testing.T, dir string) string { return dir }, true},
		{"moved", func(t *testing.T, dir string) string { command(t, "mv", dir, dir+"-moved"); return dir + "-moved" }, true},
		{"named by a symbolic link", func(t *testing.T, dir string) string { command(t, "ln", "-s", dir, dir+"-link"); return dir + "-link" }, true},
		{"copied with links for a backup", func(t *testing.T, dir string) string { command(t, "cp", "-al", dir, dir+"-backup"); return dir }, true},
		{"copied with all times", func(t *testing.T, dir string) string { command(t, "cp", "-a", dir, dir+"-copy"); return dir + "-copy" }, false},
		{"copied with new times", func(t *testing.T, dir string) string { command(t, "cp", "-r", dir, dir+"-copy"); return dir + "-copy" }, false},
	} {
		for _, released := range []bool{false, true} {
			name := c.name
			if released {
				name += ", made by the first release"
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				dir, was := newDataDir(t)
				if released {
					removeFingerprint(t, dir)
				}
				placed := c.place(t, dir)
				is := openAsNode(t, placed)
				if (is == was) != c.same {
					t.Errorf("the identity was %s and is %s", was, is)
				}
				if again := openAsNode(t, placed); again != is {
					t.Errorf("at the next start, the identity is %s and not %s", again, is)
				}
				if roll, err := open(t, placed).Entries(t.Context()); err != nil || len(roll) > 0 != c.same {
					t.Errorf("registry entries: %v, %v", roll, err)
				}
				if !c.same && openAsNode(t, dir) != was {
					t.Error("the original got another identity, too")
				}
			})
		}
	}
}

// failStatx makes the system call statx fail in the calling goroutine, whose thread ends with it.
func failStatx(t *testing.T, errno unix.Errno) {
	t.Helper()
	runtime.LockOSThread()
	rules := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_STATX, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	filter := unix.SockFprog{Len: uint16(len(rules)), Filter: &rules[0]}
	if _, _, err := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&filter))); err != 0 {
		t.Skip("cannot install a seccomp filter:", err)
	}
}

func TestCopyIsDetectedWithoutStatx(t *testing.T) {
	for _, errno := range []unix.Errno{unix.ENOSYS, unix.EPERM} {
		t.Run(errno.Error(), func(t *testing.T) {
			failStatx(t, errno)
			dir, copied := t.TempDir(), t.TempDir()
			was := openAsNode(t, dir)
			if is := openAsNode(t, dir); is != was {
				t.Errorf("after a restart, got the identity %s, want %s", is, was)
			}
			if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			if openAsNode(t, copied) == was {
				t.Error("the copy has the original's identity")
			}
		})
	}
}

// Device numbers can change at every reboot, and at every start of a container.
func TestFingerprintIgnoresDeviceNumber(t *testing.T) {
	dir, empty, again := t.TempDir(), t.TempDir(), t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "roll"), 0o700); err != nil {
		t.Fatal(err)
	}
	mount(t, again, "overlay", "lowerdir="+dir+":"+empty)
	before, _, err := fileFingerprint(filepath.Join(dir, "roll"))
	if err != nil {
		t.Fatal(err)
	}
	if after, _, err := fileFingerprint(filepath.Join(again, "roll")); err != nil || after != before {
		t.Errorf("the fingerprint changed from %s to %s, %v", before, after, err)
	}
}

// Nodes with different identities would reject each other.
func TestConcurrentOpensOfCopyShareIdentity(t *testing.T) {
	dir, _ := newDataDir(t)
	command(t, "cp", "-a", dir, dir+"-copy")
	var got [8]string
	var all sync.WaitGroup
	for i := range got {
		all.Go(func() { got[i] = openAsNode(t, dir+"-copy") })
	}
	all.Wait()
	for _, identity := range got {
		if identity != got[0] {
			t.Fatalf("they have the identities %v", got)
		}
	}
}

// Nodes of an earlier release are running on the copy, and would reject nodes with a new identity.
func TestCopyInUseKeepsItsIdentity(t *testing.T) {
	dir, was := newDataDir(t)
	command(t, "cp", "-a", dir, dir+"-copy")
	l, boot := open(t, dir+"-copy"), membership.NewBoot()
	if err := l.Register(t.Context(), roomlog.Process{Name: "s2", Boot: boot, Role: "shard", OS: roomlog.ThisProcess()}); err != nil {
		t.Fatal(err)
	}
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			select {
			case <-done:
				return
			default:
				l.Beat(t.Context(), boot, nil) //nolint:errcheck // the next heartbeat makes up for it
			}
		}
	}()
	is := openAsNode(t, dir+"-copy")
	close(done)
	<-ended
	if is != was {
		t.Errorf("the identity was %s and is %s", was, is)
	}
}

// Both directories would write to the same files, each with its own write-ahead log.
func TestOpenRejectsHardLinkedCopy(t *testing.T) {
	dir, _ := newDataDir(t)
	command(t, "cp", "-al", dir, dir+"-copy")
	if l, err := Open(dir+"-copy", Options{Cluster: "px"}); err == nil {
		l.Close()
		t.Error("it was opened")
	} else if !strings.Contains(err.Error(), "007.db is a hard link") {
		t.Error(err)
	}
}
