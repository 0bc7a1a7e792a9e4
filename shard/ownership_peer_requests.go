package shard

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/shard/ownership"
)

// NewPeers returns an ownership.Peers that calls other shards through pool. name and boot identify this shard and its
// process instance.
func NewPeers(pool *peer.Pool, name, boot string) ownership.Peers {
	return peers{pool, name, boot}
}

// peers asks other shards to release or accept a partition.
type peers struct {
	pool       *peer.Pool // connections to other nodes
	name, boot string     // this shard's stable name and process instance ID
}

// Yield implements ownership.Peers.
func (p peers) Yield(ctx context.Context, addr string, partition int) (string, error) {
	e, err := p.pool.Call(ctx, addr, comms.Yield{Partition: partition, Name: p.name, Boot: p.boot})
	if err != nil {
		return "", err
	}
	return e.(comms.Yielded).Answer, nil
}

// Offer implements ownership.Peers.
func (p peers) Offer(ctx context.Context, addr string, partition int, draining bool) (bool, error) {
	e, err := p.pool.Call(ctx, addr, comms.Offer{Partition: partition, Draining: draining})
	if err != nil {
		return false, err
	}
	return e.(comms.Offered).OK, nil
}

// HeartbeatGap implements ownership.Peers.
func (p peers) HeartbeatGap(ctx context.Context, addr string) (gap time.Duration, err error) {
	e, err := p.pool.Call(ctx, addr, comms.Status{})
	if err != nil {
		return 0, err
	}
	for _, m := range e.(comms.StatusReport).Members { // A shard lists only itself.
		gap = time.Duration(m.HeartbeatGap) * time.Millisecond
	}
	return gap, nil
}
