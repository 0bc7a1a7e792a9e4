package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/admin"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/shard/roomlog"
)

// enableAccounts runs px people on. It upgrades storage to the version that supports accounts and room settings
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
	done := "names can be claimed here already"
	if version < roomlog.VersionFacts {
		if err := roomlog.CheckNodeVersions(c.Context, log, roomlog.VersionFacts); err != nil {
			return err
		}
		if err := printReservedAuthors(c, log); err != nil {
			return err
		}
		if err := cmdline.Confirm(c, "Have you made a backup? Go on?", "this enables accounts; the first release cannot open these data afterwards"); err != nil {
			return err
		}
		if err := log.SetVersion(c.Context, roomlog.VersionFacts); err != nil {
			return err
		}
		done = "names can be claimed from now on, and rooms can have owners and bans. The limits of new clusters apply: see --talk-rate and --shared-address of px shard"
	}
	// A node of the first release may have started just before the upgrade; none can start afterwards. The upgrade is
	// not rolled back in that case, because other nodes may already have stored an account.
	if err := roomlog.CheckNodeVersions(c.Context, log, roomlog.VersionFacts); err != nil {
		return err
	}
	fmt.Println(done)
	return nil
}

// printReservedAuthors lists the names that have posted messages and that the upgrade reserves. Bots with such a name
// must be renamed.
func printReservedAuthors(c *cli.Context, log roomlog.Log) error {
	defer startWaitNotice(c, "reading who has spoken here, as some names are reserved from now on").Stop()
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
		fmt.Printf("%s has spoken in %s%s: nobody can use that name once names can be claimed, so give that program another one\n", name, strings.Join(rooms[:min(3, len(rooms))], ", "), more)
	}
	return nil
}
