package main

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/stress"
)

// BenchmarkTop measures what an open px top costs beside 200 shards in one process, in which somebody talks. In each turn it is
// open for some time, and then stopped for as long. The figures are medians of the turns.
func BenchmarkTop(b *testing.B) {
	const turn = 12 * time.Second
	dir := b.TempDir()
	up := start(b, "up", "--no-client", "--shards", "200", "--data", dir, "--listen", freeAddr(b), "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	router := up.cmd.Args[slices.Index(up.cmd.Args, "--listen")+1]
	defer talkEverywhere(b, router)()
	w := newTerminal(b).open("top", 160, 50, "exec "+binary+" top --router "+router+" --data "+dir)
	w.seeText("200 shards")
	pids := []int{up.cmd.Process.Pid, w.pid()}
	spend := func(top syscall.Signal) (processors float64) {
		syscall.Kill(pids[1], top)        //nolint:errcheck // UsageOf tells if it has ended
		before, _ := stress.UsageOf(pids) //nolint:errcheck // the same
		began := time.Now()
		pass(b.Context(), turn)
		after, err := stress.UsageOf(pids)
		if err != nil {
			b.Skip(err)
		}
		return float64(after.CPU-before.CPU) / float64(time.Since(began))
	}
	spend(syscall.SIGCONT) // the members still find one another
	var ratios, closed []float64
	for b.Loop() {
		without := spend(syscall.SIGSTOP)
		ratios, closed = append(ratios, spend(syscall.SIGCONT)/without), append(closed, without)
	}
	b.Logf("processors without px top: %.3f; with it, times that: %.3f", closed, ratios)
	b.ReportMetric(slices.Sorted(slices.Values(ratios))[len(ratios)/2], "with/without")
	b.ReportMetric(slices.Sorted(slices.Values(closed))[len(closed)/2], "processors")
}
