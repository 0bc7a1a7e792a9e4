package main

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// nodeFlags returns the flags of every command that runs a cluster node.
func nodeFlags() []cli.Flag {
	return slices.Concat([]cli.Flag{
		dataFlag("keep the cluster's data in `DIR`. Nodes that use the same directory find each other without --join"),
		cmdline.FileFlag("rooms", "JSON `FILE` with the initial rooms of a new cluster (default: 24 built-in rooms)"),
		cmdline.StringFlag("retention", "", "permanently delete messages older than `TIME`, such as 30d. This flag does not apply to private rooms, direct messages, or rooms that have their own retention period (default: off)"),
		webURLFlag(),
		logLevelFlag("info"),
		logFormatFlag(),
		checkConfigFlag(),
	}, cmdline.Group("Cluster",
		cmdline.FileFlag("secret-file", "`FILE` with the cluster secret (default: PX_SECRET, else the file \"secret\" in the data directory, which px generates when it first starts)"),
		cmdline.StringFlag("advertise", "", "`ADDR` at which other nodes and clients reach this node, if it differs from the listen address"),
		cmdline.StringFlag("gossip", "", "listen on `ADDR` for gossip, the protocol with which nodes find and monitor each other (default: 127.0.0.1:7946 or the next free port)"),
		&cli.StringSliceFlag{Name: "join", Usage: "join the cluster through the node with gossip address `ADDR`; may be repeated. For px up, the value may instead be a join token, which px machine token prints", EnvVars: []string{cmdline.EnvName("join")}},
		cmdline.BoolFlag("no-fence-kill", "do not kill a frozen shard process that holds the lock on a SQLite file. With this flag, the rooms in that file stay unavailable until you kill the process yourself"),
	), cmdline.Group("Limits",
		limitFlag("rate-limit", app.DefaultRateLimit, fmt.Sprintf("limit each user to `N` messages per second in each room, after an initial burst of %d times N messages. The value \"off\" or 0 removes the limit", app.BurstSeconds)),
		limitFlag("presence-limit", app.DefaultPresenceLimit, "shorten the user list of a room that has `N` or more users. The short list shows the users who posted recently, and the number of other users. The value \"off\" or 0 always shows the full list"),
		cmdline.StringFlag("file-space", "", "limit the total size of all uploaded files to `SIZE`, such as 20GB. The value \"off\" rejects all uploads (default: 1GB, or off if the cluster was created by a px release that had no file sharing)"),
		limitExemptFlag(),
	), storeFlags())
}

// limitFlag returns a flag whose value is a number or off. Read it with limitFlagValue.
func limitFlag(name string, preset int, usage string) cli.Flag {
	return cmdline.StringFlag(name, "", fmt.Sprintf("%s (default: %d)", usage, preset))
}

func limitExemptFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: "limit-exempt", EnvVars: []string{cmdline.EnvName("limit-exempt")},
		Usage: "do not apply the per-IP-address limits to `ADDR`, an IP address or network that many users share; may be repeated. Localhost is exempt by default; the value \"off\" applies the limits to localhost too",
	}
}

// httpFlag returns the flag for the monitoring port of a router or a machine.
func httpFlag() cli.Flag {
	return cmdline.StringFlag("http", "127.0.0.1:8081", "serve /healthz, /readyz, /status and /metrics on `ADDR`, without authentication; the value \"off\" disables this listener")
}

// routerAccessFlags returns the flags that configure how users and integrations reach a router.
func routerAccessFlags() []cli.Flag {
	return cmdline.Group("Client access and webhooks",
		cmdline.StringFlag("public", "", "public `ADDR` of this router. With this flag, the router relays all traffic between clients and shards, so clients need to reach only this address"),
		cmdline.BoolFlag("behind-proxy", "allow account logins through a proxy that terminates TLS in front of this router. This weakens security: an attacker's server can log in as any user who connects to it. See px help security."),
		cmdline.StringFlag("webhook-listen", "", "serve webhooks and the HTTP API on `ADDR`. The value \"systemd\" uses the socket that systemd passes to px through socket activation (default: off)"),
		cmdline.StringFlag("webhook-url", "", "public base `URL` that px puts at the start of each new webhook URL. "+
			"Set this flag if a proxy or another router serves the webhooks "+
			"(default: this router's host and webhook port if it has one, otherwise --web-url)"),
		cmdline.StringFlag("anonymous-read", "off", "whether the HTTP API on the webhook port lets anyone read public rooms without a token (`on|off`)"),
	)
}

// pushFlags returns the flags that configure push notifications, which shards send.
func pushFlags() []cli.Flag {
	return cmdline.Group("Push notifications",
		cmdline.BoolFlag("web-push", "let shards send notifications to browsers, through the push services of Apple, Google, Microsoft and Mozilla. Requires --web-url with https. See px help notifications."),
		&cli.StringSliceFlag{Name: "web-push-host", Usage: "with --web-push, also allow the push service `HOST`; may be repeated, and accepts networks like --push-host (default: off)", EnvVars: []string{cmdline.EnvName("web-push-host")}},
		&cli.StringSliceFlag{Name: "push-host", Usage: "let shards send push notifications to the push server `HOST`, such as ntfy.sh; may be repeated. If HOST resolves to a private IP address, also allow its network, as in --push-host 10.0.0.0/8 (default: off)", EnvVars: []string{cmdline.EnvName("push-host")}},
		cmdline.FileFlag("push-token-file", "`FILE` with ntfy access tokens; each line has the URL of an ntfy server and the token for that server, such as https://ntfy.sh tk_abc"),
		&cli.DurationFlag{Name: "push-delay", Value: app.DefaultPushDelay, Usage: "send a push notification if a message is still unread after `TIME`", EnvVars: []string{cmdline.EnvName("push-delay")}},
	)
}

func nodeConfig(c *cli.Context, logTo io.Writer) (app.Config, error) {
	logger, err := loggerTo(c, service.NewQueuedLog(logTo))
	if err != nil {
		return app.Config{}, err
	}
	secure, err := nodeTLS(c)
	if err != nil {
		return app.Config{}, err
	}
	cfg := storeConfig(c)
	cfg.Advertise, cfg.Gossip, cfg.Join, cfg.RoomsFile = c.String("advertise"), c.String("gossip"), c.StringSlice("join"), c.String("rooms")
	// A machine without a store listens at the address too, and a router beside it may share its px.conf.
	cfg.HTTP, cfg.HTTPIsOptional = c.String("http"), !c.IsSet("http") || roleOf(c).state.Self().NoStore
	if cfg.Public = c.String("public"); cfg.Public != "" {
		if err := checkPublicAddr(cfg.Public); err != nil {
			return app.Config{}, err
		}
	}
	cfg.WebhookListen, cfg.WebhookURL = c.String("webhook-listen"), strings.TrimRight(c.String("webhook-url"), "/")
	if u, err := url.Parse(cfg.WebhookURL); cfg.WebhookURL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return app.Config{}, cmdline.Usagef("--webhook-url %q: use a URL such as https://chat.example.org:8082", cfg.WebhookURL)
	}
	if web, err := parseWebURL(c, "web-url"); err != nil {
		return app.Config{}, err
	} else if web != nil {
		cfg.WebURL = web.String()
	}
	switch value := c.String("anonymous-read"); value {
	case "", "off": // The value is empty for px shard, which does not have this flag.
	case "on":
		cfg.AnonymousRead = true
	default:
		return app.Config{}, cmdline.Usagef("--anonymous-read %q: use on or off", value)
	}
	cfg.RateLimit, err = limitFlagValue(c, "rate-limit")
	if err == nil {
		cfg.PresenceLimit, err = limitFlagValue(c, "presence-limit")
	}
	if err != nil {
		return app.Config{}, err
	}
	if err := checkS3Flags(c); err != nil {
		return cfg, err
	}
	if cfg.FileSpace, err = fileSpaceValue(c); err != nil {
		return app.Config{}, err
	}
	if keeps := c.String("retention"); keeps != "" {
		facts, err := command.ModerationFacts("--retention", "history", []string{keeps})
		if err != nil {
			return app.Config{}, cmdline.Usagef("%s", err)
		}
		cfg.Retention = comms.Keeps(facts[0].Value)
	}
	if cfg.LimitExempt, err = parseLimitExempt(c.StringSlice("limit-exempt")); err != nil {
		return app.Config{}, err
	}
	pushHosts := slices.DeleteFunc(slices.Clone(c.StringSlice("push-host")), func(host string) bool { return host == "off" })
	var bad string
	if cfg.PushHosts, bad = push.ParseHosts(pushHosts); bad != "" {
		return app.Config{}, cmdline.Usagef("--push-host %q: use a host, such as ntfy.sh or ntfy.lan:2586, or a network, such as 10.0.0.0/8", bad)
	}
	if path := c.String("push-token-file"); path != "" {
		if err := readPushTokens(path, &cfg.PushHosts); err != nil {
			return app.Config{}, err
		}
	}
	if err := applyWebPushFlags(c, &cfg); err != nil {
		return app.Config{}, err
	}
	if cfg.PushDelay = c.Duration("push-delay"); cfg.PushDelay < 0 {
		return app.Config{}, cmdline.Usagef("--push-delay %s: the delay cannot be negative", cfg.PushDelay)
	}
	cfg.TLS, cfg.NoFenceKill, cfg.BehindProxy = secure, c.Bool("no-fence-kill"), c.Bool("behind-proxy")
	cfg.Logger, cfg.GivenFlags = logger, givenFlags(c, app.SharedFlags())
	return cfg, nil
}

// givenFlags returns those of names that are set to a value. An empty value selects a flag's default.
func givenFlags(c *cli.Context, names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		if _, isList := cmdline.FindFlag(c.Command, name).(*cli.StringSliceFlag); isList {
			return strings.Join(c.StringSlice(name), "") == ""
		}
		return !c.IsSet(name) || c.String(name) == ""
	})
}

// limitFlagValue converts a limit flag to the convention of app.Config: 0 if the flag is unset, and negative for no
// limit.
func limitFlagValue(c *cli.Context, name string) (int, error) {
	value := c.String(name)
	switch n, err := strconv.ParseInt(value, 0, 0); {
	case value == "":
		return 0, nil
	case value == "off" || err == nil && n == 0:
		return -1, nil
	case err != nil || n < 0:
		return 0, cmdline.Usagef("--%s %q: use a positive whole number, or off", name, value)
	default:
		return int(n), nil
	}
}

// fileSpaceValue converts --file-space to the convention of app.Config.FileSpace.
func fileSpaceValue(c *cli.Context) (int64, error) {
	switch value := c.String("file-space"); value {
	case "":
		return 0, nil
	case "off", "0":
		return -1, nil
	default:
		size, err := jetstreamlog.ParseSize(value)
		if err != nil {
			return 0, cmdline.Usagef("--file-space %q: %s, or off", value, err)
		}
		return size, nil
	}
}

// checkPublicAddr returns an error if addr is not one that clients can dial.
func checkPublicAddr(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host == "" || port == "" || port == "0" || len(addr) > membership.MaxAddr {
		return cmdline.Usagef("--public %q: use the host and port at which clients reach this router, such as chat.example.org:8080", addr)
	}
	return nil
}

// parseLimitExempt parses --limit-exempt, the networks that are exempt from per-address limits. It adds the loopback
// networks unless one of the values is "off" or, in the old spelling, "none".
func parseLimitExempt(values []string) ([]netip.Prefix, error) {
	shared := limits.Loopback()
	if i := slices.IndexFunc(values, func(v string) bool { return v == "off" || v == "none" }); i >= 0 {
		shared, values = shared[:0], slices.Delete(slices.Clone(values), i, i+1)
	}
	named, err := parseNetworkFlag("limit-exempt", values)
	return append(shared, named...), err
}

// parseNetworkFlag parses the values of a flag, each of which is an IP address or a network.
func parseNetworkFlag(flag string, values []string) (networks []netip.Prefix, err error) {
	for _, value := range values {
		network, err := netip.ParsePrefix(value)
		if addr, addrErr := netip.ParseAddr(value); addrErr == nil {
			network, err = netip.PrefixFrom(addr, addr.BitLen()), nil
		}
		if err != nil {
			return nil, cmdline.Usagef("--%s %q: use an IP address or a network, such as 10.0.0.7 or 10.0.0.0/8", flag, value)
		}
		networks = append(networks, network.Masked())
	}
	return networks, nil
}
