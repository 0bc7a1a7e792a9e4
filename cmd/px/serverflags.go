package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/shard/phone"
)

// storeFlags returns the flags that configure storage. The credential flags also read the environment variables of
// the nats command.
func storeFlags() []cli.Flag {
	file := func(name, theirs, usage string) cli.Flag {
		return &cli.StringFlag{Name: name, Usage: usage, EnvVars: []string{env(name), theirs}}
	}
	return []cli.Flag{
		flag("log", "", "store rooms on the NATS servers at `URL`, nats://host[,host...] (default: in SQLite files below DIR)"),
		flag("cluster", membership.DefaultCluster, "`NAME` of the cluster"),
		flag("sync", "normal", "normal: acknowledged messages survive a crash of px; full: a power cut too"),
		boolFlag("local-disk", "DIR is on a disk of this machine, though its file system is one for networks, as in gVisor"),
		file("nats-creds", "NATS_CREDS", "`FILE` with credentials for the NATS servers"),
		file("nats-nkey", "NATS_NKEY", "`FILE` with the nkey seed for the NATS servers"),
		file("nats-ca", "NATS_CA", "`FILE` with the CA certificates that the NATS servers' are checked against"),
		file("nats-cert", "NATS_CERT", "`FILE` with the client certificate for the NATS servers"),
		file("nats-key", "NATS_KEY", "`FILE` with the private key of that certificate"),
		&cli.IntFlag{Name: "nats-replicas", Usage: "`N` replicas of each stream", DefaultText: "3 if --log names three hosts, else 1; streams that have more keep them", EnvVars: []string{env("nats-replicas")}},
		&cli.StringSliceFlag{Name: "nats-monitor", Usage: "monitoring `URL` of each NATS server (http://host:8222), for --sync full; may be repeated", EnvVars: []string{env("nats-monitor")}},
		boolFlag("nats-tls-first", "begin connections to the NATS servers with TLS, for servers with handshake_first"),
		flag("nats-inbox-prefix", "", "`PREFIX` of the subjects on which the NATS servers reply, for a user with a private inbox"),
		flag("nats-domain", "", "`NAME` of the JetStream domain that has the rooms, if it is not that of the servers"),
		flag("nats-stream-size", "", "limit each new stream to `SIZE`, such as 10GB, for accounts that require that"),
	}
}

// storeConfig returns the configuration that storeFlags select.
func storeConfig(c *cli.Context) app.Config {
	return app.Config{
		Log: c.String("log"), Cluster: c.String("cluster"), Data: c.String("data"), Sync: c.String("sync"), LocalDisk: c.Bool("local-disk"), Starting: c.Context,
		NATS: app.NATS{
			Creds: c.String("nats-creds"), NKey: c.String("nats-nkey"), CA: c.String("nats-ca"), Cert: c.String("nats-cert"), Key: c.String("nats-key"),
			Replicas: c.Int("nats-replicas"), Monitor: c.StringSlice("nats-monitor"),
			TLSFirst: c.Bool("nats-tls-first"), InboxPrefix: c.String("nats-inbox-prefix"), Domain: c.String("nats-domain"), StreamSize: c.String("nats-stream-size"),
		},
	}
}

// nodeFlags returns the flags of every command that runs a cluster node.
func nodeFlags() []cli.Flag {
	return append([]cli.Flag{
		dataFlag("`DIR` for data; processes that share it find each other"),
		flag("secret-file", "", "`FILE` with the cluster's secret (default: PX_SECRET, else DIR/secret, which the first start makes)"),
		flag("advertise", "", "`ADDR` at which others reach this process, if it is not the one it listens on"),
		flag("gossip", "", "`ADDR` for gossip (default: 127.0.0.1:7946 or the next free port)"),
		&cli.StringSliceFlag{Name: "join", Usage: "gossip `ADDR` of a member of the cluster to join; may be repeated", EnvVars: []string{env("join")}},
		flag("rooms", "", "JSON `FILE` with the rooms that a new cluster has (default: 24 rooms that come with px)"),
		&cli.IntFlag{Name: "talk-rate", Value: app.TalkRate, Usage: fmt.Sprintf("`N` messages a second that one person may say in a room, after %d times as many at once; 0: no limit", app.TalkBurst), EnvVars: []string{env("talk-rate")}},
		&cli.IntFlag{Name: "crowd", Value: app.Crowd, Usage: "with `N` people in a room, name only its last speakers to them, and count the others; 0: always name all", EnvVars: []string{env("crowd")}},
		flag("history", "", "`TIME` after which all rooms remove messages for ever, such as 30d, but private ones and those whose owners have set another (default: never)"),
		&cli.StringSliceFlag{Name: "shared-address", Usage: "`ADDR` or network behind which many people are, as behind a proxy, so that it has no limits as one address; may be repeated; none: not even this machine", EnvVars: []string{env("shared-address")}},
		flag("log-level", "info", "debug, info, warn or error; logs go to standard error"),
		boolFlag("no-fence-kill", "never kill a frozen shard process that keeps another shard from taking over its rooms"),
	}, storeFlags()...)
}

// routerAccessFlags returns the flags that configure how users and integrations reach a router.
func routerAccessFlags() []cli.Flag {
	return []cli.Flag{
		flag("hooks", "", "`ADDR` at which tools post into rooms and read them by HTTP, or systemd for the port of its socket unit (default: nowhere)"),
		flag("hooks-url", "", "`URL` at which tools reach that, if it is not this router's host and that port, or if another router has it"),
		flag("anonymous-read", "on", "`on|off`: whether anyone who reaches the --hooks port can read public rooms by HTTP without a token"),
		flag("public", "", "`ADDR` of this router for people who reach no shard (firewall, proxy, container): it serves them all rooms"),
		boolFlag("behind-proxy", "a proxy ends TLS before this router: take logins with a key all the same"),
	}
}

// pushFlags returns the flags that configure push notifications, which shards send.
func pushFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "phones", Usage: "`HOST` to which people may have px post mentions of them, for their phones, such as ntfy.sh; a network lets such hosts be there, though it is not public; may be repeated (default: nowhere)", EnvVars: []string{env("phones")}},
		flag("push-token-file", "", "`FILE` with ntfy access tokens; each line has a server and its token: https://ntfy.sh tk_abc"),
		&cli.DurationFlag{Name: "phone-pause", Value: app.PhonePause, Usage: "`TIME` for which a message waits to be seen before a phone hears of it", EnvVars: []string{env("phone-pause")}},
	}
}

func nodeConfig(c *cli.Context, logTo io.Writer) (app.Config, error) {
	logger, err := loggerTo(c, logTo)
	if err != nil {
		return app.Config{}, err
	}
	secure, err := nodeTLS(c)
	if err != nil {
		return app.Config{}, err
	}
	cfg := storeConfig(c)
	cfg.SecretFile, cfg.Secret = c.String("secret-file"), os.Getenv("PX_SECRET")
	cfg.Advertise, cfg.Gossip, cfg.Join, cfg.RoomsFile = c.String("advertise"), c.String("gossip"), c.StringSlice("join"), c.String("rooms")
	if cfg.Public = c.String("public"); cfg.Public != "" {
		if err := checkPublic(cfg.Public); err != nil {
			return app.Config{}, err
		}
	}
	cfg.Hooks, cfg.HooksURL = c.String("hooks"), strings.TrimRight(c.String("hooks-url"), "/")
	if u, err := url.Parse(cfg.HooksURL); cfg.HooksURL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return app.Config{}, usagef("--hooks-url %q: give a URL such as https://chat.example.org:8082", cfg.HooksURL)
	}
	switch value := c.String("anonymous-read"); value {
	case "", "on": // Shards do not have the flag.
	case "off":
		cfg.NoAnonymousRead = true
	default:
		return app.Config{}, usagef("--anonymous-read %q: use on or off", value)
	}
	cfg.TalkRate, err = limitFlagValue(c, "talk-rate")
	if err == nil {
		cfg.Crowd, err = limitFlagValue(c, "crowd")
	}
	if err != nil {
		return app.Config{}, err
	}
	if keeps := c.String("history"); keeps != "" {
		facts, err := state.OwnerFacts("--history", "history", []string{keeps})
		if err != nil {
			return app.Config{}, usagef("%s", err)
		}
		cfg.History = comms.Keeps(facts[0].Value)
	}
	if cfg.Shared, err = sharedAddresses(c.StringSlice("shared-address")); err != nil {
		return app.Config{}, err
	}
	var bad string
	if cfg.Phones, bad = phone.ParseHosts(c.StringSlice("phones")); bad != "" {
		return app.Config{}, usagef("--phones %q: give a host, such as ntfy.sh or ntfy.lan:2586, or a network, such as 10.0.0.0/8", bad)
	}
	if path := c.String("push-token-file"); path != "" {
		if err := readPushTokens(path, &cfg.Phones); err != nil {
			return app.Config{}, err
		}
	}
	if cfg.PhonePause = c.Duration("phone-pause"); cfg.PhonePause < 0 {
		return app.Config{}, usagef("--phone-pause %s: it cannot be below 0", cfg.PhonePause)
	}
	cfg.TLS, cfg.NoFenceKill, cfg.BehindProxy = secure, c.Bool("no-fence-kill"), c.Bool("behind-proxy")
	cfg.Logger = logger
	return cfg, nil
}

// limitFlagValue converts a limit flag to the convention of app.Config: 0 if the flag is unset, and negative for no
// limit.
func limitFlagValue(c *cli.Context, name string) (int, error) {
	switch n := c.Int(name); {
	case n < 0:
		return 0, usagef("--%s %d: it cannot be below 0", name, n)
	case n == 0:
		return -1, nil
	case c.IsSet(name):
		return n, nil
	}
	return 0, nil
}

// checkPublic returns an error if addr is not one that clients can dial.
func checkPublic(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host == "" || port == "" || port == "0" || len(addr) > membership.MaxAddr {
		return usagef("--public %q: give the host and the port at which people reach this router, such as chat.example.org:8080", addr)
	}
	return nil
}

// sharedAddresses parses --shared-address, the networks that are exempt from per-address limits. It adds the loopback
// networks unless one of the values is "none".
func sharedAddresses(values []string) ([]netip.Prefix, error) {
	shared := limits.Loopback()
	if i := slices.Index(values, "none"); i >= 0 {
		shared, values = shared[:0], slices.Delete(slices.Clone(values), i, i+1)
	}
	for _, value := range values {
		network, err := netip.ParsePrefix(value)
		if addr, addrErr := netip.ParseAddr(value); addrErr == nil {
			network, err = netip.PrefixFrom(addr, addr.BitLen()), nil
		}
		if err != nil {
			return nil, usagef("--shared-address %q: give an address or a network, such as 10.0.0.7 or 10.0.0.0/8", value)
		}
		shared = append(shared, network.Masked())
	}
	return shared, nil
}

// loggerTo returns a logger that writes to w at the level of --log-level. It redacts the names of private rooms.
func loggerTo(c *cli.Context, w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.String("log-level"))); err != nil {
		return nil, usagef("--log-level %q: use debug, info, warn or error", c.String("log-level"))
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: level, ReplaceAttr: hidePrivateRooms})), nil
}

// hidePrivateRooms redacts the names of private rooms in a log attribute, including in errors.
func hidePrivateRooms(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
		if text := a.Value.String(); comms.IsPrivate(text) {
			a.Value = slog.StringValue(comms.HidePrivateRooms(text))
		}
	}
	return a
}

func shardCommand() *cli.Command {
	return &cli.Command{
		Name: "shard", Usage: "run a shard: it serves rooms", UsageText: "px shard --name NAME [OPTIONS]\nexample: px shard --name s1",
		Before: relaxTimers,
		Flags: append([]cli.Flag{
			flag("name", "", "`NAME` of the shard; use the same one after a restart"),
			flag("listen", "127.0.0.1:0", "`ADDR` for clients; port 0 means any free one"),
		}, append(pushFlags(), nodeFlags()...)...),
		Action: func(c *cli.Context) error {
			if err := cmp.Or(noArgs(c), requireFlag(c, "name")); err != nil {
				return err
			}
			becomeService(c.Context, func() {})
			cfg, err := nodeConfig(c, os.Stderr)
			if err != nil {
				return err
			}
			cfg.Name, cfg.Listen, cfg.Alone = c.String("name"), c.String("listen"), true
			cfg.Start = restartCommand(commandLine(c, cfg.Place()))
			log, err := app.OpenLog(cfg)
			if err != nil {
				return ignoreCanceled(c.Context, err)
			}
			defer log.Close() //nolint:errcheck // everything acknowledged is in
			s, err := app.NewShard(cfg, log)
			if err != nil {
				return err
			}
			becomeService(c.Context, s.Reload)
			return serve(c.Context, s.Ready(), func() { printShard(s) }, s.Run)
		},
	}
}

// relaxTimers must run before a server opens anything, because app.RelaxTimers may re-execute the process.
func relaxTimers(c *cli.Context) error {
	if c.Context.Err() == nil { // Re-executing would lose a signal that has already arrived.
		app.RelaxTimers()
	}
	return nil
}

func printShard(s *app.Shard) {
	m := s.Self()
	fmt.Printf("ready shard %s client=%s gossip=%s\n", m.Name, m.Client, m.Gossip)
}

func printRouter(r *app.Router) {
	m := r.Self()
	public := ""
	if m.Public {
		public = " public=" + m.Client
	}
	hooks := ""
	if url := r.HooksURL(); url != "" {
		hooks = " hooks=" + url
	}
	fmt.Printf("ready router client=%s http=%s gossip=%s%s%s\n", r.Addr(), cmp.Or(r.HTTPAddr(), "none"), m.Gossip, public, hooks)
}

// serve runs a node until it stops. It calls printReady once the node is ready.
func serve(ctx context.Context, ready <-chan struct{}, printReady func(), run func(context.Context) error) error {
	defer returnMemory(ctx)()
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	select {
	case <-ready:
		printReady()
		notifySystemd()
	case err := <-done:
		return ignoreCanceled(ctx, err)
	}
	return ignoreCanceled(ctx, <-done)
}

// returnMemory runs app.ReturnMemory until the returned function is called.
func returnMemory(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { app.ReturnMemory(ctx) })
	return func() {
		cancel()
		wg.Wait()
	}
}

// ignoreCanceled returns nil if err is the result of cancelling ctx, as a signal does. Otherwise it returns err.
func ignoreCanceled(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return nil
	}
	return err
}

func routerCommand() *cli.Command {
	return &cli.Command{
		Name: "router", Usage: "run a router: it tells clients where a room is", UsageText: "px router [OPTIONS]\nexample: px router --listen 127.0.0.1:8080",
		Before: relaxTimers,
		Flags: append([]cli.Flag{
			flag("name", "", "`NAME` of the router (default: a random one)"),
			flag("listen", "127.0.0.1:8080", "`ADDR` for clients"),
			flag("http", "127.0.0.1:8081", "`ADDR` for /healthz, /readyz, /status and /metrics, without authentication; '' turns it off"),
		}, append(routerAccessFlags(), nodeFlags()...)...),
		Action: func(c *cli.Context) error {
			if err := noArgs(c); err != nil {
				return err
			}
			becomeService(c.Context, func() {})
			cfg, err := nodeConfig(c, os.Stderr)
			if err != nil {
				return err
			}
			cfg.Name, cfg.Listen, cfg.HTTP = routerName(c.String("name")), c.String("listen"), c.String("http")
			log, err := app.OpenLog(cfg)
			if err != nil {
				return ignoreCanceled(c.Context, err)
			}
			defer log.Close() //nolint:errcheck // it wrote nothing but its heartbeat
			r, err := app.NewRouter(cfg, log)
			if err != nil {
				return err
			}
			becomeService(c.Context, r.Reload)
			return serve(c.Context, r.Ready(), func() { printRouter(r) }, r.Run)
		},
	}
}

func routerName(name string) string {
	if name != "" {
		return name
	}
	var b [4]byte
	rand.Read(b[:]) //nolint:errcheck // never fails
	return "router-" + hex.EncodeToString(b[:])
}
