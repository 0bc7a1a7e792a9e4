package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/load/stress"
)

// compare measures the profiles on px, NATS core, JetStream and the --against build of px, alternating between them.
func compare(c *cli.Context) error {
	if c.Int("runs") < 1 {
		return errors.New("--runs must be at least 1")
	}
	b, done, err := newBench(c)
	if err != nil {
		return err
	}
	defer done()
	targets := b.targets()
	for _, name := range c.StringSlice("profile") {
		p, err := stress.Named(name)
		if err != nil {
			return err
		}
		p.Duration = c.Duration("duration")
		if name == "latency" {
			p.Duration *= 3
		}
		if p.Warmup > 0 {
			p.Warmup = c.Duration("warmup")
		}
		var ratios metrics
		for b.turn = range c.Int("runs") {
			results, err := b.runEach(targets, p)
			if err != nil {
				return err
			}
			ratios.addRatios("", results)
		}
		ratios.print()
	}
	return nil
}

// runEach measures a profile once on each target, and returns the results by target name. Each repetition begins with a
// different target, because the target measured before may leave the machine busy for a moment.
func (b *bench) runEach(targets []target, p stress.Profile) (map[string]*stress.Result, error) {
	if b.turn == 0 {
		printHead(os.Stdout, p.Name)
	}
	results := map[string]*stress.Result{}
	for i := range targets {
		t := targets[(b.turn+i)%len(targets)]
		result, err := b.run(t, p)
		if err != nil {
			return nil, fmt.Errorf("%s, %s: %w\n%v", p.Name, t.name(), err, result.Faults)
		}
		results[t.name()] = &result
		printRow(os.Stdout, b.turn+1, t.name(), &result)
	}
	return results, nil
}

// targets lists what compare measures, px first.
func (b *bench) targets() []target {
	targets := []target{b.pxCluster(1, "")}
	if !b.Bool("no-nats") {
		targets = append(targets, natsTarget{b.self}, singleJetStreamTarget{b.self})
	}
	if path := b.String("against"); path != "" {
		other := b.pxCluster(1, "")
		other.label, other.path = "against", path
		targets = append(targets, other)
	}
	return targets
}
