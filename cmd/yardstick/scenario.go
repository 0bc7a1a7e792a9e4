package main

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"
)

// scenario is a subcommand for a measurement that needs more than applying one workload profile to one server. Its run
// function performs one repetition.
type scenario struct {
	name, usage string
	flags       []cli.Flag
	run         func(*bench, *metrics) error
}

func scenarios() []scenario {
	return []scenario{
		{"company", "CPU time, duration and requests of searches in five years of a company's history", []cli.Flag{
			&cli.StringFlag{Name: "size", Value: "small", Usage: "`SIZE` of the company: tiny, small or large"},
			&cli.DurationFlag{Name: "wait", Value: 2 * time.Minute, Usage: "time from the start to the first search"},
			againstFlag(),
			&cli.BoolFlag{Name: "growth", Usage: "instead, compare everyday actions at a usual size and at ten times that"},
			&cli.StringFlag{Name: "dimension", Usage: "with --growth, multiply only `NAME`, which is a column of the table"},
			&cli.Uint64Flag{Name: "seed", Value: 1, Usage: "with --growth, generate the history from the seed `N`"},
		}, searchCompany},
		{"age", "time, CPU time, bytes read and memory of everyday actions and bulk jobs, after years of history", ageFlags(), measureAge},
		{"grow", "each machine's CPU time, disk, memory and traffic as three machines grow to six and nine, under one load", growFlags(), measureGrowth},
		{"replicated", "px on three machines compared with plain JetStream with three replicas, in one stream and in eight", []cli.Flag{
			profileFlag("small", "rooms"),
			againstFlag(),
		}, compareReplicated},
	}
}

func (s scenario) command() *cli.Command {
	return &cli.Command{Name: s.name, Usage: s.usage, Flags: append(commonFlags(3), s.flags...), HideHelpCommand: true, Action: func(c *cli.Context) error {
		b, done, err := newBench(c)
		if err != nil {
			return err
		}
		defer done()
		var f metrics
		for b.turn = range c.Int("runs") {
			if err := s.run(b, &f); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		f.print()
		return nil
	}}
}

// alternate returns its arguments, swapped in every other repetition, so that neither is always measured first.
func alternate[T any](b *bench, first, second T) []T {
	if b.turn%2 == 1 {
		return []T{second, first}
	}
	return []T{first, second}
}
