package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/shard/roomlog"
)

// enableAccounts runs px user enable-accounts. It upgrades storage to the version that supports accounts and room settings
// (facts).
func enableAccounts(c *cli.Context) error {
	log, err := openStorage(c)
	if err != nil {
		return err
	}
	defer log.Close()
	version, err := log.Version(c.Context)
	if err != nil {
		return err
	}
	done := "accounts are already enabled"
	if version < roomlog.VersionFacts {
		if err := roomlog.CheckNodeVersions(c.Context, log, roomlog.VersionFacts); err != nil {
			return err
		}
		if err := printReservedAuthors(c, log); err != nil {
			return err
		}
		if err := cmdline.Confirm(c, "Have you made a backup? Continue?", "this enables accounts; afterwards, px versions without accounts cannot open the cluster's data"); err != nil {
			return err
		}
		if err := log.SetVersion(c.Context, roomlog.VersionFacts); err != nil {
			return err
		}
		done = "enabled accounts, room owners and bans. The default rate limits now apply: see --rate-limit and --limit-exempt in px shard --help"
	}
	// Check the nodes again: one that runs the first px release, which does not support accounts, may have started just
	// before the upgrade. None can start afterwards. The upgrade is not rolled back in that case, because other nodes
	// may already have stored an account.
	if err := roomlog.CheckNodeVersions(c.Context, log, roomlog.VersionFacts); err != nil {
		return err
	}
	fmt.Println(outputText(c, done))
	return nil
}

// printReservedAuthors lists the user names that have posted messages and that become reserved when accounts are
// enabled. Bots with such a name must be renamed.
func printReservedAuthors(c *cli.Context, log roomlog.Log) error {
	defer startWaitNotice(c, "searching messages for usernames that will become reserved").Stop()
	where, err := admin.ReservedAuthors(c.Context, log)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(where)) {
		rooms := where[name]
		more := ""
		if len(rooms) > 3 {
			more = fmt.Sprintf(" and %s more", count(len(rooms)-3, "room"))
		}
		fmt.Printf(outputText(c, "%s has posted in %s%s: that name is reserved once accounts are enabled, so rename the bot that uses it\n"), name, strings.Join(rooms[:min(3, len(rooms))], ", "), more)
	}
	return nil
}
