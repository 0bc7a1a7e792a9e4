package main

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
)

func routerCommand() *cli.Command {
	return &cli.Command{
		Name: "router", Usage: "run a router, which directs clients to the shards", UsageText: "px router [OPTIONS]\nexample: px router --listen 127.0.0.1:8080",
		Description: "See px help networking and px help setup.md.",
		Before:      prepareServer,
		Flags: append([]cli.Flag{
			cmdline.StringFlag("name", "", "`NAME` of the router (default: a random name)"),
			cmdline.StringFlag("listen", "127.0.0.1:8080", "listen for clients on `ADDR`"),
			httpFlag(),
		}, append(routerAccessFlags(), nodeFlags()...)...),
		Action: withConfigCheck(func(c *cli.Context) error {
			if err := cmdline.NoArgs(c); err != nil {
				return err
			}
			service.HandleReload(c.Context, func() {})
			cfg, err := nodeConfig(c, os.Stderr)
			if err != nil {
				return err
			}
			cfg.Name, cfg.Listen = routerNameOrRandom(c.String("name")), c.String("listen")
			if cfg, err = joinLocalMachine(c, cfg); err != nil {
				return err
			}
			log, err := app.OpenLog(cfg)
			if err != nil {
				return ignoreCanceled(c.Context, err)
			}
			defer log.Close()
			r, err := app.NewRouter(cfg, log)
			if err != nil {
				return err
			}
			service.HandleReload(c.Context, r.Reload)
			return serve(c.Context, r.Ready(), func() { printRouterReady(r) }, r.Run)
		}),
	}
}

func routerNameOrRandom(name string) string {
	if name != "" {
		return name
	}
	var b [4]byte
	rand.Read(b[:])
	return "router-" + hex.EncodeToString(b[:])
}

func printRouterReady(r *app.Router) {
	m := r.Self()
	public := ""
	if m.Public {
		public = " public=" + m.Client
	}
	hooks := ""
	if url := r.WebhookURL(); url != "" {
		hooks = " hooks=" + url
	}
	fmt.Printf("ready router client=%s http=%s gossip=%s%s%s\n", r.Addr(), cmp.Or(r.HTTPAddr(), "none"), m.Gossip, public, hooks)
}
