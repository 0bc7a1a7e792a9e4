package membership

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// A node that starts with the wrong secret would be a cluster of its own, and a shard would take all partitions. It stops
// instead if it stays alone while its seeds keep rejecting it, or if the oldest node of its data directory does. Silent seeds
// may merely not be up yet.

const (
	// A seed that is just stopping hangs up too, so a rejection must be repeated.
	rejectionRetries, rejectionRetryDelay = 4, 500 * time.Millisecond
	// silenceProbe is how long hangsUpUnasked waits. It is shorter than the streamTimeout of a node.
	silenceProbe = time.Second

	severalHostsAdvice = "All nodes must share their storage, which a data directory provides on only one host. " +
		"For several hosts, run px up --peers on each: see px help clustering. " +
		"With your own NATS servers, give all nodes the same --store and secret, " +
		"and set --gossip HOST:PORT and --listen to addresses that other hosts can reach"
)

// checkNotRejected returns an error if this node's peers keep rejecting it. It must follow a call of rejoin.
func (c *Cluster) checkNotRejected(ctx context.Context) error {
	for retries := 0; ; retries++ {
		addrs := c.rejectingPeers()
		switch {
		case len(addrs) == 0 || c.opts.OutlastsRejection:
			return nil
		case retries == rejectionRetries:
			return c.rejectionError(slices.DeleteFunc(addrs, func(addr string) bool { return c.hangsUpUnasked(ctx, addr) }))
		case ctxtime.Sleep(ctx, rejectionRetryDelay) != nil:
			return nil
		}
		runParallel(addrs, func(addr string) { c.join(ctx, addr) })
	}
}

// rejectionError returns nil without any addresses.
func (c *Cluster) rejectionError(addrs []string) error {
	if len(addrs) == 0 {
		return nil
	}
	advice := "It uses the same data directory with another secret. Give all nodes the same --data and secret, and check PX_SECRET. " +
		"After a rotation, copy the current secret from a running node"
	if len(c.seeds) > 0 {
		advice = "The secret or --cluster differs, or --join is not the gossip address in a node's ready line. " +
			"On one host, give all nodes the same --data and secret, and omit --join. " + severalHostsAdvice
	}
	return fmt.Errorf("cannot join the cluster: %s rejected this node. %s", strings.Join(addrs, " and "), advice)
}

// rejectingPeers returns the addresses whose rejection of the last attempt must stop this node.
func (c *Cluster) rejectingPeers() (addrs []string) {
	if oldest, isOther := c.oldestOnSameStorage(); isOther {
		addrs = append(addrs, oldest) // Several new nodes with one wrong secret join each other.
	}
	if len(c.nodes.liveNodes()) <= 1 {
		for _, s := range c.seeds {
			addrs = append(addrs, s.addrs...)
		}
	}
	slices.Sort(addrs)
	return slices.DeleteFunc(slices.Compact(addrs), func(addr string) bool {
		_, hasRejected := c.rejections.Load(addr)
		return !hasRejected
	})
}

// oldestOnSameStorage returns the address of the running node that has used the data directory's rooms the longest, unless
// that is this one. It omits nodes that may have exited, because another cluster may then use their ports.
func (c *Cluster) oldestOnSameStorage() (addr string, isOther bool) {
	oldest := discoveryFile{Boot: c.Self().Boot}
	for _, file := range c.discoveryFiles(func(string) bool { return false }) {
		if c.opts.DirHasStorage && file.isFromThisHost() && file.Boot < oldest.Boot {
			oldest = file
		}
	}
	return oldest.Gossip, oldest.Gossip != ""
}

// hangsUpUnasked reports whether an address closes a connection on which nothing was sent. A node would wait for the
// request, whereas a proxy or a forwarded port does this while the node behind it is down.
func (c *Cluster) hangsUpUnasked(ctx context.Context, addr string) bool {
	conn, err := c.transport.dialWithin(ctx, addr, streamTimeout)
	if err != nil {
		return true
	}
	defer conn.Close()
	if err = conn.SetReadDeadline(time.Now().Add(silenceProbe)); err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
}

// IsRejected reports whether any node has rejected the last attempt to join it.
func (c *Cluster) IsRejected() bool {
	for range c.rejections.Range {
		return true
	}
	return false
}
