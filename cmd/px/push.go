package main

import (
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/shard/push"
)

func pushCommand() *cli.Command {
	return &cli.Command{
		Name: "push", Usage: "manage Web Push notifications", UsageText: "px push COMMAND [OPTIONS]\nexample: px push reset",
		Description: "Enable Web Push with --web-push on every shard. See px help notifications.",
		Subcommands: []*cli.Command{{
			Name: "reset", Usage: "replace the cluster's Web Push key, and drop all subscriptions",
			UsageText: "px push reset [OPTIONS]\nexample: px push reset",
			Description: "Use this command after a backup has leaked, because a backup allows forged notifications. " +
				"Each browser subscribes again when its user next opens the web client. " + requiresSecret,
			Flags: slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags()), Action: withoutArgs(resetPushKey),
		}},
	}
}

func resetPushKey(c *cli.Context) error {
	const effect = "no browser gets notifications until its user opens the web client again"
	if err := cmdline.Confirm(c, "Replace the Web Push key?", effect); err != nil {
		return err
	}
	return sendAccountChange(c, comms.ChangeName{User: operatorName(c), Do: comms.ResetPushKey})
}

// applyWebPushFlags applies --web-push and --web-push-host to cfg.
func applyWebPushFlags(c *cli.Context, cfg *app.Config) error {
	hosts := slices.DeleteFunc(slices.Clone(c.StringSlice("web-push-host")), func(host string) bool { return host == "off" })
	var bad string
	if cfg.WebPushHosts, bad = push.ParseHosts(hosts); bad != "" {
		return cmdline.Usagef("--web-push-host %q: use a host, such as push.example.org, or a network, such as 10.0.0.0/8", bad)
	}
	if !c.Bool("web-push") {
		return nil
	}
	web, err := parseWebURL(c, "web-url")
	if err != nil {
		return err
	}
	if web == nil || web.Scheme != "https" && !cmdline.IsLocalhost(web) {
		return cmdline.Usagef("--web-push requires --web-url with https, such as https://chat.example.org, because browsers allow notifications only there")
	}
	cfg.WebPushURL = web.String()
	return nil
}
