package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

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
		Flags: []cli.Flag{routerFlag(), cmdline.JSONFlag("print an object")},
		Action: func(c *cli.Context) error {
			return runQuery(c, cmdline.NoArgs(c), "", func(ctx context.Context, s *client.Session) error {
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
		lines.WriteString("\n" + markup.Clean(f.String()) + "\n")
	}
	_, err := io.WriteString(to, lines.String())
	return err
}
