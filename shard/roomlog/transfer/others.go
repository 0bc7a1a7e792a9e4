package transfer

import (
	"context"
	"sync"
)

// finishConcurrency is the number of partitions that finishRemaining handles at once.
const othersAtOnce = 16

// finishRemaining calls end for every partition that the import has not finished, each with its own importer. The
// calls run concurrently, because they mostly wait for the disk or for NATS servers.
func (i *importer) endOthers(ctx context.Context, end func(ctx context.Context, alone *importer, partition int) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	others := make(chan int)
	var ending sync.WaitGroup
	for range othersAtOnce {
		ending.Go(func() {
			for p := range others {
				alone := &importer{log: i.log, opts: i.opts, boot: i.boot, total: newTotalSum(), finished: map[int]bool{}}
				if ctx.Err() != nil {
					continue
				}
				if err := end(ctx, alone, p); err != nil {
					stop(err) // the first error wins
				}
			}
		})
	}
	for p := range i.opts.Partitions {
		if !i.finished[p] {
			others <- p
		}
	}
	close(others)
	ending.Wait()
	return context.Cause(ctx)
}

// finishUnused gives a new epoch to a partition that is absent from the export, because the source cluster may have
// used it since.
func (i *importer) endUnused(ctx context.Context, alone *importer, partition int) error {
	if err := alone.beginPartition(ctx, partition); err != nil {
		return err
	}
	nothing := alone.sum.end(partition)
	return alone.endPartition(ctx, &nothing)
}
