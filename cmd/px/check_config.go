package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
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
		warnOfNested(c.App.ErrWriter, c.String("data"))
		warnOfUnusedFlags(c)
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
		if err := checkDirsWritable(c); err != nil {
			return err
		}
		if err := probeBucket(c); err != nil { // An outage of S3 must not keep a server from starting.
			fmt.Fprintln(c.App.ErrWriter, "px: warning:", err)
		}
		return printConfigValid(c)
	}
}

// checkDirsWritable returns an error if a node could not write to its data directory or its backup directory.
func checkDirsWritable(c *cli.Context) error {
	var dirs []string
	if data := c.String("data"); c.String("store") == "" {
		dirs = append(dirs, data)
		for _, name := range []string{"inventory", "partitions", "roll", "store"} { // A chown without -R misses these.
			if dir := filepath.Join(data, name); exists(dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	if backup := optionalPath(c, "backup"); backup != "" {
		dirs = append(dirs, backup)
	}
	for _, dir := range dirs {
		existing := dir
		for !exists(existing) && existing != filepath.Dir(existing) {
			existing = filepath.Dir(existing)
		}
		switch err := service.CheckWritable(existing); {
		case err == nil:
		case existing == dir:
			return &fs.PathError{Op: "cannot write to directory", Path: dir, Err: err}
		case !service.IsSwitched(): // A missing directory is no error, because systemd or a mount may yet provide it.
			fmt.Fprintf(c.App.ErrWriter, "px: warning: UID %d cannot create the directory %s: %v\n", os.Geteuid(), dir, err)
		}
	}
	return nil
}

func printConfigValid(c *cli.Context) error {
	_, err := fmt.Fprintln(c.App.Writer, "the configuration is valid")
	return err
}
