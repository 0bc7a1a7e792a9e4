package sqlitelog

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
)

// processOnOtherHost describes this process as if it ran on another host.
func processOnOtherHost() roomlog.OSProcess {
	p := roomlog.ThisProcess()
	p.Kernel = "another"
	return p
}

// beatUntil writes a heartbeat for boot, as process p, every 50 ms until the test ends.
func beatUntil(t *testing.T, l *Log, boot string, p roomlog.OSProcess) {
	t.Helper()
	beat := func(n uint64) {
		if err := l.writeEntry(roomlog.Entry{Process: roomlog.Process{Name: "s1", Boot: boot, Role: "shard", Client: "10.0.0.2:7000", OS: p}, Beat: n}, false); err != nil {
			t.Error(err)
		}
	}
	beat(1)
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for n := uint64(2); ; n++ {
			select {
			case <-stop:
				return
			case <-time.After(50 * time.Millisecond):
				beat(n)
			}
		}
	}()
	t.Cleanup(func() { close(stop); <-done })
}

func TestDirectoryUsedByAnotherHostIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock keeps heartbeats punctual on a busy machine
		first := open(t, t.TempDir())
		second := open(t, first.dir) // both are opened before either registers
		beatUntil(t, first, "1", processOnOtherHost())
		refused := func(what string, err error) {
			t.Helper()
			if err == nil || !strings.Contains(err.Error(), "another machine") || !strings.Contains(err.Error(), "10.0.0.2:7000") || !strings.Contains(err.Error(), "--store") {
				t.Errorf("%s: %v", what, err)
			}
		}
		_, err := Open(first.dir, Options{})
		refused("opened", err)
		refused("registered", second.Register(t.Context(), roomlog.Process{Name: "s2", Boot: "2", OS: roomlog.ThisProcess()}))
		if entries, err := first.Entries(t.Context()); err != nil || len(entries) != 1 {
			t.Errorf("left in the registry: %+v, %v", entries, err)
		}
	})
}

// After a reboot, the kernel has a new boot ID, so old registry entries look like those of another host.
func TestRegistryEntriesFromBeforeRebootDoNotBlockOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock advances only if Open waits
		l := open(t, t.TempDir())
		for i := range 3 {
			if err := l.writeEntry(roomlog.Entry{Process: roomlog.Process{Name: "r", Boot: fmt.Sprint(i), OS: processOnOtherHost()}, Beat: 7}, false); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		again := open(t, l.dir)
		if took := time.Since(began); took < otherHostWait {
			t.Errorf("with recent entries, Open waited only %s", took)
		}
		began = time.Now()
		if err := again.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "9", OS: roomlog.ThisProcess()}); err != nil {
			t.Error(err)
		}
		for i := range 3 {
			long := time.Now().Add(-time.Hour)
			if err := os.Chtimes(entryPath(l.dir, fmt.Sprint(i)), long, long); err != nil {
				t.Fatal(err)
			}
		}
		open(t, l.dir)
		if took := time.Since(began); took > 0 {
			t.Errorf("with known or old entries, Register and Open waited %s", took)
		}
	})
}

func TestSameHostRecognizesContainers(t *testing.T) {
	me := roomlog.ThisProcess()
	up, known := uptime()
	if !known {
		t.Fatal("the uptime is unknown")
	}
	now := time.Now()
	boot := func(ago time.Duration) string { return fmt.Sprintf("%013d-0a0b0c0d", now.Add(-ago).UnixMilli()) }
	start := func(ago time.Duration) uint64 { return uint64((up - ago) / (10 * time.Millisecond)) }
	for name, c := range map[string]struct {
		os   roomlog.OSProcess
		boot string
		want bool
	}{
		"Docker":                     {roomlog.OSProcess{Kernel: me.Kernel, PIDNS: "pid:[7]", PID: 1, Start: 5}, "1", true},
		"systemd-nspawn":             {roomlog.OSProcess{Kernel: "own", PIDNS: "pid:[7]", PID: 9, Start: start(time.Minute)}, boot(time.Minute - time.Second), true},
		"a container elsewhere":      {roomlog.OSProcess{Kernel: "own", PIDNS: "pid:[7]", PID: 9, Start: start(time.Minute) + 360_000}, boot(time.Minute), false},
		"another machine":            {roomlog.OSProcess{Kernel: "own", PIDNS: me.PIDNS, PID: 9, Start: start(time.Minute)}, boot(time.Minute), false},
		"a Mac":                      {roomlog.OSProcess{Kernel: "own"}, boot(0), false},
		"a system that says nothing": {roomlog.OSProcess{}, boot(0), true},
	} {
		if got := sameHost(me, roomlog.Entry{Process: roomlog.Process{Boot: c.boot, OS: c.os}}, now); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestDetectsNetworkFileSystems(t *testing.T) {
	const mounts = `22 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw
40 22 0:31 / /mnt/ssh rw,nosuid shared:2 master:3 - fuse.sshfs ada@10.0.0.2:/home rw,user_id=0
41 22 0:32 / /mnt/old rw - fuse sshfs#ada@10.0.0.2:/home rw
42 22 0:33 / /mnt/gluster rw - fuse.glusterfs 10.0.0.2:/vol rw
43 22 0:34 / /mnt/dav rw - fuse https://example.org/dav rw
44 22 0:35 / /mnt/usb rw - fuseblk /dev/sdb1 rw
45 22 0:36 / /mnt/pool rw - fuse.mergerfs a:b rw
46 22 0:37 / /mnt/crypt rw - fuse.gocryptfs /home/ada/.crypt rw
47 22 0:38 / /mnt/upper rw - fuse.fuse-overlayfs fuse-overlayfs rw
48 22 0:3 / /mnt/host rw - virtiofs host rw
`
	for device, want := range map[string]string{"0:31": "sshfs", "0:32": "sshfs", "0:33": "glusterfs", "0:34": "fuse", "0:35": "", "0:36": "", "0:37": "", "0:38": "", "0:3": "", "254:0": "", "9:9": ""} {
		if got := networkMount(mounts, device); (got != "") != (want != "") || want != "fuse" && got != want {
			t.Errorf("%s: %q, want %q", device, got, want)
		}
	}
	if err := rejectNetworkFileSystem(t.TempDir()); err != nil {
		t.Error(err)
	}
	if err := networkFileSystemError("/mnt/ssh", "sshfs"); !strings.Contains(err.Error(), "sshfs") || !strings.Contains(err.Error(), "--data") {
		t.Error(err)
	}
}
