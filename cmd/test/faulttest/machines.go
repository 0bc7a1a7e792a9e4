package faulttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/test/faulttest/netns"
	"positivity-exchange/resources/testkit/testclock"
)

// machineTimeout is how long a machine may take to become ready, or the streams to become healthy. Either may have to
// wait for an overlapping fault and for elections.
const machineTimeout = 2 * time.Minute

// hostName returns the name of the i-th host, counting from 0. A host is a network namespace with a data directory, on
// which px up runs in its own PID namespace. px itself gives the machine another, random name.
func hostName(i int) string { return fmt.Sprint("host", i+1) }

// dataOf returns a host's data directory. The first host's is the cluster's.
func (c *Cluster) dataOf(host string) string {
	if host == hostName(0) {
		return c.data
	}
	return filepath.Join(c.opts.Dir, "data-"+host)
}

// startMachines starts the first machine, and then joins all others at once.
func (c *Cluster) startMachines(ctx context.Context) error {
	if _, err := c.StartMachine(hostName(0), "--machine", c.opts.HostFor(hostName(0)).Host); err != nil {
		return err
	}
	var hosts []string
	for i := 1; i < c.opts.Machines; i++ {
		hosts = append(hosts, hostName(i))
	}
	if len(hosts) == 0 {
		return nil
	}
	if err := c.JoinMachines(ctx, hosts); err != nil {
		return err
	}
	if err := c.AwaitHealthyStreams(ctx); err != nil || c.opts.Replicas == 0 {
		return err
	}
	return c.SetReplicas(ctx, c.opts.Replicas)
}

// SetReplicas changes the number of replicas, and waits until the change is complete.
func (c *Cluster) SetReplicas(ctx context.Context, replicas int) error {
	ctx, cancel := context.WithTimeout(ctx, 2*machineTimeout)
	defer cancel()
	_, err := c.OnAnyMachine(ctx, "machine", "replicas", fmt.Sprint(replicas))
	return err
}

// JoinMachines runs px up --join on several hosts at once, and waits until all are ready.
func (c *Cluster) JoinMachines(ctx context.Context, hosts []string, flags ...string) error {
	token, err := c.OnAnyMachine(ctx, "machine", "token")
	if err != nil {
		return err
	}
	return onEach(hosts, func(host string) error {
		_, err := c.StartMachine(host, append([]string{"--join", strings.TrimSpace(token)}, flags...)...)
		return err
	})
}

// onEach calls f for all hosts concurrently.
func onEach(hosts []string, f func(host string) error) error {
	errs := make([]error, len(hosts))
	var wg sync.WaitGroup
	for i, host := range hosts {
		wg.Go(func() { errs[i] = f(host) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// StartMachine runs px up on a host and waits until it is ready. It returns the process even with an error.
func (c *Cluster) StartMachine(host string, flags ...string) (*Process, error) {
	p, err := c.SpawnMachine(host, flags...)
	if err != nil {
		return p, err
	}
	if err = c.awaitReadyAndAdd(p); err == nil && p.Kind == "up" {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.routers[host] = p.Client
	}
	return p, err
}

// SpawnMachine runs px up on a host without waiting; awaitReadyAndAdd does that.
func (c *Cluster) SpawnMachine(host string, flags ...string) (*Process, error) {
	where := c.opts.HostFor(host)
	c.mu.Lock()
	c.starts++
	number := c.starts
	c.mu.Unlock()
	p := &Process{
		Name: host, Kind: "up", Log: filepath.Join(c.opts.Dir, fmt.Sprintf("%02d-%s.log", number, host)),
		failpointDir: filepath.Join(c.opts.Dir, fmt.Sprintf("arm-%02d-%s", number, host)),
	}
	opts := child.Options{Name: host, Log: p.Log, Start: where.Start, Ready: "ready router", Timeout: machineTimeout}
	if slices.Contains(flags, "--no-store") {
		p.Kind, opts.Ready = "shard", "ready shard"
	}
	env, err := failpoints(p.failpointDir)
	if err != nil {
		return p, err
	}
	args := []string{"up", "--data", c.dataOf(host), "--http", where.Host + ":8081", "--limit-exempt", c.opts.Site.Net.Host()}
	cmd := netns.IsolatedCommand(c.opts.Binary, slices.Concat(args, c.opts.Args, flags)...)
	cmd.Env = append(os.Environ(), env, machineMemoryLimit)
	if filepath.Base(c.opts.Binary) == clockBinary {
		cmd.Env = append(cmd.Env, testclock.Variable+"="+p.clockFile())
		if err := testclock.Set(p.clockFile(), 0); err != nil {
			return p, err
		}
	}
	p.Process, err = child.Start(cmd, opts)
	return p, err
}

// OnMachine runs a px command on a host, with that host's data directory, and returns its standard output.
func (c *Cluster) OnMachine(ctx context.Context, host string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.opts.Binary, args...)
	home := filepath.Join(c.opts.Dir, "operator")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "PX_DATA="+c.dataOf(host))
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := c.opts.HostFor(host).Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("px %s on %s: %w: %s", strings.Join(args, " "), host, err, stderr.String())
	}
	return stdout.String(), err
}

// OnAnyMachine is OnMachine on the host that has been running longest.
func (c *Cluster) OnAnyMachine(ctx context.Context, args ...string) (string, error) {
	live := c.Live("up")
	if len(live) == 0 {
		return "", errors.New("no machine is running")
	}
	return c.OnMachine(ctx, live[0].Name, args...)
}

// MachineName returns the name that px has given to the machine on a host.
func (c *Cluster) MachineName(host string) (string, error) {
	state, err := machine.Load(c.dataOf(host))
	if state == nil {
		return "", errors.Join(err, fmt.Errorf("%s has no %s", host, machine.FileName))
	}
	return state.Name, nil
}

// AwaitMachines waits until the output of px machine list satisfies a condition.
func (c *Cluster) AwaitMachines(ctx context.Context, what string, holds func(machine.Overview) bool) error {
	for deadline := time.Now().Add(machineTimeout); ; sleep(ctx, 500*time.Millisecond) {
		var overview machine.Overview
		out, err := c.OnAnyMachine(ctx, "machine", "list", "--json")
		if err == nil {
			err = json.Unmarshal([]byte(out), &overview)
		}
		if err == nil && holds(overview) {
			return nil
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			return errors.Join(fmt.Errorf("no %s after %s: %s", what, machineTimeout, out), err)
		}
	}
}

// AwaitHealthyStreams waits until all machines are up and all replicas are current.
func (c *Cluster) AwaitHealthyStreams(ctx context.Context) error {
	return c.AwaitMachines(ctx, "healthy streams", isHealthy)
}

func isHealthy(o machine.Overview) bool {
	return o.Replicated && o.Streams > 0 && o.HealthyStreams == o.Streams &&
		!slices.ContainsFunc(o.Machines, func(m machine.Status) bool { return m.State != machine.StateUp })
}

// restartMachines starts all machines that are still part of the cluster, and returns one of them. None may be running.
func (c *Cluster) restartMachines() (*Process, error) {
	c.mu.Lock()
	var hosts []string
	for host := range c.routers {
		hosts = append(hosts, host)
	}
	c.mu.Unlock()
	err := onEach(hosts, func(host string) error {
		_, err := c.StartMachine(host)
		return err
	})
	return c.Named(hosts[0]), err
}

// forgetMachine records that a host's machine has been removed or replaced.
func (c *Cluster) forgetMachine(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.routers, host)
}
