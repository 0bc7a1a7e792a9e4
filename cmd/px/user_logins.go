package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// loginFilterFlags returns the flags that select recent logins for px people arrivals and px people out.
func loginFilterFlags() []cli.Flag {
	return []cli.Flag{
		cmdline.TimeFlag("last", time.Hour, "who has come in this `TIME`, a day at most"),
		&cli.StringSliceFlag{Name: "address", Usage: "from this `ADDRESS` or network alone; may be repeated"},
	}
}

// recentLogin describes a user who logged in recently.
type recentLogin struct {
	comms.Arrival
	invitedBy string
	since     int64 // registration time in Unix milliseconds; 0 for guests and for accounts that predate the field
	lost      bool  // no router recorded the login: Time is that of the registration or first message, and the address is unknown
}

// isNew reports whether the user is a guest, or registered at or after since.
func (n *recentLogin) isNew(since time.Time) bool { return !n.Own || n.since >= since.UnixMilli() }

// routerLogins holds the logins that the routers have recorded.
type routerLogins struct {
	byName     map[string][]comms.Arrival // the newest login at each router
	lastStart  time.Time                  // when the most recently started router began to record
	incomplete bool                       // a router did not answer
}

// readLogins collects the logins of all routers. It prints a warning for each router that does not answer.
func (p *purge) readLogins(ctx context.Context) (known routerLogins, err error) {
	report, err := p.session.Status(ctx)
	if err != nil {
		return known, err
	}
	known.byName = map[string][]comms.Arrival{}
	for _, m := range report.Members {
		if m.Role != string(membership.RoleRouter) {
			continue
		}
		arrivals, err := p.operator.loginsAt(ctx, m.Client)
		if err != nil {
			fmt.Fprintf(os.Stderr, "px: %s does not tell who came there: %v\n", m.Name, err)
			known.incomplete = true
		}
		for _, a := range arrivals {
			known.byName[a.User] = append(known.byName[a.User], a)
		}
		if started := membership.BootTime(m.Boot); started.After(known.lastStart) {
			known.lastStart = started
		}
	}
	return known, nil
}

// recentLogins returns the users who logged in within --last from an --address, oldest first. uncertain lists the new
// accounts and guests for whom that cannot be decided, because no router recorded their login.
func (p *purge) recentLogins(ctx context.Context) (all []recentLogin, uncertain []string, err error) {
	networks, err := parseNetworks(p.operator.c.StringSlice("address"))
	if err != nil {
		return nil, nil, err
	}
	known, err := p.readLogins(ctx)
	if err != nil {
		return nil, nil, err
	}
	lost, uncertain, err := p.lostLogins(ctx, known)
	if err != nil {
		return nil, nil, err
	}
	byName := map[string]recentLogin{}
	for _, n := range lost {
		if len(networks) == 0 {
			byName[n.User] = n
		} else {
			uncertain = append(uncertain, n.User)
		}
	}
	entries := map[string]accounts.Entry{}
	for _, e := range p.names.All() {
		entries[e.Name] = e
	}
	for name, arrivals := range known.byName {
		e := entries[name]
		for _, a := range arrivals {
			if isFrom(a, networks) && a.Time >= max(byName[name].Time, p.since.UnixMilli()) && !e.Keyless && !e.Operator {
				byName[name] = recentLogin{Arrival: a, invitedBy: e.InvitedBy, since: e.Since}
			}
		}
	}
	slices.Sort(uncertain)
	return slices.SortedFunc(maps.Values(byName), func(a, b recentLogin) int { return cmp.Compare(a.Time, b.Time) }), uncertain, nil
}

// describeUncertain explains why users are missing from the recent logins. It lists every name, so that the operator
// can pass them to px people out.
func describeUncertain(names []string) string {
	return fmt.Sprintf("no router has recorded when or from where %s logged in, as after a router restart: %s", count(len(names), "user"), strings.Join(names, " "))
}

// parseNetworks parses the addresses and networks of --address.
func parseNetworks(typed []string) (networks []netip.Prefix, err error) {
	for _, text := range typed {
		if addr, err := netip.ParseAddr(text); err == nil {
			text = fmt.Sprint(addr, "/", addr.BitLen())
		}
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, cmdline.Usagef("--address %q: give an address or a network, such as 192.0.2.7 or 192.0.2.0/24", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

func isFrom(a comms.Arrival, networks []netip.Prefix) bool {
	addr, err := netip.ParseAddr(a.From)
	return len(networks) == 0 || err == nil && slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(addr) })
}

// listLogins runs px people arrivals, which prints recent logins.
func listLogins(c *cli.Context) error {
	return withPurge(c, time.Now().Add(-c.Duration("last")), func(ctx context.Context, p *purge) error {
		all, uncertain, err := p.recentLogins(ctx)
		if err != nil {
			return err
		}
		if len(uncertain) > 0 {
			fmt.Fprintf(os.Stderr, "px: not listed: %s\n", describeUncertain(uncertain))
		}
		return printTable(os.Stdout, func(w io.Writer) {
			for _, n := range all {
				var notes []string
				switch {
				case !n.Own:
					notes = append(notes, "guest")
				case n.isNew(p.since):
					notes = append(notes, "new name")
				}
				if n.invitedBy != "" {
					notes = append(notes, "invited by "+n.invitedBy)
				}
				if n.lost {
					notes = append(notes, "login not recorded")
				}
				fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", time.UnixMilli(n.Time).Format("2006-01-02 15:04:05"), n.User, n.From, strings.Join(notes, ", "))
			}
		})
	})
}
