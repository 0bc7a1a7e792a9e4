package main

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
)

// nodeFlags returns the flags of every command that runs a cluster node.
func nodeFlags() []cli.Flag {
	return append([]cli.Flag{
		dataFlag("`DIR` for data; processes that share it find each other"),
		cmdline.StringFlag("secret-file", "", "`FILE` with the cluster's secret (default: PX_SECRET, else DIR/secret, which the first start makes)"),
		cmdline.StringFlag("advertise", "", "`ADDR` at which others reach this process, if it is not the one it listens on"),
		cmdline.StringFlag("gossip", "", "`ADDR` for gossip (default: 127.0.0.1:7946 or the next free port)"),
		&cli.StringSliceFlag{Name: "join", Usage: "gossip `ADDR` of a member of the cluster to join; may be repeated", EnvVars: []string{cmdline.EnvName("join")}},
		cmdline.StringFlag("rooms", "", "JSON `FILE` with the rooms that a new cluster has (default: 24 rooms that come with px)"),
		&cli.IntFlag{Name: "talk-rate", Value: app.DefaultRateLimit, Usage: fmt.Sprintf("`N` messages a second that one person may say in a room, after %d times as many at once; 0: no limit", app.BurstSeconds), EnvVars: []string{cmdline.EnvName("talk-rate")}},
		&cli.IntFlag{Name: "crowd", Value: app.DefaultPresenceLimit, Usage: "with `N` people in a room, name only its last speakers to them, and count the others; 0: always name all", EnvVars: []string{cmdline.EnvName("crowd")}},
		cmdline.StringFlag("history", "", "`TIME` after which all rooms remove messages for ever, such as 30d, but private ones and those whose owners have set another (default: never)"),
		&cli.StringSliceFlag{Name: "shared-address", Usage: "`ADDR` or network behind which many people are, as behind a proxy, so that it has no limits as one address; may be repeated; none: not even this machine", EnvVars: []string{cmdline.EnvName("shared-address")}},
		cmdline.StringFlag("log-level", "info", "debug, info, warn or error; logs go to standard error"),
		cmdline.BoolFlag("no-fence-kill", "never kill a frozen shard process that keeps another shard from taking over its rooms"),
	}, storeFlags()...)
}

// routerAccessFlags returns the flags that configure how users and integrations reach a router.
func routerAccessFlags() []cli.Flag {
	return []cli.Flag{
		cmdline.StringFlag("hooks", "", "`ADDR` at which tools post into rooms and read them by HTTP, or systemd for the port of its socket unit (default: nowhere)"),
		cmdline.StringFlag("hooks-url", "", "`URL` at which tools reach that, if it is not this router's host and that port, or if another router has it"),
		cmdline.StringFlag("anonymous-read", "on", "`on|off`: whether anyone who reaches the --hooks port can read public rooms by HTTP without a token"),
		cmdline.StringFlag("public", "", "`ADDR` of this router for people who reach no shard (firewall, proxy, container): it serves them all rooms"),
		cmdline.BoolFlag("behind-proxy", "a proxy ends TLS before this router: take logins with a key all the same"),
	}
}

// pushFlags returns the flags that configure push notifications, which shards send.
func pushFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "phones", Usage: "`HOST` to which people may have px post mentions of them, for their phones, such as ntfy.sh; a network lets such hosts be there, though it is not public; may be repeated (default: nowhere)", EnvVars: []string{cmdline.EnvName("phones")}},
		cmdline.StringFlag("push-token-file", "", "`FILE` with ntfy access tokens; each line has a server and its token: https://ntfy.sh tk_abc"),
		&cli.DurationFlag{Name: "phone-pause", Value: app.DefaultPushDelay, Usage: "`TIME` for which a message waits to be seen before a phone hears of it", EnvVars: []string{cmdline.EnvName("phone-pause")}},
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
		if err := checkPublicAddr(cfg.Public); err != nil {
			return app.Config{}, err
		}
	}
	cfg.WebhookListen, cfg.WebhookURL = c.String("hooks"), strings.TrimRight(c.String("hooks-url"), "/")
	if u, err := url.Parse(cfg.WebhookURL); cfg.WebhookURL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return app.Config{}, cmdline.Usagef("--hooks-url %q: give a URL such as https://chat.example.org:8082", cfg.WebhookURL)
	}
	switch value := c.String("anonymous-read"); value {
	case "", "on": // The value is empty for px shard, which does not have this flag.
	case "off":
		cfg.NoAnonymousRead = true
	default:
		return app.Config{}, cmdline.Usagef("--anonymous-read %q: use on or off", value)
	}
	cfg.RateLimit, err = limitFlagValue(c, "talk-rate")
	if err == nil {
		cfg.PresenceLimit, err = limitFlagValue(c, "crowd")
	}
	if err != nil {
		return app.Config{}, err
	}
	if keeps := c.String("history"); keeps != "" {
		facts, err := command.ModerationFacts("--history", "history", []string{keeps})
		if err != nil {
			return app.Config{}, cmdline.Usagef("%s", err)
		}
		cfg.Retention = comms.Keeps(facts[0].Value)
	}
	if cfg.LimitExempt, err = parseLimitExempt(c.StringSlice("shared-address")); err != nil {
		return app.Config{}, err
	}
	var bad string
	if cfg.PushHosts, bad = push.ParseHosts(c.StringSlice("phones")); bad != "" {
		return app.Config{}, cmdline.Usagef("--phones %q: give a host, such as ntfy.sh or ntfy.lan:2586, or a network, such as 10.0.0.0/8", bad)
	}
	if path := c.String("push-token-file"); path != "" {
		if err := readPushTokens(path, &cfg.PushHosts); err != nil {
			return app.Config{}, err
		}
	}
	if cfg.PushDelay = c.Duration("phone-pause"); cfg.PushDelay < 0 {
		return app.Config{}, cmdline.Usagef("--phone-pause %s: it cannot be below 0", cfg.PushDelay)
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
		return 0, cmdline.Usagef("--%s %d: it cannot be below 0", name, n)
	case n == 0:
		return -1, nil
	case c.IsSet(name):
		return n, nil
	}
	return 0, nil
}

// checkPublicAddr returns an error if addr is not one that clients can dial.
func checkPublicAddr(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host == "" || port == "" || port == "0" || len(addr) > membership.MaxAddr {
		return cmdline.Usagef("--public %q: give the host and the port at which people reach this router, such as chat.example.org:8080", addr)
	}
	return nil
}

// parseLimitExempt parses --shared-address, the networks that are exempt from per-address limits. It adds the loopback
// networks unless one of the values is "none".
func parseLimitExempt(values []string) ([]netip.Prefix, error) {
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
			return nil, cmdline.Usagef("--shared-address %q: give an address or a network, such as 10.0.0.7 or 10.0.0.0/8", value)
		}
		shared = append(shared, network.Masked())
	}
	return shared, nil
}

// loggerTo returns a logger that writes to w at the level of --log-level. It redacts the names of private rooms.
func loggerTo(c *cli.Context, w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.String("log-level"))); err != nil {
		return nil, cmdline.Usagef("--log-level %q: use debug, info, warn or error", c.String("log-level"))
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
