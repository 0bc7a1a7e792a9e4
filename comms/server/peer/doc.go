// Package peer sends requests from one cluster node to a shard. It keeps one connection to each shard's client port,
// which carries partition handoffs, status requests, room lists and account changes. A broken connection also tells
// the node that the shard may be down. Acting on the responses is left to the caller. Start with pool.go.
//
// Each connection has one reader goroutine. Pool.Close closes all connections and waits for their goroutines.
package peer
