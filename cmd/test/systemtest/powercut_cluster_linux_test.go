package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// disk is an ext4 file system on a loop device. Unsynced data is only in the kernel's memory, so a copy of the image
// file is what a power cut would leave.
type disk struct {
	t            testing.TB
	dir          string // mount point
	image        string
	loop         string
	cuts         int
	snapshotPath string // snapshot for the next power cut; empty: take it at the cut
}

// newDisk mounts an empty disk, or skips the test if that is not permitted.
func newDisk(t testing.TB) *disk {
	t.Helper()
	base := t.TempDir()
	d := &disk{t: t, dir: filepath.Join(base, "disk"), image: filepath.Join(base, "image-0")}
	if err := os.Mkdir(d.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(d.image)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Truncate(128 << 20); err != nil {
		t.Fatal(err)
	}
	f.Close()
	if out, err := exec.Command("mkfs.ext4", "-q", "-F", d.image).CombinedOutput(); err != nil {
		t.Skipf("no file system can be made here: %v %s", err, out)
	}
	t.Cleanup(d.unmount)
	if err := d.mount(); err != nil {
		t.Skipf("a file cannot be mounted here: %v", err)
	}
	return d
}

// mount mounts the image so that unsynced data stays out of it. The options disable the journal's timer and ext4's
// implicit syncs.
func (d *disk) mount() error {
	out, err := exec.Command("losetup", "--find", "--show", d.image).CombinedOutput()
	if err != nil {
		return fmt.Errorf("losetup: %w %s", err, out)
	}
	d.loop = strings.TrimSpace(string(out))
	return syscall.Mount(d.loop, d.dir, "ext4", 0, "noauto_da_alloc,commit=600")
}

func (d *disk) unmount() {
	if d.loop == "" {
		return
	}
	err := syscall.Unmount(d.dir, 0)
	for end := time.Now().Add(10 * time.Second); err == syscall.EBUSY && time.Now().Before(end); err = syscall.Unmount(d.dir, 0) {
		time.Sleep(10 * time.Millisecond) // Until it execs, another test's child process shares this process's open files.
	}
	if err != nil && err != syscall.EINVAL { // EINVAL: it was not mounted
		d.t.Errorf("unmount: %v", err)
	}
	if out, err := exec.Command("losetup", "--detach", d.loop).CombinedOutput(); err != nil {
		d.t.Errorf("losetup: %v %s", err, out)
	}
	d.loop = ""
}

// snapshot makes the next power cut leave what is synced now. The disk must not be in use meanwhile.
func (d *disk) snapshot() {
	d.t.Helper()
	d.cuts++
	d.snapshotPath = fmt.Sprintf("%s-%d", strings.TrimSuffix(d.image, fmt.Sprintf("-%d", d.cuts-1)), d.cuts)
	if out, err := exec.Command("cp", "--sparse=always", d.image, d.snapshotPath).CombinedOutput(); err != nil {
		d.t.Fatalf("%v %s", err, out)
	}
}

// cut discards everything that was not synced. The disk must not be in use.
func (d *disk) cut() {
	d.t.Helper()
	if d.snapshotPath == "" {
		d.snapshot()
	}
	d.unmount()
	d.image, d.snapshotPath = d.snapshotPath, ""
	if err := d.mount(); err != nil {
		d.t.Fatal(err)
	}
}

// powerCutCluster is a cluster on a disk whose power can be cut. Its router keeps its address.
type powerCutCluster struct {
	disk       *disk
	sync       string
	router     string
	all        []*process
	logs       strings.Builder
	powerCycle func() // cuts and restores the power
}

func newPowerCutCluster(t testing.TB, sync string) *powerCutCluster {
	t.Helper()
	c := &powerCutCluster{disk: newDisk(t), sync: sync}
	c.powerCycle = func() {
		c.cutPower()
		c.start()
	}
	c.start()
	return c
}

func (c *powerCutCluster) start() {
	c.disk.t.Helper()
	dir := filepath.Join(c.disk.dir, "data")
	for _, name := range []string{"s1", "s2", "s3"} {
		c.all = append(c.all, startShard(c.disk.t, dir, name, "--sync", c.sync))
	}
	if c.router == "" {
		c.router = freeAddr(c.disk.t) // No other test gets this port during the outage.
	}
	c.all = append(c.all, start(c.disk.t, "router", "--data", dir, "--sync", c.sync, "--listen", c.router, "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0"))
}

// snapshot makes the next power cut leave what is synced now, whenever it happens.
func (c *powerCutCluster) snapshot() {
	c.disk.t.Helper()
	for _, p := range c.all {
		p.signal(syscall.SIGSTOP)
		awaitState(c.disk.t, p, 'T')
	}
	c.disk.snapshot()
	for _, p := range c.all {
		p.signal(syscall.SIGCONT)
	}
}

// cutPower cuts the power, which stops all processes.
func (c *powerCutCluster) cutPower() {
	c.disk.t.Helper()
	for _, p := range c.all {
		p.signal(syscall.SIGKILL)
	}
	for _, p := range c.all {
		<-p.exited
		c.logs.WriteString(p.log())
	}
	c.all = nil
	c.disk.cut()
}

// checkEpochs checks that no partition's epoch was issued twice, and returns the number of epochs.
func (c *powerCutCluster) checkEpochs() (n int) {
	logs := c.logs.String()
	for _, p := range c.all {
		logs += p.log()
	}
	seen := map[string]bool{}
	for _, m := range regexp.MustCompile(`msg=acquired.* (partition=\d+ epoch=\d+)`).FindAllStringSubmatch(logs, -1) {
		if seen[m[1]] {
			c.disk.t.Errorf("issued twice: %s", m[1])
		}
		seen[m[1]] = true
	}
	return len(seen)
}
