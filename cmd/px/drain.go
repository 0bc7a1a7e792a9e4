package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

func roomsCommand() *cli.Command {
	return &cli.Command{
		Name: "rooms", Usage: "list rooms", UsageText: "px rooms [OPTIONS]\nexample: px rooms --prefix go",
		Description: "--json prints an array of objects: name, description.",
		Flags:       []cli.Flag{routerFlag(), flag("prefix", "", "only rooms whose names begin with `TEXT`"), jsonFlag("print an array of objects")},
		Action: func(c *cli.Context) error {
			prefix := strings.TrimPrefix(c.String("prefix"), "#")
			return query(c, cmp.Or(noArgs(c), checkPrefix(prefix)), "", func(ctx context.Context, s *client.Session) error {
				type line struct {
					Name        string `json:"name"`
					Description string `json:"description"`
				}
				rooms, err := listRooms(ctx, s, prefix)
				if err != nil {
					return err
				}
				lines := []line{}
				for _, r := range rooms {
					lines = append(lines, line{r.Name, r.Description})
				}
				if c.Bool("json") {
					return json.NewEncoder(c.App.Writer).Encode(lines)
				}
				return printTable(c.App.Writer, func(w io.Writer) {
					for _, l := range lines {
						fmt.Fprintf(w, "#%s\t%s\n", l.Name, l.Description)
					}
				})
			})
		},
	}
}

// listRooms returns the rooms whose names begin with prefix.
func listRooms(ctx context.Context, s *client.Session, prefix string) (rooms []comms.Room, err error) {
	for after := ""; ; {
		page, err := s.Rooms(ctx, comms.ListRooms{Prefix: prefix, After: after})
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, page.Rooms...)
		if after = page.Next; after == "" {
			return rooms, nil
		}
	}
}

// checkPrefix returns a usage error if no room name can begin with prefix.
func checkPrefix(prefix string) error {
	if prefix == "" {
		return nil
	}
	if err := comms.CheckRoomName(prefix); err != nil {
		return usagef("no room's name begins so: %s", err)
	}
	return nil
}

// printTable aligns tab-separated rows in columns. It sanitizes the text, so that data from servers cannot control
// the terminal.
func printTable(to io.Writer, rows func(io.Writer)) error {
	var text, trimmed strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	rows(w)
	w.Flush()                                                  //nolint:errcheck // to a text it never fails
	for row := range strings.Lines(tui.Clean(text.String())) { // An empty last cell leaves spaces, which a terminal would wrap.
		trimmed.WriteString(strings.TrimRight(row, " \n") + "\n")
	}
	_, err := io.WriteString(to, trimmed.String())
	return err
}

func createCommand() *cli.Command {
	return &cli.Command{
		Name: "create", Usage: "create a room", UsageText: "px create [OPTIONS] ROOM\nexample: px create --description 'Bread and butter' baking",
		Description: "--private makes a room that exists only for you and those whom you invite, and prints its whole name. It\n" +
			"takes a name of your own: see px people.",
		Flags: []cli.Flag{
			routerFlag(), flag("description", "", "`TEXT` that describes the room"), boolFlag("private", "make a private room"),
			flag("invite", "", "`NAMES` of people to invite to the private room, separated by commas"),
			flag("user", "", "`NAME` of who makes the room, and owns it if it is a name of their own (default for a private room: the one in px client)"), keyFlag(),
		},
		Action: func(c *cli.Context) error {
			room, err := roomArg(c)
			switch {
			case err != nil:
			case c.Bool("private"):
				return createPrivate(c, room)
			case c.String("invite") != "":
				err = usagef("--invite is for private rooms: add --private, or tell people the room's name")
			}
			if err != nil {
				return err
			}
			return queryAs(c, c.String("user"), room, func(ctx context.Context, s *client.Session) error {
				return s.Create(ctx, room, c.String("description"))
			})
		},
	}
}

func whereCommand() *cli.Command {
	return &cli.Command{
		Name: "where", Usage: "show which shard serves a room", UsageText: "px where [OPTIONS] ROOM\nexample: px where general",
		Description: "--json prints an object: room, partition (0 to 270), shard (its name), addr (for clients), epoch (goes up\n" +
			"each time a shard takes over the room).",
		Flags: append(secretFlags(), routerFlag(), jsonFlag("print an object"),
			&cli.StringFlag{Name: "user", Usage: "log in as account `NAME` (default: a guest, or the cluster secret while registration is closed)"}),
		Action: func(c *cli.Context) error {
			room, err := roomArg(c)
			if err != nil {
				return err
			}
			return queryPublic(c, room, func(ctx context.Context, s *client.Session) error {
				at, err := s.Where(ctx, room)
				if err != nil {
					return err
				}
				if c.Bool("json") {
					return json.NewEncoder(os.Stdout).Encode(struct {
						Room      string `json:"room"`
						Partition int    `json:"partition"`
						Shard     string `json:"shard"`
						Addr      string `json:"addr"`
						Epoch     uint64 `json:"epoch"`
					}{at.Room, at.Partition, at.Shard, at.Addr, at.Epoch})
				}
				_, err = fmt.Print(tui.Clean(fmt.Sprintf("#%s is served by %s at %s (partition %d, epoch %d)\n", at.Room, at.Shard, at.Addr, at.Partition, at.Epoch)))
				return err
			})
		},
	}
}

func statusCommand() *cli.Command {
	return &cli.Command{
		Name: "status", Usage: "show the members of the cluster, and what does not work", UsageText: "px status [OPTIONS]",
		Description: "--json prints an object: cluster (its name), partitions (how many there are), table (which version\n" +
			"of the placement of rooms the router has), members. A member has name, role (router or shard), state (joining,\n" +
			"active, draining or leaving), client and gossip (its addresses), boot (changes at each start), owned (number of\n" +
			"partitions), rooms (number of open ones), sessions, stored (messages and topics since it started; left out if\n" +
			"none), unknown (true: only what gossip tells is known), cut (true: it cannot write to the room log), secrets (which\n" +
			"it accepts), memory (in bytes), delays (counts of messages by their time until stored, and us, its sum). The fields\n" +
			"faults and hooks, of the object, and others of members are described in comms/PROTOCOL.md.",
		Flags: []cli.Flag{routerFlag(), jsonFlag("print an object")},
		Action: func(c *cli.Context) error {
			return query(c, noArgs(c), "", func(ctx context.Context, s *client.Session) error {
				report, err := s.Status(ctx)
				if err != nil {
					return err
				}
				if c.Bool("json") {
					return json.NewEncoder(os.Stdout).Encode(report)
				}
				if report.Door != "" {
					fmt.Printf("door: %s\n", describeRegistration(report.Door))
				}
				return cmp.Or(printNodes(os.Stdout, report), printFaults(os.Stdout, report.Faults))
			})
		},
	}
}

// printNodes prints one line per cluster node.
func printNodes(to io.Writer, report comms.StatusReport) error {
	return printTable(to, func(w io.Writer) {
		fmt.Fprintf(w, "cluster %s, table %s\n\nNAME\tROLE\tSTATE\tCLIENT\tOWNED\tROOMS\tSESSIONS\n", report.Cluster, report.Table)
		for _, m := range report.Members {
			numbers := fmt.Sprintf("%d\t%d\t%d", m.Owned, m.Rooms, m.Sessions)
			if m.Unknown {
				numbers = "-\t-\t-"
			}
			state := m.State
			switch {
			case m.Cut:
				state += ", cut off from the log"
			case m.Stuck:
				state += ", stores no messages"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", m.Name, m.Role, state, m.Client, numbers)
		}
	})
}

// printFaults prints one line per cluster fault.
func printFaults(to io.Writer, faults []comms.Fault) error {
	var lines strings.Builder
	for _, f := range faults {
		lines.WriteString("\n" + tui.Clean(f.String()) + "\n")
	}
	_, err := io.WriteString(to, lines.String())
	return err
}

func drainCommand() *cli.Command {
	return &cli.Command{
		Name: "drain", Usage: "move a shard's rooms to the other shards, then stop it", UsageText: "px drain [OPTIONS] SHARD\nexample: px drain s2",
		Flags: append(secretFlags(), routerFlag()),
		Action: func(c *cli.Context) error {
			var report comms.StatusReport
			err := query(c, oneArg(c), "", func(ctx context.Context, s *client.Session) (err error) {
				report, err = s.Status(ctx)
				return err
			})
			if err != nil {
				return err
			}
			return drain(c, report)
		},
	}
}

// secretFlags returns the flags that locate the cluster secret.
func secretFlags() []cli.Flag {
	return []cli.Flag{
		dataFlag("data `DIR` of the cluster, which has its secret"),
		secretFileFlag(),
	}
}

func secretFileFlag() cli.Flag {
	return flag("secret-file", "", "`FILE` with the cluster's secret (default: PX_SECRET, else DIR/secret)")
}

// readSecret reads the cluster secret from --secret-file, PX_SECRET or the data directory.
func readSecret(c *cli.Context) (membership.Secret, error) {
	if !hasExplicitSecret(c) {
		if err := resolveDataDir(c); err != nil {
			return membership.Secret{}, err
		}
	}
	secret, err := membership.ReadSecret(c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET"))
	if errors.Is(err, fs.ErrNotExist) && c.String("secret-file") == "" {
		return membership.Secret{}, fmt.Errorf("%s holds no secret of a running cluster: name its --data or --secret-file", c.String("data"))
	}
	return secret, err
}

// count formats a number with a noun: "1 session", "2 sessions".
func count(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprint(n, " ", thing, "s")
}

// drainNoticeDelay is how long a draining shard may be silent before px drain prints a notice.
const drainNoticeDelay = 2 * time.Second

// drain asks the shard named by the argument to hand over all its rooms, and prints the progress.
func drain(c *cli.Context, report comms.StatusReport) error {
	name := c.Args().First()
	secret, err := readSecret(c)
	if err == nil {
		err = checkDataDirCluster(c, report)
	}
	if err != nil {
		return err
	}
	i := slices.IndexFunc(report.Members, func(m comms.MemberStatus) bool { return m.Name == name && m.Role == string(membership.RoleShard) })
	if i < 0 {
		return fmt.Errorf("no shard is named %q; px status lists them", name)
	}
	if !slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool {
		return m.Role == string(membership.RoleShard) && m.Name != name && m.State == string(membership.StateActive)
	}) {
		fmt.Fprintln(os.Stderr, "px: no other shard is active: the rooms wait until one comes")
		if err := confirmInteractive(c.Context, "Drain "+name+" all the same, and end the service?"); err != nil {
			return err
		}
	}
	toShards, err := nodeDialer(c)
	if err != nil {
		return err
	}
	notice := time.AfterFunc(drainNoticeDelay, func() {
		fmt.Fprintf(os.Stderr, "px: %s has said nothing for %s; waiting up to %s\n", name, drainNoticeDelay, app.DrainSilent)
	})
	defer notice.Stop()
	fate := "may drain all the same"
	// There is no overall timeout, because the shard reports its progress.
	err = app.Drain(c.Context, toShards, report.Members[i].Client, name, secret.Present, func(p comms.DrainProgress) {
		notice.Reset(drainNoticeDelay)
		fate = "goes on draining"
		switch {
		case p.Left:
			awaitUnlisted(c, report.Members[i].Boot)
			fmt.Printf("%s holds nothing and has left\n", name)
		default:
			fmt.Printf("%s holds %s, %s\n", name, count(p.Held, "partition"), count(p.Sessions, "session"))
		}
	})
	if err != nil && c.Context.Err() != nil {
		fmt.Fprintf(os.Stderr, "px: %s %s; px status shows it\n", name, fate)
		return errInterrupted
	}
	return explainSecret(c, name, err)
}

// awaitUnlisted waits until the router no longer lists a node that has left, so that the next command does not show
// it. boot is the ID of the node's process.
func awaitUnlisted(c *cli.Context, boot string) {
	query(c, nil, "", func(ctx context.Context, s *client.Session) error { //nolint:errcheck // the member has left all the same
		for {
			report, err := s.Status(ctx)
			if err != nil || !slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.Boot == boot }) {
				return err
			}
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	})
}

// explainSecret adds the source of the secret to err if a node rejected the secret.
func explainSecret(c *cli.Context, shard string, err error) error {
	var refused *comms.Error
	if errors.As(err, &refused) && refused.Code == comms.CodeBadTicket {
		return fmt.Errorf("%s has another cluster's secret than %s: name the right --data or --secret-file; if the secret was changed, copy its file anew", secretSource(c), shard)
	}
	return err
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
