package faulttest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"positivity-exchange/comms"
)

// usage is the resource usage of a process.
type usage struct {
	rss int // KiB
	fds int
}

func (p *Process) usage() (u usage, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID()))
	if err != nil {
		return u, err
	}
	for line := range strings.Lines(string(status)) {
		if rest, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			u.rss, err = strconv.Atoi(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), "kB")))
		}
	}
	fds, err2 := os.ReadDir(fmt.Sprintf("/proc/%d/fd", p.PID()))
	if err == nil {
		err = err2
	}
	u.fds = len(fds)
	return u, err
}

// goroutineLine omits goroutine 0, which the runtime prints once for each thread.
var goroutineLine = regexp.MustCompile(`(?m)^goroutine [1-9]\d* `)

// goroutines counts a process's goroutines. It terminates the process with SIGQUIT, which makes the Go runtime print
// them.
func (p *Process) goroutines() (int, error) {
	p.MayEnd()
	before := len(goroutineLine.FindAllString(p.Logged(), -1))
	p.Signal(syscall.SIGQUIT)
	select {
	case <-p.Ended():
	case <-time.After(time.Minute):
		return 0, fmt.Errorf("%s does not end at SIGQUIT", p.Name)
	}
	return len(goroutineLine.FindAllString(p.Logged(), -1)) - before, nil
}

// These constants bound the resources that a process without sessions may use (invariant I10 of package checker). Each
// process gets a base allowance, which covers its connections to other nodes; an allowance per partition file whose
// rooms it has listed (database, write-ahead log, index, and a database/sql goroutine); and an allowance per partition
// that it owns.
const (
	maxRSSKiB                 = 256 << 10
	baseFDs                   = 60
	fdsPerFile                = 3
	fdsPerPartition           = 8
	baseGoroutines            = 120
	goroutinesPerFile         = 1
	goroutinesPerPartition    = 6
	storeFDs, storeGoroutines = 80, 200   // for an embedded NATS server
	storeRSSKiB               = 128 << 10 // for its caches of recently written blocks
)

// machineMemoryLimit makes a machine's garbage collector run before the machine exceeds its allowance. NATS caches each
// 8 MB block that it reads until a collection, so the resident size would otherwise grow with the stored data. Leaked
// memory cannot be collected, and still exceeds the allowance. The remaining 64 MiB are for the executable.
var machineMemoryLimit = fmt.Sprintf("GOMEMLIMIT=%dKiB", maxRSSKiB+storeRSSKiB-64<<10)

// checkResources checks that no running process has leaked memory, file descriptors or goroutines (invariant I10 of
// package checker), and terminates the processes. All sessions must have ended.
func checkResources(ctx context.Context, c *Cluster) (lines []string, errs []error) {
	parts := map[string]int{} // owned partitions, by process name
	for _, p := range append(c.Live("router"), c.Live("up")...) {
		var report comms.StatusReport
		var why error
		err := waitFor(ctx, convergeTimeout, "status of "+p.Name, func() bool {
			report, why = p.status(ctx)
			return why == nil
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("%w: %w", err, why))
			continue
		}
		for _, m := range report.Members {
			if c.opts.Machines > 0 {
				if m.Role == "shard" && hostOf(m.Client) == hostOf(p.Client) {
					parts[p.Name] = m.Owned
				}
				continue
			}
			if p.Kind == "up" {
				m.Name = "up"
			}
			parts[m.Name] = max(parts[m.Name], m.Owned)
			if p.Kind == "up" && m.Role == "shard" {
				parts["up"] += m.Owned
			}
		}
	}
	files, err := filepath.Glob(filepath.Join(c.data, "partitions", "*.db"))
	if err != nil {
		errs = append(errs, err)
	}
	rss, fds, goroutines := maxRSSKiB, baseFDs, baseGoroutines
	if c.opts.Machines > 0 {
		rss, fds, goroutines = rss+storeRSSKiB, fds+storeFDs, goroutines+storeGoroutines
	}
	type measurement struct {
		usage      usage
		goroutines int
		errs       [2]error
	}
	running := slices.DeleteFunc(slices.Clone(c.All()), func(p *Process) bool { return !p.Alive() })
	measured := make([]measurement, len(running))
	for i, p := range running {
		m := &measured[i]
		// database/sql closes an idle connection 5 to 10 s after its last use, and the runtime returns memory gradually.
		m.errs[0] = waitFor(ctx, convergeTimeout, "base line of descriptors and memory of "+p.Name, func() bool {
			m.usage, _ = p.usage()
			return m.usage.rss <= rss && m.usage.fds <= fds+fdsPerFile*len(files)+fdsPerPartition*parts[p.Name]
		})
	}
	// Counting a process's goroutines terminates it. All processes are therefore measured concurrently; otherwise the
	// last one would be measured while it takes over the rooms of the others.
	var wg sync.WaitGroup
	for i, p := range running {
		wg.Go(func() { measured[i].goroutines, measured[i].errs[1] = p.goroutines() })
	}
	wg.Wait()
	for i, p := range running {
		held, u, n := parts[p.Name], measured[i].usage, measured[i].goroutines
		lines = append(lines, fmt.Sprintf("%-4s %3d partitions, %4d MiB, %4d descriptors, %4d goroutines", p.Name, held, u.rss>>10, u.fds, n))
		for _, e := range measured[i].errs {
			if e != nil {
				errs = append(errs, fmt.Errorf("I10 bounded: %w", e))
			}
		}
		if u.rss > rss {
			errs = append(errs, fmt.Errorf("I10 bounded: %s has %d MiB without a session", p.Name, u.rss>>10))
		}
		if n > goroutines+goroutinesPerFile*len(files)+goroutinesPerPartition*held {
			errs = append(errs, fmt.Errorf("I10 bounded: %s has %d goroutines without a session and with %d partitions", p.Name, n, held))
		}
	}
	return lines, errs
}

func hostOf(addr string) string {
	host, _, _ := strings.Cut(addr, ":")
	return host
}
