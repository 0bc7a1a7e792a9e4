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
		{"neighbour", "p99 latency in one room while a second room of 1,000 sessions is busy, first on the same server and then on another", nil, measureNoisyNeighbour},
		{"spread", "CPU time of 4 shards compared with 1 shard, under the same load over 24 rooms", []cli.Flag{
			&cli.Float64Flag{Name: "rate", Value: 500, Usage: "send `N` messages per second in total, both to the 1-shard and to the 4-shard cluster"},
		}, spreadLoad},
		{"scale", "CPU time of the busiest of 2, 4 and 8 shards compared with 1 shard, under skewed load, before and after px rebalance",
			[]cli.Flag{scaleRateFlag()}, measureScaling},
		{"weights", "CPU time of storing a message and of delivering it, by which px rebalance weights the load",
			[]cli.Flag{scaleRateFlag()}, measureWeights},
		{"history", "CPU time per message in a room of 1,000,000 messages compared with a new room", nil, measureLongHistory},
		{"opening", "how long a shard takes to start with 1,000,000 stored messages, and to return the history of a room that is not in memory yet", nil, measureColdStart},
		{"search", "how long it takes to find a word among 1,000,000 messages, in one room or spread over 50 rooms, and how searches affect chat latency", []cli.Flag{
			&cli.StringFlag{Name: "against", Usage: "compare this build's three-word search with a one-word search by the px binary in `FILE`"},
		}, searchRooms},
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
		{"relay", "3,000 relayed clients compared with 3,000 direct clients: CPU time per message, and memory per user", nil, measureRelayCost},
		{"silence", "how CPU time per message changes with idle users on the same router, and with users who sync their read positions", []cli.Flag{
			&cli.BoolFlag{Name: "public", Value: true, Usage: "relay all clients through the router"},
			&cli.IntFlag{Name: "silent", Value: 4000, Usage: "connect `N` idle users, each in a separate room"},
			&cli.IntFlag{Name: "readers", Value: 1000, Usage: "connect `N` users who read the measured room"},
		}, measureIdleUserCost},
		{"tls", "CPU time per delivery in each load profile, with TLS compared with plaintext", []cli.Flag{profileFlag(loadProfiles()...)}, compareTLS},
		{"replicated", "px on three machines compared with plain JetStream with three replicas, in one stream and in eight", []cli.Flag{
			profileFlag("small", "rooms"),
			againstFlag(),
		}, compareReplicated},
		{"slow", "messages stored and the longest wait while one or all of three machines are throttled, compared with plain JetStream",
			[]cli.Flag{&cli.IntSliceFlag{
				Name: "percent", Value: cli.NewIntSlice(50, 20, 10, 5), Usage: "let the servers run `N` percent of the time; may be repeated",
			}}, measureSlowMachines},
		{"paused", "room moves and the longest wait while one of three machines is paused half of the time", []cli.Flag{
			&cli.DurationFlag{Name: "shortest", Value: time.Second, Usage: "length of the shortest pause"},
			&cli.DurationFlag{Name: "longest", Value: 4 * time.Second, Usage: "length of the longest pause"},
		}, measurePausedMachine},
		{"start", "time and CPU time until many shards that start at once agree on the table, room moves and the longest wait",
			[]cli.Flag{shardCountsFlag(16, 32, 64, 100), againstFlag()}, measureStart},
		{"failover", "the longest wait of a message when a shard is killed or frozen",
			[]cli.Flag{shardCountsFlag(3, 32), againstFlag()}, measureFailover},
		{"overload", "messages stored and memory at twice and ten times the capacity, on three machines and on SQLite", nil, measureOverload},
	}
}

// storedMessages is the number of messages in the stores of the long-history, cold-start and search scenarios.
const storedMessages = 1_000_000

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
