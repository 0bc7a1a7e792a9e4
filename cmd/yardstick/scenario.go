package main

import (
	"fmt"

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
		{"neighbour", "p99 in a room while a room of 1,000 sessions is busy, on the same server and on another", nil, measureNoisyNeighbour},
		{"spread", "CPU of 4 shards compared with 1, under the same load over 24 rooms", []cli.Flag{
			&cli.Float64Flag{Name: "rate", Value: 500, Usage: "`N` messages a second to the one shard, and as many to the 4 together"},
		}, spreadLoad},
		{"history", "CPU of a message in a room of 1,000,000 messages compared with a new room", nil, measureLongHistory},
		{"opening", "how long a shard takes to start on a store of 1,000,000 messages, and to respond in a room that is not loaded", nil, measureColdStart},
		{"search", "how long it takes to find a word among 1,000,000 messages of one room, and of 50, and how searches affect chat latency", []cli.Flag{
			&cli.StringFlag{Name: "against", Usage: "`FILE` of another build of px, whose search for one word is compared with this build's for three"},
		}, searchRooms},
		{"relay", "3,000 relayed clients compared with 3,000 direct clients: CPU of a message, and memory", nil, measureRelayCost},
		{"silence", "CPU of a message with idle users on the same router, and with readers who report read positions", []cli.Flag{
			&cli.BoolFlag{Name: "public", Value: true, Usage: "relay all clients through the router"},
			&cli.IntFlag{Name: "silent", Value: 4000, Usage: "`N` idle users, each in another room"},
			&cli.IntFlag{Name: "readers", Value: 1000, Usage: "`N` readers in the room of the message"},
		}, measureIdleUserCost},
		{"tls", "CPU of the profiles with TLS compared with plaintext", []cli.Flag{profileFlag()}, compareTLS},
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
