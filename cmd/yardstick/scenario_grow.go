package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/resources/ctxtime"
)

// Each added machine should take its share of every cost. This scenario gives clusters of several sizes the same history
// and the same load, and reports what one machine spends.

func growFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{
			Name: "layout", Value: cli.NewStringSlice("3", "6", "9", "3+3"),
			Usage: "run `N` machines with a store, or N+M with M more that have none; may be repeated",
		},
		&cli.IntSliceFlag{Name: "messages", Value: cli.NewIntSlice(100_000), Usage: "store `N` messages; may be repeated"},
		&cli.Float64Flag{Name: "rate", Value: 200, Usage: "send `N` messages per second; the largest layout must leave spare CPU time"},
		&cli.DurationFlag{Name: "wait", Value: scanTime, Usage: "time from the end of the indexing to the measurements"},
		&cli.BoolFlag{Name: "export", Usage: "also measure the latency during an export"},
		&cli.StringFlag{Name: "against", Usage: "also measure the px binary in `FILE`, for comparison"},
		historyCacheFlag(),
	}
}

// measureGrowth measures each binary, history and layout, and relates all others to the first.
func measureGrowth(b *bench, f *metrics) error {
	binaries := []string{b.px}
	if path := b.String("against"); path != "" {
		binaries = alternate(b, b.px, path)
	}
	var runs []*growRun
	for _, px := range binaries {
		for _, messages := range b.IntSlice("messages") {
			for _, layout := range b.StringSlice("layout") {
				run := &growRun{bench: b, ctx: b.Context.Context, name: fmt.Sprint(layout, " machines, ", messages)}
				if px != b.px {
					run.name = "against, " + run.name
				}
				run.cluster = &agedCluster{storage: onMachines, px: px, dir: filepath.Join(b.dir, "grown"), logTo: b.logTo}
				if err := run.measure(layout, messages); err != nil {
					f.print()
					return fmt.Errorf("%s: %w", run.name, err)
				}
				for _, m := range run.results {
					f.add(run.name+": "+m.name, run.results.median(m.name))
				}
				runs = append(runs, run)
			}
		}
	}
	first := runs[slices.IndexFunc(runs, func(run *growRun) bool { return run.cluster.px == b.px })]
	for _, run := range runs {
		for _, m := range run.results {
			if base := first.results.median(m.name); run != first && base > 0 {
				f.add(run.name+" / first: "+m.name, run.results.median(m.name)/base)
			}
		}
	}
	return nil
}

// growRun measures one layout with one history.
type growRun struct {
	*bench
	ctx     context.Context
	name    string
	cluster *agedCluster
	user    *client.Session
	results metrics
}

func parseLayout(layout string) (stores, others int, err error) {
	first, second, hasOthers := strings.Cut(layout, "+")
	stores, err = strconv.Atoi(first)
	if hasOthers && err == nil {
		others, err = strconv.Atoi(second)
	}
	if err != nil || stores < replicas || others < 0 {
		return 0, 0, fmt.Errorf("invalid layout %q: use N or N+M, with N at least %d", layout, replicas)
	}
	return stores, others, nil
}

func (r *growRun) measure(layout string, messages int) error {
	stores, others, err := parseLayout(layout)
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.cluster.dir)
	if err := r.cluster.restore(r.ctx, r.String("cache"), messages); err != nil {
		return err
	}
	defer r.cluster.kill()
	if err := r.cluster.start(r.ctx); err != nil {
		return err
	}
	if r.user, err = r.cluster.signIn(r.ctx, companyUser); err != nil {
		return err
	}
	defer r.user.Close()
	if err := r.grow(stores, others); err != nil {
		return err
	}
	if err := ctxtime.Sleep(r.ctx, r.Duration("wait")); err != nil {
		return err
	}
	if err := r.measureCosts(); err != nil {
		return err
	}
	if err := r.measureOpening(stores); err != nil || !r.Bool("export") {
		return err
	}
	return r.measureExport()
}

// measureCosts measures the machines while they are idle, and then under the load.
func (r *growRun) measureCosts() error {
	idle := usageMeter{servers: r.cluster.servers}
	idle.sample()
	if err := ctxtime.Sleep(r.ctx, 4*r.Duration("duration")); err != nil {
		return err
	}
	idle.sample()
	loaded := usageMeter{servers: r.cluster.servers}
	result, err := r.applyLoad(loaded.sample)
	if err := cmp.Or(err, idle.err, loaded.err); err != nil {
		return err
	}
	var machines metrics
	for i, p := range r.cluster.servers {
		stored, err := storedBytes(r.cluster.config(i).Data, p.pid())
		if err != nil {
			return err
		}
		machines.add("disk, MB", float64(stored)/1e6)
		machines.add("idle CPU, ms/s", idle.cpu(i))
		machines.add("CPU, ms/s", loaded.cpu(i))
		machines.add("CPU less idle, ms/s", loaded.cpu(i)-idle.cpu(i))
		machines.add("peak memory, MB", float64(loaded.last[i].PeakMemory)/1e6)
		machines.add("traffic, kB/s read", loaded.bytesRead(i)/1e3)
	}
	for _, m := range machines {
		var sum float64
		for _, value := range m.values {
			sum += value
		}
		r.results.add("mean "+m.name, sum/float64(len(m.values)))
		r.results.add("busiest "+m.name, slices.Max(m.values))
	}
	r.results.add("cores of all machines", result.CPUCores)
	r.results.add("cores of other programs", result.Strangers)
	r.results.add("p99 ms", float64(result.Latency.P99)/1e3)
	return nil
}

// applyLoad sends messages in 300 rooms of 20 users. It calls tick once a second after the warm-up.
func (r *growRun) applyLoad(tick func()) (stress.Result, error) {
	p := mustProfile("latency", 4*r.Duration("duration"))
	p.Rooms, p.Sessions, p.Joins, p.Senders = 300, 300, 20, 1
	p.Rate, p.Warmup = r.Float64("rate"), 2*r.Duration("duration")
	opts := stress.Options{Progress: func(progress stress.Progress) {
		if progress.Phase == "measure" {
			tick()
		}
	}}
	for _, server := range r.cluster.servers {
		opts.Pids = append(opts.Pids, server.pid())
	}
	return stress.Run(r.ctx, stress.NewPx([]string{machineAddr(0)}, nil), p, opts)
}

// measureOpening opens the quiet rooms. A machine without a store reads them from another machine.
func (r *growRun) measureOpening(stores int) error {
	for n := range quietRooms {
		for _, room := range []string{quietRoom(n), quietConversation(n)} {
			began := time.Now()
			if err := openQuietRoom(r.ctx, r.user, room); err != nil {
				return err
			}
			took := ms(time.Since(began))
			at, err := r.user.Where(r.ctx, room)
			if err != nil {
				return err
			}
			if machineOf(at.Addr) < stores {
				r.results.add("opening on a store, ms", took)
			} else {
				r.results.add("opening without a store, ms", took)
			}
		}
	}
	return nil
}

func (r *growRun) measureExport() error {
	var exporting errgroup.Group
	result, err := r.applyLoad(sync.OnceFunc(func() {
		exporting.Go(func() error {
			_, err := r.cluster.run(r.ctx, "export", filepath.Join(r.cluster.dir, "export.jsonl"))
			return err
		})
	}))
	r.results.add("p99 ms during an export", float64(result.Latency.P99)/1e3)
	return errors.Join(err, exporting.Wait())
}
