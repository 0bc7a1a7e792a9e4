package faulttest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// HostConfig describes the host on which a process runs.
type HostConfig struct {
	Host string // listen address; "" means 127.0.0.1
	// Start starts the process, for example in a network namespace. Nil means cmd.Start.
	Start func(cmd *exec.Cmd) error
	Args  []string // extra px flags, such as a different --data
}

// Options configures a Cluster. Dir and Binary are required.
type Options struct {
	Dir           string                  // holds the processes' logs and, unless HostFor overrides it, their data
	Binary        string                  // path of px, from Build
	Shards        int                     // initial number of shards; 0 means 3
	Routers       int                     // number of routers; 0 means 2
	Up            bool                    // run all shards in one px up process
	SeparateShard bool                    // also run a separate shard and router next to px up
	NATS          []*natstest.Server      // storage servers; nil means SQLite
	Machines      int                     // instead of shards and routers, run px up on this many machines with embedded stores; requires Site
	Replicas      int                     // of the streams of Machines; 0 means 3
	Fill          func(data string) error // optional; prepares the data directory before any process starts
	HostFor       func(name string) HostConfig
	Site          *Site // optional virtual network and disk on which the processes run; Cluster.Close closes it
	// DiskSize is the size of the disk that Site mounts at each data directory. Zero means no disk.
	DiskSize int64
	Args     []string // extra flags for every process
	Public   bool     // routers relay all client traffic; requires Site
}

// Cluster is the set of processes of one run.
type Cluster struct {
	opts  Options
	data  string
	keys  comms.Keys
	peers *peer.Pool

	hasSteppedClock atomic.Bool
	hasStalledDisk  atomic.Bool // a machine has had a reason to isolate itself

	mu          sync.Mutex
	all         []*Process // every process ever started, in start order
	routers     map[string]string
	claimed     map[string]bool // names of the processes that running faults have reserved; all values are true
	natsClaimed bool            // a running fault has taken a NATS server down
	starts      int
	machineTurn int // number of machine faults so far; selects the next target
	disks       diskDamage
}

// StartCluster starts the processes that opts describes.
func StartCluster(ctx context.Context, opts Options) (*Cluster, error) {
	if opts.Shards == 0 {
		opts.Shards = 3
	}
	if opts.Routers == 0 {
		opts.Routers = 2
	}
	switch {
	case opts.Site != nil:
		opts.HostFor = opts.Site.hostConfig
	case opts.HostFor == nil:
		opts.HostFor = func(string) HostConfig { return HostConfig{} }
	}
	c := &Cluster{opts: opts, data: filepath.Join(opts.Dir, "data"), routers: map[string]string{}, claimed: map[string]bool{}}
	if err := c.start(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context) error {
	for i := 0; c.opts.Site != nil && i < max(c.opts.Machines, 1); i++ {
		if err := c.opts.Site.mount(c.dataOf(hostName(i)), c.opts.DiskSize); err != nil {
			return err
		}
	}
	if c.opts.Fill != nil {
		if err := c.opts.Fill(c.data); err != nil {
			return err
		}
	}
	shards, routers := c.opts.Shards, c.opts.Routers
	if c.opts.Machines > 0 {
		if err := c.startMachines(ctx); err != nil {
			return err
		}
		shards, routers = 0, 0
	}
	if c.opts.Up {
		if _, err := c.StartUp("up"); err != nil {
			return err
		}
		shards, routers = 0, 0
	}
	if c.opts.SeparateShard {
		if _, err := c.StartShard("beside"); err != nil {
			return err
		}
		routers = 1
	}
	for i := range shards {
		if _, err := c.StartShard(fmt.Sprint("s", i+1)); err != nil {
			return err
		}
	}
	for i := range routers {
		if _, err := c.StartRouter(fmt.Sprint("r", i+1)); err != nil {
			return err
		}
	}
	secret, _, err := membership.LoadSecret(c.data, "", "")
	if err != nil {
		return err
	}
	c.keys = comms.NewKeys(secret.Present)
	c.peers = peer.NewPool(c.keys, "driver", membership.NewBoot(), nil)
	return ctx.Err()
}

// StartShard starts a shard and waits until it is ready.
func (c *Cluster) StartShard(name string, more ...string) (*Process, error) {
	return c.launch("shard", name, more...)
}

// StartRouter starts a router and waits until it is ready. A restarted router keeps its client address.
func (c *Cluster) StartRouter(name string) (*Process, error) {
	p, err := c.launch("router", name)
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.routers[name] = p.Client
	}
	return p, err
}

// StartUp starts a router and shards in one process.
func (c *Cluster) StartUp(name string) (*Process, error) {
	p, err := c.launch("up", name, "--no-client", "--shards", fmt.Sprint(c.opts.Shards))
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.routers[name] = p.Client
	}
	return p, err
}

// launch starts a process and waits until it is ready. It returns the process even with an error. If the disk is full
// it retries, because the nemesis frees the disk soon.
func (c *Cluster) launch(kind, name string, more ...string) (*Process, error) {
	for deadline := time.Now().Add(diskFullTimeout); ; sleep(context.Background(), 200*time.Millisecond) {
		p, err := c.launchOnce(kind, name, more...)
		if err == nil || !strings.Contains(err.Error(), "no space left on device") || time.Now().After(deadline) {
			return p, err
		}
	}
}

// diskFullTimeout is longer than any nemesis keeps a disk full.
const diskFullTimeout = 15 * time.Second

func (c *Cluster) launchOnce(kind, name string, more ...string) (*Process, error) {
	p, err := c.spawn(kind, name, "", more...)
	if err != nil {
		return p, err
	}
	return p, c.awaitReadyAndAdd(p)
}

// spawn starts a process without waiting until it is ready; awaitReadyAndAdd does that. If failpoint is not empty, the
// process stops the first time it reaches that failpoint.
func (c *Cluster) spawn(kind, name, failpoint string, more ...string) (*Process, error) {
	where := c.opts.HostFor(name)
	if where.Host == "" {
		where.Host = "127.0.0.1"
	}
	c.mu.Lock()
	c.starts++
	number, addr := c.starts, c.routers[name]
	c.mu.Unlock()
	p := &Process{
		Name: name, Kind: kind, Log: filepath.Join(c.opts.Dir, fmt.Sprintf("%02d-%s.log", number, name)),
		failpointDir: filepath.Join(c.opts.Dir, fmt.Sprintf("arm-%02d-%s", number, name)),
	}
	if addr == "" {
		addr = where.Host + ":0"
		if c.opts.Public {
			addr = where.Host + ":8080" // --public needs the port in advance
		}
	}
	args := []string{kind, "--data", c.data, "--gossip", where.Host + ":0"}
	switch kind {
	case "shard":
		args = append(args, "--name", name, "--listen", where.Host+":0")
	case "router":
		args = append(args, "--name", name, "--listen", addr, "--http", where.Host+":0")
		if c.opts.Public {
			args = append(args, "--public", addr)
		}
	case "up":
		args = append(args, "--listen", addr, "--http", where.Host+":0")
	}
	if c.opts.NATS != nil {
		args = append(args, "--store", natstest.URLs(c.opts.NATS))
	}
	if c.opts.Site != nil { // All clients connect from the test process's address, so exempt it from per-address limits.
		args = append(args, "--limit-exempt", c.opts.Site.Net.Host())
	}
	env, err := failpoints(p.failpointDir)
	if err == nil && failpoint != "" {
		err = p.arm(failpoint)
	}
	if err != nil {
		return p, err
	}
	cmd := exec.Command(c.opts.Binary, slices.Concat(args, c.opts.Args, where.Args, more)...)
	cmd.Env = append(os.Environ(), env)
	if c.opts.NATS != nil { // The tests' NATS servers do not sync.
		cmd.Env = append(cmd.Env, "PX_SYNC=normal")
	}
	opts := child.Options{Name: name, Log: p.Log, Start: where.Start}
	if kind == "up" {
		opts.Ready = "ready router" // px up prints a line per node, the router's last
	}
	p.Process, err = child.Start(cmd, opts)
	return p, err
}

// awaitReadyAndAdd waits until a spawned process is ready and adds it to the cluster.
func (c *Cluster) awaitReadyAndAdd(p *Process) error {
	err := p.awaitReady()
	if err != nil {
		p.MayEnd()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, p)
	return err
}

// Live returns the running processes of a kind, in start order.
func (c *Cluster) Live(kind string) (list []*Process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.all {
		if p.Kind == kind && p.Alive() {
			list = append(list, p)
		}
	}
	return list
}

// All lists every process that was started.
func (c *Cluster) All() []*Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}

// Named returns the newest running process with the given name, or nil.
func (c *Cluster) Named(name string) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range slices.Backward(c.all) {
		if p.Name == name && p.Alive() {
			return p
		}
	}
	return nil
}

// Routers returns the client addresses of all routers, running or not. Clients are configured with this list.
func (c *Cluster) Routers() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var list []string
	for _, addr := range c.routers {
		list = append(list, addr)
	}
	slices.Sort(list)
	return list
}

// NATS returns the storage servers, or nil for SQLite.
func (c *Cluster) NATS() []*natstest.Server { return c.opts.NATS }

// claim reserves a process for an episode, along with any process started later under the same name. It fails if
// another episode has claimed the name, or if fewer than left unclaimed shards would remain.
func (c *Cluster) claim(p *Process, left int) bool {
	free := 0
	for _, q := range c.Live("shard") {
		c.mu.Lock()
		if !c.claimed[q.Name] {
			free++
		}
		c.mu.Unlock()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.claimed[p.Name] || p.Kind == "shard" && free-1 < left {
		return false
	}
	c.claimed[p.Name] = true
	return true
}

func (c *Cluster) unclaim(p *Process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.claimed, p.Name)
}

// claimNATS ensures that only one episode at a time takes a NATS server down.
func (c *Cluster) claimNATS() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	had := c.natsClaimed
	c.natsClaimed = true
	return !had
}

func (c *Cluster) unclaimNATS() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.natsClaimed = false
}

// countLogged counts the occurrences of text in the logs of all processes.
func (c *Cluster) countLogged(text string) (n int) {
	for _, p := range c.All() {
		n += strings.Count(p.Logged(), text)
	}
	return n
}

// UnexpectedExits returns an error for each process that exited unexpectedly.
func (c *Cluster) UnexpectedExits() (errs []error) {
	for _, p := range c.All() {
		p.mu.Lock()
		mayEnd := p.mayEnd
		p.mu.Unlock()
		if !mayEnd && !p.Alive() {
			errs = append(errs, fmt.Errorf("%s ended by itself with %v: %s (its log: %s)", p.Name, p.Exit(), p.LastLine(), p.Log))
		}
	}
	return errs
}

// Close kills every process and waits for it to exit.
func (c *Cluster) Close() error {
	for _, p := range c.All() {
		p.Kill()
	}
	var errs []error
	if c.peers != nil {
		errs = append(errs, c.peers.Close())
	}
	if c.opts.Site != nil {
		errs = append(errs, c.opts.Site.Close())
	}
	return errors.Join(errs...)
}

// drainTimeout is how long a graceful shutdown of a shard may take: the drain's own deadline, notifying the clients,
// and a margin for a loaded machine.
const drainTimeout = 15 * time.Second
