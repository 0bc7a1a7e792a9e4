package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/natural"
	"positivity-exchange/shard/balance"
)

func whereCommand() *cli.Command {
	return &cli.Command{
		Name: "where", Usage: "show which shard serves a room, or list the rooms by shard",
		UsageText: "px where [OPTIONS] [ROOM]\nexample: px where\nexample: px where general",
		Description: "Without ROOM, px where lists each shard with its share of the partitions and its public rooms, including idle ones. " +
			"The list follows the partition table, so it shows the destination of a room that is still moving. " +
			"--json then prints an array of objects with the keys \"shard\", \"partitions\" (a count) and \"rooms\".\n\n" +
			"With ROOM, --json prints an object with these keys:\n" +
			"  room  the room's name\n" +
			"  partition  the number of the room's partition (0 to 270). A partition is a group of rooms that move between shards together\n" +
			"  shard, addr  the shard's name, and its address for clients\n" +
			"  epoch  a number that increases each time a shard takes over the room\n" +
			"  pinned  the shard to which an operator has assigned the partition with px room ROOM move; omitted if there is none",
		Flags: append(secretFlags(), cmdline.RoomFlag(), routerFlag(), cmdline.JSONFlag("print JSON"),
			&cli.StringFlag{Name: "user", Usage: "log in to the account `NAME`. Without this flag, px logs in as a guest, or uses the cluster secret if the cluster rejects guests"}),
		Action: func(c *cli.Context) error {
			if c.NArg() == 0 {
				return runLoggedIn(c, asAnyone, "", func(ctx context.Context, l login) error { return printPlacement(ctx, c, l.session) })
			}
			room, err := roomArg(c, asAnyone)
			if err != nil {
				return err
			}
			return runLoggedIn(c, asAnyone, room, func(ctx context.Context, l login) error {
				at, err := l.session.Where(ctx, room)
				if err != nil {
					return withSimilarRoom(ctx, l.session, room, err)
				}
				return printLocation(c, at)
			})
		},
	}
}

// withSimilarRoom replaces the advice in the error about an unknown room if a public room has a similar name.
func withSimilarRoom(ctx context.Context, s *client.Session, room string, err error) error {
	if refusal.Code(err) != comms.CodeNoRoom || comms.IsPrivate(room) {
		return err
	}
	rooms, _ := query.Rooms(ctx, s.Rooms, "") // Without the list, the error stays as it is.
	var names []string
	for _, r := range rooms {
		names = append(names, r.Name)
	}
	near := cmdline.Nearest(room, names)
	if near == "" || near == room {
		return err
	}
	return &client.RefusedError{Code: comms.CodeNoRoom, Message: fmt.Sprintf("there is no room #%s; did you mean #%s?", room, near)}
}

// printLocation prints which shard serves a room.
func printLocation(c *cli.Context, at comms.Located) error {
	if c.Bool("json") {
		return json.NewEncoder(os.Stdout).Encode(struct {
			Room      string `json:"room"`
			Partition int    `json:"partition"`
			Shard     string `json:"shard"`
			Addr      string `json:"addr"`
			Epoch     uint64 `json:"epoch"`
			Pinned    string `json:"pinned,omitempty"`
		}{at.Room, at.Partition, at.Shard, at.Addr, at.Epoch, at.Pinned})
	}
	line := fmt.Sprintf("#%s is served by %s at %s (partition %d, epoch %d)", at.Room, at.Shard, at.Addr, at.Partition, at.Epoch)
	if at.Pinned != "" {
		line += ", pinned to " + at.Pinned
	}
	_, err := fmt.Println(markup.Clean(line))
	return err
}

// shardRooms is one shard in the output of px where without a room.
type shardRooms struct {
	Shard      string   `json:"shard"`
	Partitions int      `json:"partitions"`
	Rooms      []string `json:"rooms"`
}

// printPlacement lists the public rooms by shard. It asks only the router, because a shard that is asked for a room
// acquires the room's partition.
func printPlacement(ctx context.Context, c *cli.Context, s *client.Session) error {
	report, err := s.Status(ctx)
	if err != nil {
		return err
	}
	rooms, err := query.Rooms(ctx, s.Rooms, "")
	if err != nil {
		return err
	}
	shards := roomsByShard(balance.TableOf(report), rooms)
	if len(shards) == 0 {
		return errors.New("the cluster has no active shard; start one with px shard --name NAME")
	}
	if c.Bool("json") {
		return json.NewEncoder(os.Stdout).Encode(shards)
	}
	return printTable(os.Stdout, func(w io.Writer) {
		fmt.Fprintln(w, "SHARD\tSHARE\tROOMS")
		for _, shard := range shards {
			share := 100 * float64(shard.Partitions) / membership.Partitions
			fmt.Fprintf(w, "%s\t%.0f%%\t%s\n", shard.Shard, share, roomsCell(shard.Rooms, cmdline.IsTerminal(os.Stdout)))
		}
	})
}

// roomsCell formats the table's third column. With wrap, it continues in further rows, so that the table fits 80 columns.
func roomsCell(rooms []string, wrap bool) string {
	const width = 64
	var cell strings.Builder
	used := 0
	for _, room := range rooms {
		word := "#" + room + " "
		if wrap && used > 0 && used+len(word) > width {
			cell.WriteString("\n\t\t")
			used = 0
		}
		cell.WriteString(word)
		used += len(word)
	}
	return cell.String()
}

// roomsByShard returns the table's shards, sorted by name, each with its rooms.
func roomsByShard(table *membership.Table, rooms []comms.Room) (shards []shardRooms) {
	names := map[string][]string{}
	for _, r := range rooms {
		owner, _ := table.Owner(membership.Partition(r.Name))
		names[owner.Name] = append(names[owner.Name], r.Name)
	}
	for _, m := range table.Shards() {
		shards = append(shards, shardRooms{m.Name, table.Share(m.Name), append([]string{}, names[m.Name]...)})
	}
	slices.SortFunc(shards, func(a, b shardRooms) int { return natural.Compare(a.Shard, b.Shard) })
	return shards
}
