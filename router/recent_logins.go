package router

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

const (
	// loginRetention is how long a router remembers a login and its address.
	loginRetention = 24 * time.Hour
	// maxLogins is the number of users whose last login is remembered.
	maxLogins = 100_000
)

// recentLogins records who has logged in recently, so that operators can find the users who took part in a raid (a
// flood of abusive users). It is kept in memory only, because users' addresses are never written to disk.
type recentLogins struct {
	mu            sync.Mutex
	newest, older map[string]loginEntry // last login by user name; newest replaces older periodically, which drops the old entries
	began         time.Time             // when the map newest was created
}

type loginEntry struct {
	at         time.Time
	from       netip.Addr // the user's IP address; zero if many users share it, as behind a proxy
	registered bool       // the user authenticated with a key
}

// record adds a login. Old logins are dropped a whole map at a time, which is cheaper than evicting the oldest entry on
// each login during a raid (a flood of abusive users).
func (a *recentLogins) record(user string, entry loginEntry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.newest) >= maxLogins/2 || entry.at.Sub(a.began) > loginRetention {
		a.newest, a.older, a.began = map[string]loginEntry{}, a.newest, entry.at
	}
	a.newest[user] = entry
}

// list returns a page of the logins since q.Since, sorted by user name.
func (a *recentLogins) list(q comms.ListArrivals) (page []comms.Arrival) {
	since, all := max(q.Since, time.Now().Add(-loginRetention).UnixMilli()), map[string]loginEntry{}
	a.mu.Lock()
	maps.Copy(all, a.older)
	maps.Copy(all, a.newest)
	a.mu.Unlock()
	for user, entry := range all {
		if user > q.After && entry.at.UnixMilli() >= since {
			line := comms.Arrival{User: user, Time: entry.at.UnixMilli(), Own: entry.registered}
			if entry.from.IsValid() {
				line.From = entry.from.String()
			}
			page = append(page, line)
		}
	}
	slices.SortFunc(page, func(a, b comms.Arrival) int { return strings.Compare(a.User, b.User) })
	return page[:min(len(page), q.Limit)]
}

// recordLogin records the login of the connection's user. key is empty for a guest.
func (c *conn) recordLogin(user, key string) {
	if c.isRelay || user == "" {
		return
	}
	c.router.logins.record(user, loginEntry{at: time.Now(), from: c.router.limiter.CountedAddr(c.userAddr), registered: key != ""})
}

// listLogins returns this router's recent logins. It requires an operator.
func (c *conn) listLogins(command comms.ListArrivals) comms.Event {
	if c.requireOperator() != nil {
		return *accounts.ErrNotOperator
	}
	return comms.ArrivalList{Arrivals: c.router.logins.list(command)}
}
