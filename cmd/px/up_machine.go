package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/agent"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/textfile"
)

// machineFlags returns the flags with which px up becomes one of several machines.
func machineFlags() []cli.Flag {
	return cmdline.Group("Several machines",
		cmdline.StringFlag("machine", "", "make this machine part of a cluster of several machines. `ADDR` (HOST or HOST:PORT) is the address at which the other machines reach this one. With --join TOKEN, this flag is optional: px then uses the local IP address of its connection to the cluster"),
		&cli.StringSliceFlag{Name: "peers", EnvVars: []string{cmdline.EnvName("peers")},
			Usage: "form a cluster with the machines in `LIST`, without a join token. Separate their --machine " +
				"addresses with commas, and include this one. All require the same secret, in PX_SECRET or --secret-file (default: off)"},
		cmdline.FileFlag("join-file", "like --join TOKEN, but read the token from `FILE`"),
		cmdline.BoolFlag("no-store", "run only a shard on this machine, with no router and no replicas of the cluster's data. Requires a join token"),
		cmdline.StringFlag("replaces", "", "join the cluster as the replacement for the permanently lost machine `NAME`. Requires a join token"),
		cmdline.IgnoreEnvironment(cmdline.BoolFlag("new-cluster", "start an empty cluster, even if --backup has backups, "+
			"or the machines of an earlier cluster keep calling the address in --machine")),
	)
}

// machineOptions returns the options of px up on one of several machines, or nil for a plain px up.
func machineOptions(c *cli.Context) (*agent.Options, error) {
	state, err := machine.Load(c.String("data"))
	if err != nil {
		return nil, err
	}
	opts := &agent.Options{NoStore: c.Bool("no-store"), Replaces: c.String("replaces"), NewCluster: c.Bool("new-cluster")}
	if text := c.String("machine"); text != "" {
		if opts.Addr, err = machine.ParseAddr(text); err != nil {
			return nil, cmdline.Usagef("--machine %q: %s", text, err)
		}
	}
	if opts.Token, err = joinToken(c, state != nil); err != nil {
		return nil, err
	}
	if opts.Peers, err = parsePeers(c, opts); err != nil {
		return nil, err
	}
	if state == nil && opts.Peers != nil && opts.Token != nil && opts.Token.CheckExpiry(time.Now()) != nil {
		opts.Token, opts.Replaces = nil, "" // They are left over from an earlier join, and the peers need neither.
	}
	if c.IsSet("shards") {
		opts.Shards = c.Int("shards")
	}
	if state == nil && opts.Token == nil && opts.Peers == nil && hasEmptyJoin(c) {
		fmt.Fprintln(os.Stderr, "px: warning: --join or PX_JOIN is empty, so this machine joins no cluster, and runs its own. To join, pass the output of px machine token")
	}
	switch {
	case state == nil && opts.Token == nil && (opts.NoStore || opts.Replaces != ""):
		return nil, cmdline.Usagef("--no-store and --replaces require --join TOKEN; px machine token prints a token")
	case state == nil && opts.Token == nil && opts.Addr == "":
		return nil, nil
	case c.String("store") != "":
		return nil, cmdline.Usagef("--store cannot be used in a cluster of several machines, because the machines store the rooms themselves. This machine is part of such a cluster through --machine, --join or its data directory, so remove --store")
	case state != nil && opts.NoStore && !state.Self().NoStore:
		return nil, cmdline.Usagef("--no-store: machine %s has already joined and stores replicas; to change that, run px machine remove %[1]s, and join again with a new data directory", state.Name)
	case opts.NoStore || state != nil && state.Self().NoStore:
		if opts.Shards > 1 {
			return nil, cmdline.Usagef("--shards %d: a machine that joins with --no-store runs only one shard; start more shards with px shard", opts.Shards)
		}
		return opts, rejectCombination(c, "no-store", "listen", "ssh", "public", "webhook-listen", "web")
	}
	return opts, nil
}

// parsePeers returns the addresses in --peers, or nil without that flag. An empty list is an error, because an unset
// shell variable would otherwise make each machine found its own cluster.
func parsePeers(c *cli.Context, opts *agent.Options) ([]machine.Addr, error) {
	_, inEnvironment := os.LookupEnv(cmdline.EnvName("peers"))
	isGiven := c.IsSet("peers") || inEnvironment
	list := c.StringSlice("peers")
	if !isGiven || (len(list) > 0 && list[len(list)-1] == "off") {
		return nil, nil
	}
	peers, err := machine.ParsePeers(list, opts.Addr)
	if err != nil {
		return nil, cmdline.Usagef("--peers: %s", err)
	}
	if opts.NoStore {
		return nil, cmdline.Usagef("--peers cannot be combined with --no-store")
	}
	if _, err = readSecret(c); errors.Is(err, errNoSecret) {
		return nil, cmdline.Usagef("--peers requires the cluster secret in PX_SECRET or --secret-file; " +
			"for a new cluster, generate one with openssl rand -hex 32, and give it to all machines")
	}
	return peers, err
}

// joinToken returns the token from --join or --join-file, or nil if there is none. Once the machine has joined, the
// file may be deleted.
func joinToken(c *cli.Context, joined bool) (*machine.Token, error) {
	var text string
	if i := slices.IndexFunc(c.StringSlice("join"), machine.IsToken); i >= 0 {
		text = c.StringSlice("join")[i]
	} else if path := c.String("join-file"); path == "" || joined {
		return nil, nil
	} else if data, err := textfile.Read(path); err != nil {
		return nil, fmt.Errorf("--join-file: %w", err)
	} else {
		text = string(data)
	}
	token, err := machine.ParseToken(text)
	return &token, markIfPermanent(err)
}

// hasEmptyJoin reports whether --join was given without a value, as by an unset shell variable.
func hasEmptyJoin(c *cli.Context) bool {
	_, inEnvironment := os.LookupEnv(cmdline.EnvName("join"))
	return (c.IsSet("join") || inEnvironment) && strings.TrimSpace(strings.Join(c.StringSlice("join"), "")) == ""
}

func withoutTokens(join []string) []string {
	return slices.DeleteFunc(slices.Clone(join), machine.IsToken)
}

// runMachine is px up on one of several machines. It opens no client, because other machines depend on this process.
func runMachine(c *cli.Context, opts agent.Options) error {
	service.HandleReload(c.Context, func() {})
	cfg, err := nodeConfig(c, os.Stderr)
	if err != nil {
		return err
	}
	cfg.Join = withoutTokens(cfg.Join)
	cfg.RestartCommand = upRestartAdvice
	if c.IsSet("listen") {
		cfg.Listen = c.String("listen")
	}
	if opts.Peers == nil {
		if err := prepareUp(c, cfg, opts.Token != nil); err != nil || c.Context.Err() != nil {
			return err
		}
	}
	web, err := listenEmbeddedWeb(c, &cfg)
	if err != nil {
		return err
	}
	if web != nil && web.monitoring != nil { // The gateway starts only when the machine is ready.
		probes := app.ServeProbes(web.monitoring, cfg.Data)
		defer probes.Close()
		web.monitoring = probes.Lend()
	}
	if web != nil { // Browsers try a name's next address only after a refused connection.
		web.listener.Close()
		opts.Web = c.String("web")
	}
	opts.SSH = c.String("ssh")
	opts.Setup = func() (machine.Setup, error) { return sharedSetup(environmentConfig(c.App)) }
	opts.OnWaiting = service.NotifySystemd // The wait for other machines may exceed any start timeout.
	opts.OnChecking, opts.Restart, opts.Abort = service.ExtendStartTimeout, service.Restart, service.Abort
	var printing sync.Once
	printName := func(name string, addr machine.Addr) {
		printing.Do(func() { fmt.Printf("machine %s address=%s\n", name, addr) })
	}
	opts.OnMoving = printName // Scripts wait for this line before they create a token.
	ctx, cancel := context.WithCancel(c.Context)
	defer cancel()
	gateways, stopGateways := context.WithCancel(ctx)
	defer stopGateways()
	gatewaysEnded := make(chan struct{}) // Their sessions need the shards to save their state.
	opts.OnLeaving = func() {
		stopGateways()
		<-gatewaysEnded
	}
	a, err := agent.New(c.Context, cfg, opts)
	if err != nil {
		return markIfPermanent(ignoreCanceled(c.Context, err))
	}
	if opts.Peers != nil { // Only now is it known whether this machine has the rooms.
		if err := prepareUp(c, cfg, false); err != nil || c.Context.Err() != nil {
			return err
		}
	}
	service.HandleReload(c.Context, a.Reload)
	printName(a.Self().Name, a.Self().Addr)

	defer returnMemory(ctx)()
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	done := make(chan error, 1)
	go func() {
		done <- a.Run(serving)
		cancel()
	}()
	select {
	case <-a.Ready():
		err = serveMachineGateways(gateways, c, cfg, a, web)
	case <-gateways.Done():
	}
	close(gatewaysEnded)
	if err == nil {
		<-ctx.Done() // A leaving machine runs until its replicas have moved.
	}
	stop()
	return markIfPermanent(errors.Join(err, ignoreCanceled(serving, <-done)))
}

// serveMachineGateways announces that the machine is ready, and runs its gateways until ctx ends.
func serveMachineGateways(ctx context.Context, c *cli.Context, cfg app.Config, a *agent.Agent, web *webServer) error {
	defer startBackups(c, cfg.Logger)()
	router, shards := a.Nodes()
	for _, s := range shards {
		printShardReady(s)
	}
	if router == nil {
		service.NotifySystemd()
		<-ctx.Done()
		return nil
	}
	if web != nil && !web.listenAgain(ctx, cfg.Logger) {
		return nil
	}
	printRouterReady(router)
	ctx, stopGateways := context.WithCancel(ctx)
	defer stopGateways()
	printReady := func(ready string) { fmt.Println(ready) }
	_, sshEnded, err := startEmbeddedSSH(ctx, c, cfg, router.Addr(), printReady)
	if err != nil {
		return err
	}
	defer sshEnded()
	defer web.start(ctx, c, cfg, router.Addr(), printReady)()
	service.NotifySystemd() // All ports accept connections now.
	if !a.IsLaterPeer() {   // Each link revokes the one before.
		if err := printUpSetupLink(ctx, c, cfg, router.Addr()); err != nil {
			stopGateways()
			return err
		}
	}
	<-ctx.Done()
	return nil
}

// permanentError makes px exit with the status of a usage error, after which the systemd units do not restart it.
type permanentError struct{ error }

func (permanentError) Is(target error) bool { return target == cmdline.ErrUsage }

// markIfPermanent returns a permanentError if starting px again cannot resolve err.
func markIfPermanent(err error) error {
	causes := []error{
		agent.ErrRemoved, agent.ErrStaleFiles, agent.ErrOldPeers, machine.ErrCopied, agent.ErrForeignToken,
		machine.ErrDamagedToken, machine.ErrExpiredToken, machine.ErrWrongToken, accounts.ErrNotSetUp,
	}
	_, rejected := errors.AsType[*machine.RejectedError](err)
	if rejected || slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) }) {
		return permanentError{err}
	}
	return err
}

// joinLocalMachine adapts the configuration of px shard or px router if its data directory belongs to a machine, so
// that the other machines can reach the node.
func joinLocalMachine(c *cli.Context, cfg app.Config) (app.Config, error) {
	cfg.Join = withoutTokens(cfg.Join) // PX_JOIN may be meant for px up.
	if cfg.Log != "" {
		return cfg, nil
	}
	state, err := machine.Load(cfg.Data)
	if state == nil {
		return cfg, err
	}
	if err := state.Move.Err(); err != nil {
		return cfg, markIfPermanent(err)
	}
	if state.Self().Stage == machine.Leaving {
		return cfg, errors.New("this machine is leaving the cluster: start this node on another machine")
	}
	if state.Roster.Founding == machine.Provisional {
		return cfg, errors.New("this machine's cluster is still being founded: start this node once px up is ready")
	}
	if _, port, err := net.SplitHostPort(cfg.Listen); err == nil && !c.IsSet("listen") {
		cfg.Listen = net.JoinHostPort(state.Self().Addr.Host(), port)
	}
	return cfg.OnMachine(*state, 0).Inherit(state.Settings)
}
