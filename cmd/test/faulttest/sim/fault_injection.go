package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
)

// faultWindow is the time after the start within which faults begin.
const faultWindow = 10 * time.Second

// fault is one entry of a schedule.
type fault struct {
	at     time.Duration
	length time.Duration
	kind   string
	seed   uint64 // seeds the choice of the target and of other details
}

// faultKinds lists the kinds of faults. A kind that is listed twice occurs twice as often.
var faultKinds = []string{
	"kill", "kill", "kill dark", "kill two", "freeze", "freeze", "freeze in append", "freeze in append", "freeze in acquire", "freeze in beat",
	"short freeze", "freeze and kill", "kill in append", "kill in acquire", "drain", "drain", "join", "double", "restart at once",
	"isolate", "one way", "shard from shard", "clients from shard", "routers from shards", "gossip", "halves",
	"log cut", "log cut for all", "log slow", "log slow for all", "log refuses", "log loses answers", "log loses all answers", "slow link", "router", "all routers",
}

// newSchedule generates a random schedule of faults.
func newSchedule(rng *rand.Rand) []fault {
	n := 3 + rng.IntN(7)
	list := make([]fault, n)
	for i := range list {
		list[i] = fault{
			at:     time.Duration(rng.Int64N(int64(faultWindow))),
			length: 200*time.Millisecond + time.Duration(rng.Int64N(int64(4*time.Second))),
			kind:   faultKinds[rng.IntN(len(faultKinds))],
			seed:   rng.Uint64(),
		}
	}
	slices.SortFunc(list, func(a, b fault) int { return int(a.at - b.at) })
	return list
}

func (f fault) String() string {
	return fmt.Sprintf("%7.3fs %6.3fs %s", f.at.Seconds(), f.length.Seconds(), f.kind)
}

// pickTargetShard picks the shard that a fault hits. Half of the time it is the owner of the first busy room.
func (c *cluster) pickTargetShard(rng *rand.Rand) *process {
	list := c.living(membership.RoleShard)
	if len(list) == 0 {
		return nil
	}
	p := list[rng.IntN(len(list))]
	if rng.IntN(2) == 0 {
		if owner := c.ownerOf(c.rooms[0].Name); owner != nil {
			return owner
		}
	}
	return p
}

// inject begins a fault and returns a function that heals it, or nil if it ends by itself.
func (c *cluster) inject(f fault) (end func()) {
	rng := rand.New(rand.NewPCG(f.seed, 0))
	p := c.pickTargetShard(rng)
	if p == nil {
		return nil
	}
	c.history.Add(checker.Event{Kind: checker.Fault, Who: f.kind, Code: p.name})
	again := func(name, at string) func() {
		return func() {
			if c.current[name] == p || !c.current[name].alive() {
				c.start(name, membership.RoleShard, at)
			}
		}
	}
	at := ""
	if rng.IntN(2) == 0 {
		at = p.addr
	}
	freeze := func(op string) func() {
		p.log.setHook(&callHook{op: op, after: rng.IntN(2) == 0, do: p.host.Freeze})
		return p.host.Thaw
	}
	switch f.kind {
	case "kill":
		p.kill()
		return again(p.name, at)
	case "kill dark":
		p.powerOff()
		return again(p.name, "")
	case "kill two":
		p.kill()
		if q := c.pickTargetShard(rng); q != nil {
			q.kill()
		}
		return c.restartMissing
	case "restart at once":
		p.kill()
		time.Sleep(time.Duration(rng.Int64N(int64(300 * time.Millisecond))))
		again(p.name, at)()
	case "freeze":
		p.host.Freeze()
		return p.host.Thaw
	case "short freeze":
		p.host.Freeze()
		time.Sleep(time.Duration(rng.Int64N(int64(1200 * time.Millisecond))))
		p.host.Thaw()
	case "freeze in append":
		return freeze(opAppend)
	case "freeze in acquire":
		return freeze(opAcquire)
	case "freeze in beat":
		return freeze(opBeat)
	case "freeze and kill":
		p.host.Freeze()
		return func() {
			p.kill()
			again(p.name, at)()
		}
	case "kill in append", "kill in acquire":
		p.log.setHook(&callHook{op: f.kind[len("kill in "):], after: rng.IntN(2) == 0, do: func() { p.kill() }})
		return func() {
			p.log.setHook(nil)
			if p.host.Dead() {
				again(p.name, at)()
			}
		}
	case "drain":
		p.cancel()
		return func() {
			if !p.alive() { // If the shard is still draining, restartMissing restarts it after all faults.
				again(p.name, at)()
			}
		}
	case "join":
		name := fmt.Sprint("s", initialShards+1+rng.IntN(2))
		if q := c.current[name]; q != nil && q.alive() {
			q.cancel()
			return nil
		}
		c.start(name, membership.RoleShard, "")
	case "double":
		return c.start(p.name, membership.RoleShard, "").cancel
	default:
		return c.injectIOFault(f.kind, p, rng)
	}
	return nil
}

// injectIOFault begins a network or storage fault that hits p.
func (c *cluster) injectIOFault(kind string, p *process, rng *rand.Rand) (end func()) {
	part := func(a, b []*membershiptest.Host) func() {
		set := func(cut bool) {
			for _, x := range a {
				for _, y := range b {
					if x.IP() == y.IP() {
						continue
					}
					c.network.SetCut(x, y, cut)
					if kind != "one way" {
						c.network.SetCut(y, x, cut)
					}
				}
			}
		}
		set(true)
		return func() { set(false) }
	}
	logTrouble := func(t logFaults, hit ...*process) func() {
		for _, q := range hit {
			q.log.setFaults(t)
		}
		return func() {
			for _, q := range hit {
				q.log.setFaults(logFaults{})
			}
		}
	}
	targetHost := []*membershiptest.Host{p.host}
	switch kind {
	case "isolate":
		return part(targetHost, c.hosts(true, true, true))
	case "one way":
		if rng.IntN(2) == 0 {
			return part(c.hosts(true, true, true), targetHost)
		}
		return part(targetHost, c.hosts(true, true, true))
	case "shard from shard":
		if q := c.pickTargetShard(rng); q != nil {
			return part(targetHost, []*membershiptest.Host{q.host})
		}
	case "clients from shard":
		return part(targetHost, c.hosts(false, false, true))
	case "routers from shards":
		return part(c.hosts(true, false, false), c.hosts(false, true, false))
	case "halves":
		var a, b []*membershiptest.Host
		for _, h := range c.hosts(true, true, rng.IntN(2) == 0) {
			if rng.IntN(2) == 0 {
				a = append(a, h)
			} else {
				b = append(b, h)
			}
		}
		return part(a, b)
	case "gossip":
		p.view.SetIsolated(true)
		return func() { p.view.SetIsolated(false) }
	case "log cut":
		return logTrouble(logFaults{cut: true}, p)
	case "log cut for all":
		return logTrouble(logFaults{cut: true}, c.living("")...)
	case "log slow":
		return logTrouble(logFaults{slow: 500 * time.Millisecond}, p)
	case "log slow for all":
		return logTrouble(logFaults{slow: 200 * time.Millisecond}, c.living("")...)
	case "log refuses":
		return logTrouble(logFaults{refused: 0.4}, p)
	case "log loses answers":
		return logTrouble(logFaults{unknown: 0.4}, p)
	case "log loses all answers":
		return logTrouble(logFaults{unknown: 0.3, refused: 0.1}, c.living("")...)
	case "slow link":
		c.network.SetDelay(p.host, time.Duration(rng.Int64N(int64(200*time.Millisecond))))
		return func() { c.network.SetDelay(p.host, 0) }
	case "router", "all routers":
		for i := range routers {
			if kind == "all routers" || i == int(rng.IntN(routers)) {
				c.current[fmt.Sprint("r", i+1)].kill()
			}
		}
		return c.restartMissing
	}
	return nil
}

// hosts lists the hosts of the selected groups: running routers, running shards and users.
func (c *cluster) hosts(routers, shards, users bool) []*membershiptest.Host {
	var list []*membershiptest.Host
	for _, p := range c.living("") {
		if routers && p.role == membership.RoleRouter || shards && p.role == membership.RoleShard {
			list = append(list, p.host)
		}
	}
	for _, u := range c.users {
		if users {
			list = append(list, u.host)
		}
	}
	return list
}
