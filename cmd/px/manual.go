package main

import (
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// manualCommand returns px manual, which writes the man pages and completion scripts for distribution packages. It is
// hidden because only packagers need it.
func manualCommand() *cli.Command {
	return &cli.Command{
		Name: "manual", Hidden: true, Usage: "write man pages and completion scripts to a directory", UsageText: "px manual DIR\nexample: px manual build",
		Action: func(c *cli.Context) error {
			if err := cmdline.OneArg(c); err != nil {
				return err
			}
			app := newApp()
			files := cmdline.ManualPages(app)
			if err := addCompletions(files, app); err != nil {
				return err
			}
			for name, text := range files {
				if err := os.WriteFile(filepath.Join(c.Args().First(), name), []byte(text), 0o644); err != nil {
					return err
				}
			}
			return nil
		},
	}
}
