package membership

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// Containers can share a data directory, but each has its own process IDs. A node must not remove another container's
// discovery file just because that PID does not exist locally.
func TestStaleDiscoveryFileCleanupRespectsPIDNamespaces(t *testing.T) {
	kernel, pidns := pidScope()
	if kernel == "" {
		t.Skip("this system does not identify its kernel and PID namespace")
	}
	const nobody = math.MaxInt32 // no process has this PID
	dir := t.TempDir()
	c, err := New(Options{Name: "s1", Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0", Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer c.list.Shutdown() //nolint:errcheck // Run was never called
	if err := c.createDiscoveryFile(); err != nil {
		t.Fatal(err)
	}
	for name, n := range map[string]struct {
		discoveryFile
		age   time.Duration
		stays bool
	}{
		"lives#1":          {discoveryFile{PID: os.Getpid(), Kernel: kernel, PIDNS: pidns}, 0, true},
		"old-lives#2":      {discoveryFile{PID: os.Getpid(), Kernel: kernel, PIDNS: pidns}, 48 * time.Hour, true},
		"gone#3":           {discoveryFile{PID: nobody, Kernel: kernel, PIDNS: pidns}, 0, false},
		"container#4":      {discoveryFile{PID: nobody, Kernel: kernel, PIDNS: "pid:[1]"}, 0, true},
		"old-container#5":  {discoveryFile{PID: nobody, Kernel: kernel, PIDNS: "pid:[1]"}, 48 * time.Hour, false},
		"machine#6":        {discoveryFile{PID: nobody, Kernel: "another"}, 0, true},
		"before-reboot#7":  {discoveryFile{PID: nobody, Kernel: "another"}, 48 * time.Hour, false},
		"older-version#8":  {discoveryFile{PID: nobody, Kernel: kernel}, 0, true},
		"half-a-notice#9":  {discoveryFile{}, 0, false},
		"half-a-notice#10": {discoveryFile{PID: os.Getpid()}, 0, false},
	} {
		if n.Kernel != "" {
			n.Gossip = "127.0.0.1:" + name // unique; never dialled
		}
		b, err := json.Marshal(n.discoveryFile)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, "members", name)
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		written := time.Now().Add(-n.age)
		if err := os.Chtimes(path, written, written); err != nil {
			t.Fatal(err)
		}
		tried := slices.Contains(c.discoveredAddrs(), "127.0.0.1:"+name)
		_, err = os.Stat(path)
		if stays := err == nil; tried != n.stays || stays != n.stays {
			t.Errorf("%s: tried %v, stays %v; want both %v", name, tried, stays, n.stays)
		}
	}
}

// A node rewrites its discovery file if the file is missing or old, and removes it when Run returns.
func TestDiscoveryFileIsRenewedUntilShutdown(t *testing.T) {
	dir := t.TempDir()
	c, err := New(Options{Name: "s1", Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0", Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.createDiscoveryFile(); err != nil {
		t.Fatal(err)
	}
	path := c.discoveryPath()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	c.refreshDiscoveryFile()
	if _, err := os.Stat(path); err != nil {
		t.Error(err)
	}
	old := time.Now().Add(-2 * discoveryRefresh)
	if err := os.Chtimes(path, old, old); err != nil {
		t.Fatal(err)
	}
	c.refreshDiscoveryFile()
	if info, err := os.Stat(path); err != nil || time.Since(info.ModTime()) > discoveryRefresh {
		t.Errorf("an old discovery file was not renewed: %v", err)
	}
	ended, end := context.WithCancel(t.Context())
	end()
	c.Run(ended)
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("the discovery file remains after Run returned: %v", err)
	}
}

func TestDiscoveryInDirectoryWithGlobCharacters(t *testing.T) {
	for _, name := range []string{"plain", "a[b]c", "[", `back\slash`, "wha?*t", "a#b"} {
		dir := filepath.Join(t.TempDir(), name)
		var gossip []string
		var found [][]string
		for _, member := range []string{"s1", "s2"} {
			c, err := New(Options{Name: member, Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0", Dir: dir})
			if err != nil {
				t.Fatal(err)
			}
			defer c.list.Shutdown() //nolint:errcheck // Run was never called
			if err := c.createDiscoveryFile(); err != nil {
				t.Fatal(err)
			}
			gossip, found = append(gossip, c.Self().Gossip), append(found, c.discoveredAddrs())
		}
		if !slices.Equal(found[1], gossip[:1]) {
			t.Errorf("%s: the second found %q, not the first, %q", name, found[1], gossip[0])
		}
	}
}
