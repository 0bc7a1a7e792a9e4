package membership

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"positivity-exchange/resources/atomicfile"
)

// discoveryFile is the content of a file through which processes that share a data directory find each other.
type discoveryFile struct {
	Gossip string `json:"gossip"`
	PID    int    `json:"pid"`
	Boot   string `json:"boot,omitempty"` // see NewBoot; "" in files of older versions
	Kernel string `json:"kernel"`         // boot ID of the kernel that PID belongs to
	PIDNS  string `json:"pidns"`          // PID namespace that PID belongs to; "" in files of older versions
}

// A process rewrites its discovery file after discoveryRefresh. A process on another host cannot check whether the
// writer is alive, and removes the file after discoveryExpiry. The margin allows for clock skew.
const (
	discoveryRefresh = time.Hour
	discoveryExpiry  = 24 * time.Hour
)

// pidScope identifies the kernel and PID namespace in which this process's ID is valid. Both are "" if the system
// does not expose them.
var pidScope = sync.OnceValues(func() (kernel, pidns string) {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", ""
	}
	if pidns, err = os.Readlink("/proc/self/ns/pid"); err != nil {
		return "", ""
	}
	return strings.TrimSpace(string(b)), pidns
})

// isFromThisHost reports whether this process can tell if the file's writer is running.
func (n discoveryFile) isFromThisHost() bool {
	kernel, pidns := pidScope()
	return kernel != "" && n.Kernel == kernel && n.PIDNS == pidns
}

// isStale reports whether the process that wrote the file has exited, as far as this process can tell.
func (n discoveryFile) isStale(written time.Time) bool {
	if n.isFromThisHost() {
		return processExited(n.PID)
	}
	return time.Since(written) > discoveryExpiry
}

// createDiscoveryFile writes this process's discovery file.
func (c *Cluster) createDiscoveryFile() error {
	if c.opts.Dir == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(c.opts.Dir, "members"), 0o700); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	return c.writeDiscoveryFile()
}

// removeDiscoveryFile removes this process's discovery file.
func (c *Cluster) removeDiscoveryFile() {
	if c.opts.Dir != "" {
		os.Remove(c.discoveryPath())
	}
}

// refreshDiscoveryFile rewrites this process's discovery file if it is old or missing. It can be missing because older
// px versions remove the files of processes that run in other containers.
func (c *Cluster) refreshDiscoveryFile() {
	if c.opts.Dir == "" {
		return
	}
	if info, err := os.Stat(c.discoveryPath()); err == nil && time.Since(info.ModTime()) < discoveryRefresh {
		return
	}
	if err := c.writeDiscoveryFile(); err != nil {
		c.warnings.warnOnce(err.Error(), "cannot write the discovery file: nodes that share the data directory may not find this one", "err", err)
	}
}

func (c *Cluster) discoveryPath() string {
	return filepath.Join(c.opts.Dir, "members", c.config.Name)
}

func (c *Cluster) writeDiscoveryFile() error {
	kernel, pidns := pidScope()
	b, err := json.Marshal(discoveryFile{Gossip: c.Self().Gossip, PID: os.Getpid(), Boot: c.Self().Boot, Kernel: kernel, PIDNS: pidns})
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(c.discoveryPath(), b); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	return nil
}

// discoveredAddrs returns the gossip addresses in the discovery files of nodes that are not members.
func (c *Cluster) discoveredAddrs() (addrs []string) {
	for _, file := range c.discoveryFiles(c.nodes.isLive) {
		addrs = append(addrs, file.Gossip)
	}
	return addrs
}

// discoveryFiles returns the discovery files of other nodes, and removes outdated ones. It does not read the files of
// the nodes for whose memberlist names skip returns true.
func (c *Cluster) discoveryFiles(skip func(name string) bool) (files []discoveryFile) {
	if c.opts.Dir == "" {
		return nil
	}
	dir := filepath.Join(c.opts.Dir, "members")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	for _, entry := range entries {
		name := entry.Name()
		if !strings.Contains(name, "#") || strings.HasSuffix(name, ".tmp") {
			continue // not a discovery file, or still being written
		}
		if skip(name) {
			continue
		}
		path := filepath.Join(dir, name)
		info, statErr := os.Stat(path)
		b, err := os.ReadFile(path)
		if err != nil || statErr != nil {
			continue
		}
		var n discoveryFile
		// Files are renamed into place when complete, so only a power failure can leave a partial one.
		if json.Unmarshal(b, &n) != nil || n.Gossip == "" || n.isStale(info.ModTime()) {
			os.Remove(path)
			continue
		}
		if n.Gossip != c.Self().Gossip {
			files = append(files, n)
		}
	}
	return files
}
