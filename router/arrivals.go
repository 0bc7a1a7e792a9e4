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
	arrivalsKept = 24 * time.Hour
	// maxLogins is the number of users whose last login is remembered.
	maxArrivals = 100_000
)

// recentLogins records who has logged in recently, so that operators can find the users of a raid. It is kept in
// memory only, because users' addresses are never written to disk.
type arrivals struct {
	mu            sync.Mutex
	newest, older map[string]arrival // two generations, by user name
	began         time.Time          // when the newest generation was started
}

type arrival struct {
	at   time.Time
	from netip.Addr // zero if many users share the address, as behind a proxy
	own  bool       // the user authenticated with a key
}

// record adds a login. It drops a whole generation at once, which is cheaper than evicting the oldest entry on each
// login during a raid.
func (a *arrivals) note(user string, came arrival) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.newest) >= maxArrivals/2 || came.at.Sub(a.began) > arrivalsKept {
		a.newest, a.older, a.began = map[string]arrival{}, a.newest, came.at
	}
	a.newest[user] = came
}

// list returns a page of the logins since q.Since, sorted by user name.
func (a *arrivals) list(q comms.ListArrivals) (page []comms.Arrival) {
	since, all := max(q.Since, time.Now().Add(-arrivalsKept).UnixMilli()), map[string]arrival{}
	a.mu.Lock()
	maps.Copy(all, a.older)
	maps.Copy(all, a.newest)
	a.mu.Unlock()
	for user, came := range all {
		if user > q.After && came.at.UnixMilli() >= since {
			line := comms.Arrival{User: user, Time: came.at.UnixMilli(), Own: came.own}
			if came.from.IsValid() {
				line.From = came.from.String()
			}
			page = append(page, line)
		}
	}
	slices.SortFunc(page, func(a, b comms.Arrival) int { return strings.Compare(a.User, b.User) })
	return page[:min(len(page), q.Limit)]
}

// recordLogin records the login of the connection's user. key is empty for a guest.
func (c *conn) noteArrival(user, key string) {
	if c.isOwn || user == "" {
		return
	}
	c.router.arrivals.note(user, arrival{at: time.Now(), from: c.router.places.Counted(c.userAt), own: key != ""})
}

// listLogins returns this router's recent logins. It requires an operator.
func (c *conn) listArrivals(command comms.ListArrivals) comms.Event {
	if !c.isOperator() {
		return *accounts.ErrNotOperator
	}
	return comms.ArrivalList{Arrivals: c.router.arrivals.list(command)}
}

// isOperator reports whether the client has the cluster secret or an account with the operator role.
func (c *conn) isOperator() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hasSecret || c.router.opts.Names.IsOperator(c.user, c.key)
}

// operatorHello logs in a client that has the cluster secret, so that it can query data that only a router has.
func (c *conn) operate(hello comms.Hello, tag string) {
	err := c.router.opts.Keys.Check(hello.Ticket, comms.AsOperator, hello.User, time.Now())
	if err == nil {
		err = c.trust(hello)
	}
	if err != nil {
		c.answer(*comms.AsError(err), tag)
		return
	}
	c.mu.Lock()
	c.aware, c.hasSecret = true, true
	c.mu.Unlock()
	c.leave()
	c.leave = func() {} // releases the lobby entry
	c.answer(comms.Welcome{Version: comms.Version, Session: comms.NewSessionID(), User: hello.User, Name: c.router.opts.Name, Boot: c.router.opts.Boot}, tag)
}
