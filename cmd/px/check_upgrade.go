package main

import (
	"errors"

	"github.com/urfave/cli/v2"

	"positivity-exchange/shard/roomlog"
)

// checkUpgradeCommand returns the command that the package runs before it restarts the servers.
func checkUpgradeCommand() *cli.Command {
	return &cli.Command{
		Name: "check-upgrade", Hidden: true, Usage: "fail if a running node is too old for this version of px",
		UsageText: "px check-upgrade [OPTIONS]\nexample: px check-upgrade --env-file /etc/px.conf",
		Flags:     transferFlags(), Action: withoutArgs(checkUpgrade),
	}
}

// checkUpgrade ignores storage that it cannot read. A restart may be what repairs it, and each node repeats the check.
func checkUpgrade(c *cli.Context) error {
	log, err := openStorage(c)
	if err == nil {
		defer log.Close()
		err = roomlog.CheckReleases(c.Context, log)
	}
	if _, isTooOld := errors.AsType[roomlog.TooOldError](err); isTooOld {
		return err
	}
	return nil
}
