package memlog

import (
	"context"
	"fmt"
	"slices"

	"positivity-exchange/shard/roomlog"
)

// Owner reads a partition's owner record.
func (l *Log) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	if err := l.lock(ctx); err != nil {
		return roomlog.Owner{}, err
	}
	defer l.store.mu.Unlock()
	if p := l.store.partitions[partition]; p != nil {
		return p.owner, nil
	}
	return roomlog.Owner{}, nil
}

// Acquire replaces the partition's owner record "from" with "to", under a new epoch.
func (l *Log) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	if err := l.lock(ctx); err != nil {
		return roomlog.Owner{}, err
	}
	defer l.store.mu.Unlock()
	p := l.store.partitions[partition]
	if p == nil {
		p = &partitionData{rooms: map[string]*room{}}
		l.store.partitions[partition] = p
	}
	now := p.owner
	if now.Epoch != from.Epoch || now.Boot != from.Boot || now.Epoch != 0 && now.Released != from.Released {
		return roomlog.Owner{}, fmt.Errorf("%w: epoch %d of %s", roomlog.ErrConflict, now.Epoch, now.Name)
	}
	p.acquired++
	p.owner = roomlog.Owner{Epoch: max(now.Epoch+1, to.Epoch), Name: to.Name, Boot: to.Boot, Addr: to.Addr}
	return p.owner, l.writeResult()
}

// Release gives the partition up.
func (l *Log) Release(ctx context.Context, partition int, epoch uint64, r roomlog.Release) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	p := l.store.partitions[partition]
	if p == nil || p.owner.Epoch != epoch || p.owner.Released {
		return roomlog.ErrFenced
	}
	p.owner.Released, p.owner.NextName, p.owner.NextAddr, p.owner.Handover = true, r.NextName, r.NextAddr, slices.Clone(r.Handover)
	return l.writeResult()
}
