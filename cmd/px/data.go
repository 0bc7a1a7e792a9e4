package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
)

// dataFlag is --data of the commands that use a cluster's data.
func dataFlag(usage string) cli.Flag { return flag("data", app.DefaultData(), usage) }

// findData sets --data where neither the user nor a home directory names a place. Below the
// current directory each directory would make a cluster of its own, so data are only used there
// if they exist.
func findData(c *cli.Context) error {
	if c.String("data") != "" {
		return nil
	}
	here, err := filepath.Abs(app.DataWithoutHome())
	if err == nil {
		_, err = os.Stat(here)
	}
	if err != nil {
		return usagef("px %s needs --data DIR, or PX_DATA: there is no home directory for the data (HOME is not set)", c.Command.Name)
	}
	fmt.Fprintf(os.Stderr, "px: there is no home directory (HOME is not set): using the data in the current one; name them from now on, --data %s\n", here)
	return errors.Join(c.Set("data", here), os.Setenv(env("data"), here)) // the variable is for px itself, should it start again
}

// findDataFirst is findData before the command begins, for those that need data whatever their
// arguments are. The others call findData, or readSecret, when they do.
func findDataFirst(c *cli.Context) error {
	switch c.Command.Name {
	case "room", "people", "delete", "top", "where":
		return nil
	case "drain", "secret":
		if hasOtherSecret(c) {
			return nil
		}
	}
	return findData(c)
}

// hasOtherSecret reports whether the cluster's secret is given without its data.
func hasOtherSecret(c *cli.Context) bool {
	return c.String("secret-file") != "" || os.Getenv("PX_SECRET") != ""
}
