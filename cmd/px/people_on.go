package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// turnPeopleOn gives the room log the version in which rooms have facts.
func turnPeopleOn(c *cli.Context) error {
	log, err := openLog(c)
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // all that was acknowledged is in
	version, err := log.Version(c.Context)
	if err != nil {
		return err
	}
	done := "names can be claimed here already"
	if version < roomlog.VersionFacts {
		if err := roomlog.CheckMembers(c.Context, log, roomlog.VersionFacts); err != nil {
			return err
		}
		if err := tellReserved(c, log); err != nil {
			return err
		}
		if err := confirm(c, "Have you made a backup? Go on?", "this enables accounts; the first release cannot open these data afterwards"); err != nil {
			return err
		}
		if err := log.SetVersion(c.Context, roomlog.VersionFacts); err != nil {
			return err
		}
		done = "names can be claimed from now on, and rooms can have owners and bans. The limits of new clusters apply: see --talk-rate and --shared-address of px shard"
	}
	// A member of the first release may have started before that; no other can any more. The version
	// stays all the same: the other members may have stored somebody's name.
	if err := roomlog.CheckMembers(c.Context, log, roomlog.VersionFacts); err != nil {
		return err
	}
	fmt.Println(done)
	return nil
}

// tellReserved prints who has spoken here under a name that nobody can use from then on: a program of that name has
// to get another.
func tellReserved(c *cli.Context, log roomlog.Log) error {
	defer tellWait(c, "reading who has spoken here, as some names are reserved from now on").Stop()
	where := map[string][]string{} // rooms in which a name has spoken
	for p := range membership.Partitions {
		if err := findReserved(c.Context, log, p, where); err != nil {
			return err
		}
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

// findReserved adds to where the rooms of a partition in which reserved names have spoken, by name.
func findReserved(ctx context.Context, log roomlog.Log, partition int, where map[string][]string) error {
	for room, err := range roomlog.EachRoom(ctx, log, partition, "") {
		if err != nil {
			return err
		}
		names := map[string]bool{}
		for r, err := range roomlog.EachRecord(ctx, log, partition, room.Name, 1) {
			if err != nil {
				return fmt.Errorf("#%s: %w", room.Name, err)
			}
			if accounts.CheckNotReserved(r.User) != nil {
				names[r.User] = true
			}
		}
		for name := range names {
			where[name] = append(where[name], "#"+room.Name)
		}
	}
	return nil
}
