package main

import (
	"cmp"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
)

func shardCommand() *cli.Command {
	return &cli.Command{
		Name: "shard", Usage: "run a shard, which serves rooms", UsageText: "px shard --name NAME [OPTIONS]\nexample: px shard --name s1",
		Description: "See px help clustering and px help setup.md.",
		Before:      prepareServer,
		Flags: append([]cli.Flag{
			cmdline.StringFlag("name", "", "`NAME` of the shard; use the same name after a restart"),
			cmdline.StringFlag("listen", "127.0.0.1:0", "listen for clients on `ADDR`; port 0 selects a free port"),
		}, append(pushFlags(), nodeFlags()...)...),
		Action: withConfigCheck(func(c *cli.Context) error {
			if err := cmp.Or(cmdline.NoArgs(c), cmdline.RequireFlag(c, "name")); err != nil {
				return err
			}
			service.HandleReload(c.Context, func() {})
			cfg, err := nodeConfig(c, os.Stderr)
			if err != nil {
				return err
			}
			cfg.Name, cfg.Listen, cfg.ShardsOnly = c.String("name"), c.String("listen"), true
			if config, ok := unitConfigOf(c); ok && cfg.TLS.Cert != "" {
				cfg.Public = unitRouter(config).public // The shards may then share the router's certificate.
			}
			cfg.RestartCommand = service.RestartCommand(commandLine(c, cfg.StoreLocation()))
			if cfg, err = joinLocalMachine(c, cfg); err != nil {
				return err
			}
			log, err := app.OpenLog(cfg)
			if err != nil {
				return ignoreCanceled(c.Context, err)
			}
			defer log.Close()
			cfg.BuildReadCache(c.Context, log, app.CacheForShards, service.ExtendStartTimeout)
			s, err := app.NewShard(cfg, log)
			if err != nil {
				return err
			}
			service.HandleReload(c.Context, s.Reload)
			return serve(c.Context, s.Ready(), func() { printShardReady(s) }, s.Run)
		}),
	}
}

func printShardReady(s *app.Shard) {
	m := s.Self()
	fmt.Printf("ready shard %s client=%s gossip=%s\n", m.Name, m.Client, m.Gossip)
}
