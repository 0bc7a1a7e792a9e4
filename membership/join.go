package membership

import (
	"context"
	"errors"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// maxParallelJoins is how many addresses are tried concurrently. An unresponsive address takes two seconds, and should not
// delay the others.
const maxParallelJoins = 8

// resolveInterval is how long a seed's resolved addresses are cached while any seed is reachable.
const resolveInterval = time.Minute

// seed is a configured address through which to join the cluster.
type seed struct {
	host, port string    // as configured; host may be a DNS name
	addrs      []string  // IP:port, from the last lookup
	resolvedAt time.Time // time of the last lookup
}

// parseSeeds parses Options.Join.
func parseSeeds(join []string) ([]*seed, error) {
	var seeds []*seed
	for _, addr := range join {
		if addr == "" {
			// Ignore an empty address, which typically comes from an unset variable in a script.
			continue
		}
		s, err := parseSeed(addr)
		if err != nil {
			return nil, fmt.Errorf("invalid --join address %q: %w", addr, err)
		}
		seeds = append(seeds, s)
	}
	return seeds, nil
}

// CheckJoin returns an error if addr is not a valid seed address. It does not resolve host names.
func CheckJoin(addr string) error {
	_, err := parseSeed(addr)
	return err
}

// parseSeed parses host:port, or a host without a port.
func parseSeed(addr string) (*seed, error) {
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		host, text = addr, strconv.Itoa(defaultPort)
		if strings.HasPrefix(addr, "[") && strings.HasSuffix(addr, "]") {
			host = addr[1 : len(addr)-1]
		}
	}
	_, err = netip.ParseAddr(host)
	if err != nil && (host == "" || strings.ContainsAny(host, ":/[] ")) { // a host with ':' must be an IP address
		return nil, fmt.Errorf("use host:port or host (for IPv6, [::1]:%d or ::1)", defaultPort)
	}
	port, err := strconv.Atoi(text)
	if err != nil || port < 1 || port > 65535 {
		return nil, errors.New("the port must be 1 to 65535")
	}
	return &seed{host: host, port: strconv.Itoa(port)}, nil
}

// resolveSeeds resolves the seeds to IP addresses, preferring the IP family of sameFamilyAs. Nodes are identified by
// IP address, so an unresolved seed would never match one and would be joined again and again.
func (c *Cluster) resolveSeeds(ctx context.Context, sameFamilyAs net.IP) {
	runParallel(c.seeds, func(s *seed) {
		if s.addrs != nil && time.Since(s.resolvedAt) < resolveInterval {
			return
		}
		found, err := resolve(ctx, s.host, sameFamilyAs)
		if err != nil {
			if ctx.Err() == nil {
				c.warnings.warnOnce("look up "+s.host, "cannot resolve a --join host", "host", s.host, "err", err)
			}
			return // the lookup failed, so keep the seed's previous addresses
		}
		s.addrs, s.resolvedAt = nil, time.Now()
		for _, ip := range found {
			s.addrs = append(s.addrs, net.JoinHostPort(ip, s.port))
		}
	})
}

// checkReachableFromSeeds returns an error if gossip listens on a loopback address while seeds are on other hosts. This node could
// contact them, but they could not respond. Each side would consider the other dead and serve all rooms.
func (c *Cluster) checkReachableFromSeeds(host string) error {
	ip := net.ParseIP(host)
	if !ip.IsLoopback() {
		return nil
	}
	c.resolveSeeds(context.Background(), ip)
	for _, s := range c.seeds {
		if len(s.addrs) > 0 && !slices.ContainsFunc(s.addrs, isLoopback) {
			return fmt.Errorf("gossip at %s cannot be reached from %s. %s", host, s.host, severalHostsAdvice)
		}
	}
	return nil
}

func isLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && net.ParseIP(host).IsLoopback()
}

// reachesSeed reports whether another live node has the address of a seed.
func (c *Cluster) reachesSeed() bool {
	own := c.Self().Gossip
	return slices.ContainsFunc(c.nodes.liveNodes(), func(n node) bool {
		return n.addr != own && slices.ContainsFunc(c.seeds, func(s *seed) bool { return slices.Contains(s.addrs, n.addr) })
	})
}

// rejoin tries to join the seeds, the nodes in discovery files, and the nodes that have died or left. It skips current
// members. It returns how many addresses it tried and how many responded, even if with a rejection.
func (c *Cluster) rejoin(ctx context.Context) (tried, answered int) {
	own, _, _ := net.SplitHostPort(c.Self().Gossip) // after an error the host is empty, and resolveSeeds uses the default IP family
	if !c.reachesSeed() {                           // The seeds may have returned with other addresses.
		for _, s := range c.seeds {
			s.resolvedAt = time.Time{}
		}
	}
	c.resolveSeeds(ctx, net.ParseIP(own))
	try := map[string]bool{}
	for _, s := range c.seeds {
		for _, addr := range s.addrs {
			try[addr] = true
		}
	}
	for _, addr := range c.discoveredAddrs() {
		try[addr] = true
	}
	for _, addr := range c.nodes.lostToTry() {
		try[addr] = true
	}
	for _, n := range c.nodes.liveNodes() {
		delete(try, n.addr)
	}
	var n atomic.Int64
	runParallel(slices.Sorted(maps.Keys(try)), func(addr string) {
		// One exchange usually reveals all the other nodes, which then need no exchange of their own.
		if c.nodes.hasLiveNodeAt(addr) || c.join(ctx, addr) {
			n.Add(1)
		}
	})
	return len(try), int(n.Load())
}

// join exchanges the full state with the node at addr. It reports whether any program responded, and warns once if
// that program is not a compatible node.
func (c *Cluster) join(ctx context.Context, addr string) bool {
	if ctx.Err() != nil {
		return false
	}
	a, done := c.transport.beginAttempt(ctx, addr)
	defer done()
	c.rejections.Delete(addr)
	began := time.Now()
	_, err := c.list.Join([]string{addr})
	if err == nil {
		return true
	}
	if first := errors.Unwrap(err); first != nil {
		err = first // memberlist wraps its errors in a list, which has only one element here
	}
	answered, why := a.responded()
	cause := strings.TrimPrefix(err.Error(), "failed to join "+addr+": ")
	c.logger.Debug("join", "addr", addr, "err", cause)
	isUndecryptable := strings.Contains(cause, "crypt") // memberlist has no error values for a failed decryption.
	if time.Since(began) >= streamTimeout && !isUndecryptable {
		return answered // One of the nodes was too slow, and the other gave up. That says nothing about the secret.
	}
	if why != nil || isUndecryptable {
		c.rejections.Store(addr, true)
	}
	if !answered || ctx.Err() != nil || c.incompatibility() != nil || c.warnings.has(cause) {
		return answered
	}
	if why != nil {
		if c.warnings.markSeen(addr + " hung up") { // no warning the first time: the node may just have been killed
			return true
		}
		cause = why.Error()
	}
	c.warnings.warnOnce(addr+" "+cause, "cannot join a node: it is reachable, but the gossip handshake failed; check that both nodes have the same secret and --cluster name", "addr", addr, "err", cause)
	return true
}

// rejoinLoop calls rejoin about every two seconds until ctx ends. A late node waits longer, because the nodes that it has
// lost are probably just as late, and an exchange of the full state is expensive for both.
func (c *Cluster) rejoinLoop(ctx context.Context) {
	for {
		due := time.Now().Add(1500*time.Millisecond + mathrand.N(time.Second) + c.streamPatience())
		due = due.Round(500 * time.Millisecond) // Wake up together with other loops; see ctxtime.UntilTick.
		if ctxtime.Sleep(ctx, time.Until(due)) != nil {
			return
		}
		c.refreshDiscoveryFile()
		c.rejoin(ctx)
	}
}

// runParallel calls f for each element, up to maxParallelJoins at a time, and waits for all calls.
func runParallel[T any](all []T, f func(T)) {
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, maxParallelJoins)
	for _, one := range all {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f(one)
		})
	}
}
