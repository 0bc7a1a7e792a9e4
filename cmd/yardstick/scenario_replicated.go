package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

const (
	replicas = 3
	// pxStreams is the number of streams over which px spreads its rooms.
	pxStreams = 8
)

// machinePort returns the first port of a simulated machine. The ports are fixed, because each machine must know the
// others' before they start.
func machinePort(i int) int { return 21000 + 20*i }

// compareReplicated measures px on three machines, and plain JetStream with three replicas of one stream and of as many
// streams as px has.
func compareReplicated(b *bench, f *metrics) error {
	targets := []target{machinesTarget{"px", b.px, b.logTo}, jetStreamTarget{b.self, 1}, jetStreamTarget{b.self, pxStreams}}
	if path := b.String("against"); path != "" {
		targets = append(targets, machinesTarget{"against", path, b.logTo})
	}
	for _, name := range b.StringSlice("profile") {
		p, err := stress.Named(name)
		if err != nil {
			return err
		}
		p.Duration = b.Duration("duration")
		results, err := b.runEach(targets, p)
		if err != nil {
			return err
		}
		f.addRatios(name+": ", results)
	}
	return nil
}

// startReplicas starts three servers at once, because none is ready without the others. They share a temporary directory.
func startReplicas(start func(dir string, i int) (*process, error)) (r runningTarget, servers []*process, err error) {
	if r.data, err = os.MkdirTemp("", "yardstick-"); err != nil {
		return r, nil, err
	}
	servers = make([]*process, replicas)
	r.stop = func() {
		for _, p := range servers {
			if p != nil {
				p.Kill() // A clean shutdown would wait for the servers that have already stopped.
			}
		}
		os.RemoveAll(r.data)
	}
	failures := make([]error, replicas)
	var starting sync.WaitGroup
	for i := range servers {
		starting.Go(func() { servers[i], failures[i] = start(r.data, i) })
	}
	starting.Wait()
	if err := errors.Join(failures...); err != nil {
		r.stop()
		return r, nil, err
	}
	for _, p := range servers {
		r.pids = append(r.pids, p.pid())
	}
	return r, servers, nil
}

// machinesTarget is px on three machines. Each is one process with a store, a shard and a router, all of which count.
type machinesTarget struct {
	label, path string
	logTo       *os.File
}

func (t machinesTarget) name() string { return t.label }

func (t machinesTarget) start(ctx context.Context) (runningTarget, error) {
	var addrs []string
	for i := range replicas {
		addrs = append(addrs, fmt.Sprint("127.0.0.1:", machinePort(i)))
	}
	secret := membership.Secret{Present: membership.NewSecret()}.String()
	dataFlags := func(dir string, i int) []string {
		data := filepath.Join(dir, fmt.Sprint(i))
		return []string{"--data", data, "--secret-file", data + ".secret"}
	}
	r, _, err := startReplicas(func(dir string, i int) (*process, error) {
		flags := dataFlags(dir, i)
		if err := os.WriteFile(flags[len(flags)-1], []byte(secret), 0o600); err != nil {
			return nil, err
		}
		args := []string{"up", "--no-client", "--http", "off", "--machine", addrs[i], "--peers", strings.Join(addrs, ",")}
		return startServer(ctx, t.logTo, t.path, append(args, flags...)...)
	})
	if err != nil {
		return r, err
	}
	r.addr, r.dialect = addrs[0], stress.NewPx(addrs, nil)
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for { // Each machine restarts its nodes when the rooms have been replicated.
		if err = t.checkReplicas(ctx, dataFlags(r.data, 0)); err == nil {
			err = awaitAgreedTable(ctx, r.dialect, addrs, replicas)
		}
		if err == nil {
			return r, nil
		}
		if ctxtime.Sleep(ctx, time.Second) != nil {
			r.stop()
			return r, err
		}
	}
}

func (t machinesTarget) checkReplicas(ctx context.Context, dataFlags []string) error {
	// The exit status is not 0 while the cluster forms.
	out, _ := exec.CommandContext(ctx, t.path, append([]string{"machine", "list"}, dataFlags...)...).CombinedOutput()
	if !strings.Contains(string(out), "10 of 10 streams have 3 current replicas") {
		return fmt.Errorf("the rooms are not replicated: %s", out)
	}
	return nil
}
