package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// Login describes a user who logged in recently.
type Login struct {
	comms.Arrival
	InvitedBy string
	since     int64 // registration time in Unix milliseconds; 0 for guests and for accounts that predate the field
	Lost      bool  // no router recorded the login: Time is that of the registration or first message, and the address is unknown
}

// IsNew reports whether the user is a guest, or registered at or after since.
func (n *Login) IsNew(since time.Time) bool { return !n.Own || n.since >= since.UnixMilli() }

// RecentLogins returns the users who logged in during the purge's period from one of networks, oldest first. Without
// networks, any address matches. uncertain lists the new accounts and guests for whom that cannot be decided, because
// no router recorded their login.
func (p *Purge) RecentLogins(ctx context.Context, networks []netip.Prefix) (all []Login, uncertain []string, err error) {
	known, err := p.readLogins(ctx)
	if err != nil {
		return nil, nil, err
	}
	lost, uncertain, err := p.unrecordedLogins(ctx, known)
	if err != nil {
		return nil, nil, err
	}
	byName := map[string]Login{}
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
			if isFromNetworks(a, networks) && a.Time >= max(byName[name].Time, p.since.UnixMilli()) && !e.Keyless && !e.Operator {
				byName[name] = Login{Arrival: a, InvitedBy: e.InvitedBy, since: e.Since}
			}
		}
	}
	slices.Sort(uncertain)
	return slices.SortedFunc(maps.Values(byName), func(a, b Login) int { return cmp.Compare(a.Time, b.Time) }), uncertain, nil
}

func isFromNetworks(a comms.Arrival, networks []netip.Prefix) bool {
	addr, err := netip.ParseAddr(a.From)
	return len(networks) == 0 || err == nil && slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(addr) })
}

// routerLogins holds the logins that the routers have recorded.
type routerLogins struct {
	byName     map[string][]comms.Arrival // by user name: the user's newest login at each router
	lastStart  time.Time                  // when the most recently started router started; it has no record of earlier logins
	incomplete bool                       // a router did not answer
}

// readLogins collects the logins of all routers. It prints a warning for each router that does not answer.
func (p *Purge) readLogins(ctx context.Context) (known routerLogins, err error) {
	report, err := p.session.Status(ctx)
	if err != nil {
		return known, err
	}
	known.byName = map[string][]comms.Arrival{}
	for _, m := range report.Members {
		if m.Role != string(membership.RoleRouter) {
			continue
		}
		arrivals, err := p.client.loginsAt(ctx, m.Client)
		if err != nil {
			fmt.Fprintf(p.client.opts.Warnings, "px: cannot get recent logins from %s: %v\n", m.Name, err)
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

// loginsAt returns all logins that the router at addr has recorded.
func (c *Client) loginsAt(ctx context.Context, addr string) (all []comms.Arrival, err error) {
	for {
		ask := comms.ListArrivals{Limit: comms.MaxPage}
		if len(all) > 0 {
			ask.After = all[len(all)-1].User
		}
		answer, err := c.askRouterAt(ctx, addr, ask)
		if err != nil {
			return nil, err
		}
		page, _ := answer.(comms.ArrivalList)
		if all = append(all, page.Arrivals...); len(page.Arrivals) < ask.Limit {
			return all, nil
		}
	}
}
