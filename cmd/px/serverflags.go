package main

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/membership"
)

// nodeFlags returns the flags of every command that runs a cluster node.
func nodeFlags() []cli.Flag {
	return slices.Concat([]cli.Flag{
		dataFlag("keep the cluster's data in `DIR`. Nodes that use the same directory find each other without --join"),
		cmdline.FileFlag("rooms", "JSON `FILE` with the initial rooms of a new cluster (default: 24 built-in rooms)"),
		cmdline.StringFlag("retention", "", "permanently delete messages older than `TIME`, such as 30d, "+
			"in public rooms without their own retention period. "+
			"This flag applies only to the shards that have it; px config set applies to all (default: off)"),
		cmdline.StringFlag("private-retention", "", "like --retention, for messages older than `TIME` "+
			"in private rooms, groups and direct messages (default: off)"),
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
		limitFlag("rate-limit", settings.DefaultRateLimit, fmt.Sprintf(
			"limit each user to `N` messages per second in each room, after an initial burst of %d times N messages. "+
				"The value \"off\" or 0 removes the limit", app.BurstSeconds)),
		limitFlag("presence-limit", settings.DefaultPresenceLimit, "shorten the user list of a room that has `N` or more users. "+
			"The short list shows the users who posted recently, and the number of other users. "+
			"The value \"off\" or 0 always shows the full list"),
		cmdline.StringFlag("file-space", "", "limit the total size of all uploaded files to `SIZE`, such as 20GB. The value \"off\" rejects all uploads (default: 1GB, or off if the cluster was created by a px release that had no file sharing)"),
		limitExemptFlag(),
	), storeFlags())
}

// limitFlag returns a flag whose value is a number or off.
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
		&cli.DurationFlag{
			Name: "push-delay", Value: settings.DefaultPushDelay, EnvVars: []string{cmdline.EnvName("push-delay")},
			Usage: "send a push notification if a message is still unread after `TIME`",
		},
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
	if err := checkS3Flags(c); err != nil {
		return cfg, err
	}
	if cfg.Flags, err = settingFlags(c); err != nil {
		return app.Config{}, err
	}
	if cfg.Flags.IsOn(settings.WebPush) && !settings.AllowsWebPush(cfg.WebURL) {
		return app.Config{}, cmdline.Usagef("--web-push requires --web-url with https, such as https://chat.example.org, " +
			"because browsers allow notifications only there")
	}
	if path := c.String("push-token-file"); path != "" {
		if cfg.PushTokens, err = readPushTokens(path); err != nil {
			return app.Config{}, err
		}
	}
	cfg.TLS, cfg.NoFenceKill, cfg.BehindProxy = secure, c.Bool("no-fence-kill"), c.Bool("behind-proxy")
	cfg.Logger = logger
	return cfg, nil
}

// settingFlags returns the cluster settings that a command's flags set.
func settingFlags(c *cli.Context) (settings.Values, error) {
	values := settings.Values{}
	for _, s := range settings.All() {
		text := c.String(s.Name)
		if _, isList := cmdline.FindFlag(c.Command, s.Name).(*cli.StringSliceFlag); isList {
			text = strings.Trim(strings.Join(c.StringSlice(s.Name), ","), ",")
		}
		if s.Parse == nil || !c.IsSet(s.Name) || text == "" { // An empty value is like a missing flag.
			continue
		}
		var err error
		if values[s.Name], err = s.Parse(text); err != nil {
			return nil, cmdline.Usagef("--%s %q: %v", s.Name, text, err)
		}
	}
	return values, nil
}

// checkPublicAddr returns an error if addr is not one that clients can dial.
func checkPublicAddr(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host == "" || port == "" || port == "0" || len(addr) > membership.MaxAddr {
		return cmdline.Usagef("--public %q: use the host and port at which clients reach this router, such as chat.example.org:8080", addr)
	}
	return nil
}

// limitExemptValue returns the networks that a gateway exempts from per-address limits.
func limitExemptValue(c *cli.Context) ([]netip.Prefix, error) {
	flags, err := settingFlags(c)
	return exemptNetworks(flags), err
}

// exemptNetworks returns the networks of --limit-exempt, or its default.
func exemptNetworks(flags settings.Values) []netip.Prefix {
	return settings.Cluster{}.ValuesOf(settings.Node{Flags: flags}).Networks(settings.LimitExempt)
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
