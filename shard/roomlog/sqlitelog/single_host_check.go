package sqlitelog

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"positivity-exchange/shard/roomlog"
)

// Two hosts must not use the same directory, even on a shared file system. SQLite's shared memory, which indexes the
// newest records, is local to each host, so each would overwrite records that the other has acknowledged.

const (
	otherHostWait = 1500 * time.Millisecond // three heartbeat intervals, enough to notice a live node
	staleEntryAge = 2 * time.Minute         // an entry this old belongs to a dead node
	bootTolerance = 10 * time.Second        // allows for clock changes and the delay from process start to boot ID
)

// otherHostHeartbeats holds the first heartbeat seen from each node that appears to run on another host. After a reboot,
// this includes the host's own old entries.
type otherHostHeartbeats struct {
	mu     sync.Mutex
	byBoot map[string]uint64
}

// checkOtherHosts returns an error if a node on another host is sending heartbeats to the registry. It waits only if
// it finds a recent entry, not seen before, that may belong to such a node.
func (l *Log) checkOtherHosts(ctx context.Context) error {
	l.otherHosts.mu.Lock()
	defer l.otherHosts.mu.Unlock()
	me := roomlog.ThisProcess()
	watch := false
	for deadline := time.Now().Add(otherHostWait); ; time.Sleep(100 * time.Millisecond) {
		entries, err := l.Entries(ctx)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if sameHost(me, e, time.Now()) {
				continue
			}
			beat, seen := l.otherHosts.byBoot[e.Boot]
			if seen && beat != e.Beat {
				return fmt.Errorf("data directory %s is in use on another machine, by %s %s at %s, and sharing it would corrupt the SQLite files: stop that node, or choose a local directory with --data; for shards on several hosts, use NATS with --store",
					l.dir, e.Role, e.Name, e.Client)
			}
			if !seen {
				l.otherHosts.byBoot[e.Boot] = e.Beat
				watch = watch || l.recentlyWritten(e.Boot)
			}
		}
		if !watch || !time.Now().Before(deadline) {
			return nil
		}
	}
}

// recentlyWritten reports whether an entry is recent enough for its node to be alive. It uses the file system's
// clock, which may be another host's.
func (l *Log) recentlyWritten(boot string) bool {
	info, err := os.Stat(entryPath(l.dir, boot))
	if err != nil {
		return false
	}
	now := time.Now()
	if probe, err := os.CreateTemp(filepath.Join(l.dir, "roll"), "probe-*"); err == nil {
		if made, err := probe.Stat(); err == nil {
			now = made.ModTime()
		}
		probe.Close()
		os.Remove(probe.Name())
	}
	return now.Sub(info.ModTime()) < staleEntryAge
}

// sameHost reports whether the node with the registry entry e runs on the same host as the process me. It assumes so
// if either kernel is unknown. Processes on one kernel share the kernel's boot ID, even in Docker containers.
// systemd-nspawn and LXC give each container its own kernel boot ID, so if the IDs differ, the kernels' start times
// are compared.
func sameHost(me roomlog.OSProcess, e roomlog.Entry, now time.Time) bool {
	if me.Kernel == "" || e.OS.Kernel == "" || me.Kernel == e.OS.Kernel {
		return true
	}
	if me.PIDNS == "" || e.OS.PIDNS == "" || me.PIDNS == e.OS.PIDNS {
		return false // not two containers of one host, whose PID namespaces would differ
	}
	started, known := bootStartTime(e.Boot)
	up, upKnown := uptime()
	if !known || !upKnown || e.OS.Start == 0 {
		return false
	}
	theirs := started.Add(-time.Duration(e.OS.Start) * 10 * time.Millisecond) // 100 clock ticks per second
	return theirs.Sub(now.Add(-up)).Abs() < bootTolerance
}

// bootStartTime returns the start time encoded in a node's boot ID. known is false if the ID does not begin with a
// time.
func bootStartTime(boot string) (started time.Time, known bool) {
	millis, _, _ := strings.Cut(boot, "-")
	ms, err := strconv.ParseInt(millis, 10, 64)
	return time.UnixMilli(ms), err == nil
}
