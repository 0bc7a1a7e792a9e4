package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/stress"
)

// scenario is a subcommand that measures more than one profile on one server. run performs one turn.
type scenario struct {
	name, usage string
	flags       []cli.Flag
	run         func(*bench, *findings) error
}

func scenarios() []scenario {
	return []scenario{
		{"neighbour", "p99 in a room while a room of 1,000 sessions is busy, on the same server and on another", nil, neighbour},
		{"spread", "CPU of 4 shards together beside that of 1, under the same load over 24 rooms", []cli.Flag{
			&cli.Float64Flag{Name: "rate", Value: 500, Usage: "`N` messages a second to the one shard, and as many to the 4 together"},
		}, spreadLoad},
		{"history", "CPU of a message in a room of 1,000,000 messages beside that in a new one", nil, history},
		{"opening", "how long a shard takes to start on a store of 1,000,000 messages, and to answer in a room not open", nil, opening},
		{"search", "how long it takes to find a word among 1,000,000 messages of one room, and of 50, and what searches cost those who talk", nil, searchRooms},
		{"relay", "a room of 3,000 people at a router beside one of as many at its owner: CPU of a message, and memory", nil, relay},
		{"silence", "CPU of a message beside people who say nothing at the same router, and where all read along", []cli.Flag{
			&cli.BoolFlag{Name: "public", Value: true, Usage: "people reach the router alone"},
			&cli.IntFlag{Name: "silent", Value: 4000, Usage: "`N` silent people, each in another room"},
			&cli.IntFlag{Name: "readers", Value: 1000, Usage: "`N` people who read along in the room of the message"},
		}, silence},
		{"tls", "CPU of the profiles under TLS, with a certificate made for it, beside that without", []cli.Flag{profileFlag()}, compareTLS},
	}
}

// storedMessages is the number of messages in the stores of the history, opening and search scenarios.
const storedMessages = 1_000_000

func (s scenario) command() *cli.Command {
	return &cli.Command{Name: s.name, Usage: s.usage, Flags: append(commonFlags(3), s.flags...), HideHelpCommand: true, Action: func(c *cli.Context) error {
		b, done, err := newBench(c)
		if err != nil {
			return err
		}
		defer done()
		var f findings
		for b.turn = range c.Int("runs") {
			if err := s.run(b, &f); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		f.print()
		return nil
	}}
}

// findings holds a scenario's metrics in the order in which they were first added.
type findings []finding

// finding is one metric, with a value for each turn.
type finding struct {
	name   string
	values []float64
}

func (f *findings) add(name string, value float64) {
	i := slices.IndexFunc(*f, func(x finding) bool { return x.name == name })
	if i < 0 {
		i = len(*f)
		*f = append(*f, finding{name: name})
	}
	(*f)[i].values = append((*f)[i].values, value)
}

func (f *findings) print() {
	for _, x := range *f {
		low, middle, high := minMedianMax(slices.Clone(x.values))
		fmt.Printf("%-52s median %10.4g   min %10.4g   max %10.4g  ", x.name, middle, low, high)
		for _, v := range x.values {
			fmt.Printf(" %.4g", v)
		}
		fmt.Println()
	}
}

// alternate returns its arguments, swapped in every other turn, so that neither is always measured first.
func alternate[T any](b *bench, first, second T) []T {
	if b.turn%2 == 1 {
		return []T{second, first}
	}
	return []T{first, second}
}

// spreadLoad measures the same load on one shard and on four. Both run simultaneously, so that the machine's other
// load, which changes within a minute, affects both equally.
func spreadLoad(b *bench, f *findings) error {
	const many, runs = 4, 3
	p := mustProfile("rooms", b.Duration("duration"))
	p.Window, p.Rate = 0, b.Float64("rate")
	counts := alternate(b, 1, many)
	clusters := make([]running, len(counts))
	for i, n := range counts {
		r, err := b.cluster(n, "").start(b.Context.Context)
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
	f.add("4 shards / 1, CPU of a delivery", cpu[many]/cpu[1])
	return nil
}

// history compares the cost of messages in a new room and in one with a long history.
func history(b *bench, f *findings) error {
	store := filepath.Join(b.dir, "long")
	if b.turn == 0 {
		if err := fill(b.Context.Context, store, []string{"stress-0"}, storedMessages, numberedText); err != nil {
			return err
		}
	}
	p := mustProfile("small", b.Duration("duration"))
	p.Rooms, p.Sessions = 1, 5
	cpu := map[string]float64{} // CPU per delivery, by store
	for _, s := range alternate(b, "", store) {
		r, err := b.run(b.cluster(1, s), p)
		if err != nil {
			return err
		}
		cpu[s] = r.CPU
	}
	f.add("long / new, CPU of a delivery", cpu[store]/cpu[""])
	return nil
}
