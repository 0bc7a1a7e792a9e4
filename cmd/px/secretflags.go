package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/membership"
)

// secretFlags returns the flags that locate the cluster secret.
func secretFlags() []cli.Flag {
	return cmdline.Group(clusterAccessHeading, dataFlag("the cluster's data directory `DIR`, from which px reads the cluster secret"), secretFileFlag())
}

// clusterAccessHeading groups the flags that locate the cluster's secret and data in the help.
const clusterAccessHeading = "Cluster access"

func secretFileFlag() cli.Flag {
	return cmdline.FileFlag("secret-file", "`FILE` with the cluster secret (default: the secret in the variable PX_SECRET if that is set, otherwise the file \"secret\" in the data directory)")
}

var errNoSecret = errors.New("there is no cluster secret")

// errSecretAtURL keeps a command from sending a ticket with the secret's rights to a server that would reject it.
var errSecretAtURL = errors.New("the cluster secret is not accepted at a URL; log in with --user NAME, " +
	"or run the command on the server with --router HOST:PORT")

// readSecret reads the cluster secret from --secret-file, PX_SECRET or the data directory.
func readSecret(c *cli.Context) (membership.Secret, error) {
	if routers, _ := client.ParseRouters(c.String("router")); slices.ContainsFunc(routers, wsconn.IsURL) {
		return membership.Secret{}, errSecretAtURL
	}
	if !hasExplicitSecret(c) {
		if err := resolveDataDir(c); err != nil {
			return membership.Secret{}, err
		}
	}
	secret, err := membership.ReadSecret(c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET"))
	if errors.Is(err, fs.ErrNotExist) && c.String("secret-file") == "" {
		return membership.Secret{}, fmt.Errorf("%w in %s; set --data or --secret-file%s", errNoSecret, c.String("data"), sudoHint())
	}
	return secret, err
}

// hasExplicitSecret reports whether the cluster secret comes from --secret-file or PX_SECRET instead of the data
// directory.
func hasExplicitSecret(c *cli.Context) bool {
	return c.String("secret-file") != "" || os.Getenv("PX_SECRET") != ""
}

// secretSource returns where readSecret reads the cluster secret from.
func secretSource(c *cli.Context) string {
	switch file := c.String("secret-file"); {
	case file != "":
		return file
	case os.Getenv("PX_SECRET") != "":
		return "PX_SECRET"
	}
	return filepath.Join(c.String("data"), "secret")
}

// secretDataDir returns the data directory that readSecret reads the cluster secret from, or "" if it uses none.
func secretDataDir(c *cli.Context) string {
	if hasExplicitSecret(c) {
		return ""
	}
	return c.String("data")
}
