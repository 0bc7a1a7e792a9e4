package main

import (
	"errors"
	"sync"

	"positivity-exchange/cmd/internal/load/stress"
)

// spreadLoad measures the same load on one shard and on four. Both run simultaneously, so that the machine's other
// load, which changes within a minute, affects both equally.
func spreadLoad(b *bench, f *metrics) error {
	const many, runs = 4, 3
	p := mustProfile("rooms", b.Duration("duration"))
	p.Window, p.Rate = 0, b.Float64("rate")
	counts := alternate(b, 1, many)
	clusters := make([]runningTarget, len(counts))
	for i, n := range counts {
		r, err := b.pxCluster(n, "").start(b.Context.Context)
		if err != nil {
			return err
		}
		defer r.stop()
		clusters[i] = r
	}
	cpu := map[int]float64{} // CPU per delivery, summed over the runs, by shard count
	for range runs {
		results, errs := make([]stress.Result, len(counts)), make([]error, len(counts))
		var wg sync.WaitGroup
		for i, r := range clusters {
			wg.Go(func() { results[i], errs[i] = b.load(r, p) })
		}
		wg.Wait()
		if err := errors.Join(errs...); err != nil {
			return err
		}
		for i, n := range counts {
			cpu[n] += results[i].CPU
		}
	}
	f.add("CPU per delivery, 4 shards / 1 shard", cpu[many]/cpu[1])
	return nil
}
