package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// A node that starts with the wrong secret would be a cluster of its own, and a shard would take all partitions. It stops
// instead if its seeds keep rejecting it. Silent seeds may merely not be up yet. Discovery files prove nothing either,
// because another cluster may use a dead node's port.

const (
	// A seed that is just stopping hangs up too, so a rejection must be repeated.
	rejectionRetries, rejectionRetryDelay = 4, 500 * time.Millisecond

	severalHostsAdvice = "All nodes must share their storage, which a data directory provides on only one host. " +
		"For several hosts, run px up --peers on each: see px help clustering. " +
		"With your own NATS servers, give all nodes the same --store and secret, " +
		"and set --gossip HOST:PORT and --listen to addresses that other hosts can reach"
)

// checkNotRejected returns an error if this node stays alone while seeds reject it. It must follow a call of rejoin.
func (c *Cluster) checkNotRejected(ctx context.Context) error {
	for retries := 0; ; retries++ {
		addrs := c.rejectingSeeds()
		switch {
		case len(addrs) == 0 || len(c.nodes.liveNodes()) > 1 || c.opts.OutlastsRejection:
			return nil
		case retries == rejectionRetries:
			return fmt.Errorf("cannot join the cluster: %s rejected this node. The secret or --cluster differs, "+
				"or --join is not the gossip address in a node's ready line. On one host, give all nodes the same --data "+
				"and secret, and omit --join. %s", strings.Join(addrs, " and "), severalHostsAdvice)
		case ctxtime.Sleep(ctx, rejectionRetryDelay) != nil:
			return nil
		}
		runParallel(addrs, func(addr string) { c.join(ctx, addr) })
	}
}

func (c *Cluster) rejectingSeeds() (addrs []string) {
	for _, s := range c.seeds {
		for _, addr := range s.addrs {
			if _, hasRejected := c.rejections.Load(addr); hasRejected {
				addrs = append(addrs, addr)
			}
		}
	}
	slices.Sort(addrs)
	return slices.Compact(addrs)
}

// IsRejected reports whether any node has rejected the last attempt to join it.
func (c *Cluster) IsRejected() bool {
	for range c.rejections.Range {
		return true
	}
	return false
}
