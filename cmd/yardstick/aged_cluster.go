package main

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Writing years of history takes minutes, so the age and grow scenarios need clusters that outlive a run, unlike the other targets.

// storage is where an agedCluster keeps its rooms.
type storage string

const (
	onSQLite   storage = "sqlite"   // a router and three shards, in three processes with one data directory
	onMachines storage = "machines" // three machines
)

// agedCluster is a cluster that can be started again on a copy of its directory.
type agedCluster struct {
	storage storage
	px, dir string
	logTo   *os.File
	servers []*process
}

func machineAddr(i int) string { return fmt.Sprint("127.0.0.1:", machinePort(i)) }

// config returns the files of the i-th server.
func (c *agedCluster) config(i int) app.Config {
	if c.storage == onSQLite {
		i = 0
	}
	return app.Config{Data: filepath.Join(c.dir, fmt.Sprint(i)), SecretFile: filepath.Join(c.dir, "secret")}
}

// withData adds the flags for the files of the i-th server.
func (c *agedCluster) withData(i int, args ...string) []string {
	return append(args, "--data", c.config(i).Data, "--secret-file", c.config(i).SecretFile)
}

func (c *agedCluster) startServer(ctx context.Context, i int) (*process, error) {
	args := []string{"shard", "--name", fmt.Sprint("shard", i)}
	if c.storage == onMachines && i < replicas {
		peers := strings.Join([]string{machineAddr(0), machineAddr(1), machineAddr(2)}, ",")
		args = []string{"up", "--no-client", "--http", "off", "--machine", machineAddr(i), "--peers", peers}
	} else if i == 0 {
		args = []string{"up", "--no-client", "--http", "off", "--shards", "1", "--listen", machineAddr(0)}
	}
	return startServer(ctx, c.logTo, c.px, c.withData(i%replicas, args...)...)
}

// start starts the servers at once. Call stop even after an error.
func (c *agedCluster) start(ctx context.Context) error {
	c.servers = make([]*process, replicas)
	failures := make([]error, replicas)
	var starting sync.WaitGroup
	for i := range c.servers {
		starting.Go(func() { c.servers[i], failures[i] = c.startServer(ctx, i) })
	}
	starting.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	return retry(ctx, func() error {
		if c.storage == onMachines {
			if err := (machinesTarget{path: c.px}).checkReplicas(ctx, c.withData(0)); err != nil {
				return err
			}
		}
		s, err := c.signIn(ctx, companyUser)
		if err != nil {
			return err
		}
		defer s.Close()
		if report, err := s.Status(ctx); err != nil || activeShards(report) < replicas {
			return errors.Join(err, errors.New("not all shards are active"))
		}
		return nil
	})
}

// retry repeats an attempt every second until it succeeds, for at most readyTimeout.
func retry(ctx context.Context, attempt func() error) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for {
		if err := attempt(); err == nil || ctxtime.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

func (c *agedCluster) stop() {
	var stopping sync.WaitGroup
	for _, p := range c.servers {
		stopping.Go(func() {
			if p != nil && p.Terminate(context.Background(), time.Minute) != nil {
				p.Kill()
			}
		})
	}
	stopping.Wait()
	c.servers = nil
}

// kill ends a cluster whose data is not needed any more. A clean shutdown would hand rooms to servers that stop too.
func (c *agedCluster) kill() {
	for _, p := range c.servers {
		if p != nil {
			p.Kill()
		}
	}
	c.servers = nil
}

func (c *agedCluster) signIn(ctx context.Context, user string) (*client.Session, error) {
	seed := sha256.Sum256([]byte(user))
	return client.Connect(ctx, client.Options{
		Routers: []string{machineAddr(0)}, User: user, Key: ed25519.NewKeyFromSeed(seed[:]), Claim: true, EventBuffer: -1,
	})
}

// run runs a px command on the first server's data, and returns its CPU time.
func (c *agedCluster) run(ctx context.Context, args ...string) (time.Duration, error) {
	cmd := exec.CommandContext(ctx, c.px, c.withData(0, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("px %s: %w: %s", args[0], err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

// generate founds the cluster, writes its history, and leaves it stopped.
func (c *agedCluster) generate(ctx context.Context, messages int) error {
	defer c.stop()
	secret := membership.Secret{Present: membership.NewSecret()}.String()
	if err := errors.Join(os.MkdirAll(c.dir, 0o700), os.WriteFile(c.config(0).SecretFile, []byte(secret), 0o600)); err != nil {
		return err
	}
	if err := c.start(ctx); err != nil {
		return err
	}
	users := []string{leaver}
	for n := range quietRooms {
		users = append(users, fmt.Sprint("user", n))
	}
	for _, user := range users {
		s, err := c.signIn(ctx, user)
		if err != nil {
			return err
		}
		s.Close()
	}
	c.stop()
	if err := c.fill(ctx, messages); err != nil {
		return err
	}
	return c.start(ctx) // The machines record the new sizes of their files, and fill their read caches.
}

// fill writes the history. It runs the machines' stores in this process, because their shards would take the partitions.
func (c *agedCluster) fill(ctx context.Context, messages int) error {
	cfg := c.config(0)
	for i := replicas - 1; i >= 0 && c.storage == onMachines; i-- {
		s, err := startStore(c.config(i))
		if err != nil {
			return err
		}
		defer s.Close()
		cfg.LocalStore = s
	}
	log, err := app.OpenLog(cfg)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := retry(ctx, func() error { return log.SetVersion(ctx, roomlog.Version4) }); err != nil { // as after many reactions
		return err
	}
	return writeAgedHistory(ctx, log, messages)
}

func startStore(cfg app.Config) (*store.Store, error) {
	state, err := machine.Load(cfg.Data)
	if err != nil {
		return nil, err
	}
	keys, err := cfg.MachineKeys(state.Name)
	if err != nil {
		return nil, err
	}
	return store.Start(store.Options{
		Dir: cfg.Data, Self: state.Self(), ClusterID: state.Roster.ID, Keys: keys, Logger: slog.New(slog.DiscardHandler),
		Roster: func() machine.Roster { return state.Roster },
	})
}

// restore fills the cluster's directory with a copy of a history in the cache, which it generates if necessary.
func (c *agedCluster) restore(ctx context.Context, cache string, messages int) error {
	cached := filepath.Join(cache, fmt.Sprint(c.storage, "-", messages))
	if _, err := os.Stat(cached); err != nil {
		original := *c
		original.dir = cached + ".part"
		if err := errors.Join(os.RemoveAll(original.dir), original.generate(ctx, messages)); err != nil {
			return fmt.Errorf("generate %s: %w", cached, err)
		}
		if err := os.Rename(original.dir, cached); err != nil {
			return err
		}
	}
	if out, err := exec.CommandContext(ctx, "cp", "-a", cached, c.dir).CombinedOutput(); err != nil { // os.CopyFS changes permissions
		return fmt.Errorf("copy %s: %w: %s", cached, err, out)
	}
	return exec.CommandContext(ctx, "sync").Run() // The servers' own syncs must not wait for the copy.
}
