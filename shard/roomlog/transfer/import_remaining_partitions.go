package transfer

import (
	"context"
	"sync"
)

// finishConcurrency is the number of partitions that finishRemaining handles at once.
const finishConcurrency = 16

// finishRemaining calls end for every partition that the import has not finished, each with its own importer. The
// calls run concurrently, because they mostly wait for the disk or for NATS servers.
func (i *importer) finishRemaining(ctx context.Context, end func(ctx context.Context, worker *importer, partition int) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	others := make(chan int)
	var ending sync.WaitGroup
	for range finishConcurrency {
		ending.Go(func() {
			for p := range others {
				worker := &importer{log: i.log, opts: i.opts, boot: i.boot, total: newTotalSum(), finished: map[int]bool{}}
				if ctx.Err() != nil {
					continue
				}
				if err := end(ctx, worker, p); err != nil {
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
// used that partition after the export.
func (i *importer) finishUnused(ctx context.Context, worker *importer, partition int) error {
	if err := worker.beginPartition(ctx, partition); err != nil {
		return err
	}
	nothing := worker.sum.endLine(partition)
	return worker.endPartition(ctx, &nothing)
}
