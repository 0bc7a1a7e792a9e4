package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/load/stress"
)

// measureNoisyNeighbour measures the p99 latency of a quiet room while a large room is busy, first on the same server
// and then on another server on this machine. The second figure shows the cost of merely sharing CPUs.
func measureNoisyNeighbour(b *bench, f *metrics) error {
	for _, t := range alternate[target](b, b.pxCluster(1, ""), natsTarget{b.self}) {
		if err := b.measureNoisyNeighbour(t, f); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) measureNoisyNeighbour(t target, f *metrics) error {
	quiet, err := t.start(b.Context.Context)
	if err != nil {
		return err
	}
	defer quiet.stop()
	same, err := b.p99WithBusyRoom(quiet, quiet)
	if err != nil {
		return err
	}
	f.add(t.name()+" p99 us, busy room on the same server", same)
	busy, err := t.start(b.Context.Context)
	if err != nil {
		return err
	}
	defer busy.stop()
	another, err := b.p99WithBusyRoom(quiet, busy)
	if err != nil {
		return err
	}
	f.add(t.name()+" p99 us, busy room on another server", another)
	return nil
}

// p99WithBusyRoom runs the latency profile on one server while another process keeps a large room busy. Reading that
// room in this process would delay the measured readers.
func (b *bench) p99WithBusyRoom(quiet, busy runningTarget) (float64, error) {
	talk, err := start(b.Context.Context, os.Stderr, b.self, "talk", busy.kind, busy.addr)
	if err != nil {
		return 0, err
	}
	result, err := b.load(quiet, mustProfile("latency", b.Duration("duration")))
	talk.stop()
	if err == nil && !talk.Exit().Success() {
		err = fmt.Errorf("the process that keeps the large room busy failed: %s", talk.Exit())
	}
	return float64(result.Latency.P99), err
}

// busyRoomCommand returns the command that keeps a room busy until the process is terminated. It prints a line once all
// sessions have joined.
func busyRoomCommand() *cli.Command {
	return &cli.Command{
		Name: "talk", Hidden: true, HideHelpCommand: true, Usage: "keep one room busy; ADDR is the address of a px router or a NATS server", ArgsUsage: "px|nats ADDR",
		Flags: []cli.Flag{
			&cli.IntFlag{Name: "sessions", Value: 1000, Usage: "open `N` sessions"},
			&cli.BoolFlag{Name: "silent", Usage: "send no messages, and use a separate room for each session"},
		},
		Action: func(c *cli.Context) error {
			var d stress.Dialect = nats{c.Args().Get(1)}
			if c.Args().First() == "px" {
				d = stress.NewPx([]string{c.Args().Get(1)}, nil)
			}
			p := mustProfile("fanout", time.Hour)
			p.Prefix, p.Sessions, p.Window, p.Rate = "busy", c.Int("sessions"), 0, 50
			if c.Bool("silent") {
				p.Prefix, p.Rooms, p.Rate = "silent", p.Sessions, 0
			}
			ready := false
			_, err := stress.Run(c.Context, d, p, stress.Options{Progress: func(p stress.Progress) {
				if p.Phase == "measure" && !ready {
					ready = true
					fmt.Fprintln(c.App.Writer, "ready")
				}
			}})
			if errors.Is(err, context.Canceled) {
				return nil
			}
			return err
		},
	}
}
