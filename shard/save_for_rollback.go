package shard

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// Releasing a partition saves its read positions in the format of older releases, so that a rollback keeps them. When all
// machines stop, however, the last one has no majority and cannot release anything. Each shard therefore saves its
// partitions as soon as any shard begins to leave, while that shard's store is still running.

// rollbackSavesAtOnce is how many partitions are saved concurrently. The other machines may stop within a second.
const rollbackSavesAtOnce = 16

// saveWhenShardsLeave saves the partitions each time a shard leaves the partition table, until ctx ends.
func (s *Server) saveWhenShardsLeave(ctx context.Context) {
	log, ok := s.opts.Log.(roomlog.RollbackSaver)
	if !ok {
		return
	}
	changed, stop := s.opts.Gossip.Watch()
	defer stop()
	var before []membership.Member
	for {
		after := s.opts.Gossip.Table().Shards()
		hasLeft := func(former membership.Member) bool {
			return !slices.ContainsFunc(after, func(m membership.Member) bool { return m.Boot == former.Boot })
		}
		if slices.ContainsFunc(before, hasLeft) {
			s.saveForRollback(ctx, log)
		}
		before = after
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

func (s *Server) saveForRollback(ctx context.Context, log roomlog.RollbackSaver) {
	var saves errgroup.Group
	saves.SetLimit(rollbackSavesAtOnce)
	for _, held := range s.manager.Held() {
		saves.Go(func() error { return log.SaveForRollback(ctx, held.Partition, held.Epoch) })
	}
	if err := saves.Wait(); err != nil {
		s.logger.Debug("cannot store read positions for older releases", "err", err)
	}
}

// saveAfterCrash acquires and saves a partition that its last owner could not save.
func (s *Server) saveAfterCrash(ctx context.Context, id int) error {
	log, ok := s.opts.Log.(roomlog.RollbackSaver)
	if !ok {
		return nil
	}
	if has, err := log.HasUnsaved(ctx, id); !has {
		return err
	}
	p, err := s.acquirePartition(ctx, id)
	if err != nil {
		return err
	}
	return log.SaveForRollback(ctx, id, p.epoch)
}
