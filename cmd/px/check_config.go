package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/membership"
)

// checkConfigFlag returns the --check-config flag of the servers. It has no environment variable, which would stop
// them from starting.
func checkConfigFlag() cli.Flag {
	return &cli.BoolFlag{Name: "check-config", Usage: "validate the options, the option lines of --env-file, and any files that they refer to, then exit without starting or changing anything", DisableDefaultText: true}
}

// withConfigCheck returns the action of a command that runs nodes: it calls run unless --check-config is set.
func withConfigCheck(run cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		if err := checkNotNested(c.String("data")); err != nil && !c.Bool("new-cluster") {
			return permanentError{err}
		}
		warnOfNested(c.String("data"))
		if !c.Bool("check-config") {
			return run(c)
		}
		if err := cmdline.NoArgs(c); err != nil {
			return err
		}
		if c.Command.Name == "shard" {
			if err := cmdline.RequireFlag(c, "name"); err != nil {
				return err
			}
		}
		if c.Command.Name == "up" {
			if _, err := machineOptions(c); err != nil {
				return err
			}
		}
		cfg, err := nodeConfig(c, io.Discard)
		if err != nil {
			return err
		}
		if err := cfg.CheckFiles(); err != nil {
			return err
		}
		if c.String("web") != "" {
			opts, err := webOptions(c, "web-url", cfg.Logger)
			if err == nil {
				err = checkProvider(c, opts)
			}
			if err != nil {
				return err
			}
		}
		_, err = membership.ReadSecret(cfg.Data, cfg.SecretFile, cfg.Secret)
		if err != nil && (hasExplicitSecret(c) || !errors.Is(err, fs.ErrNotExist)) { // The first start generates DIR/secret.
			return err
		}
		return printConfigValid(c)
	}
}

func printConfigValid(c *cli.Context) error {
	_, err := fmt.Fprintln(c.App.Writer, "the configuration is valid")
	return err
}
