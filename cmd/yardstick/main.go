package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := newApp().RunContext(ctx, os.Args)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "yardstick:", err)
		os.Exit(1)
	}
}

func newApp() *cli.App {
	commands := []*cli.Command{serveNATSCommand()}
	for _, s := range scenarios() {
		commands = append(commands, s.command())
	}
	return &cli.App{
		Name: "yardstick", Usage: "compare px with NATS core and with JetStream", UsageText: "yardstick --px ./px --profile fanout --runs 5 --duration 5s",
		Flags: append(commonFlags(5),
			againstFlag(),
			&cli.BoolFlag{Name: "no-nats", Usage: "do not measure NATS core and JetStream"},
			profileFlag(loadProfiles()...),
			&cli.DurationFlag{Name: "warmup", Value: time.Second, Usage: "duration of traffic before the measurement"},
		),
		HideVersion:    true,
		ExitErrHandler: func(*cli.Context, error) {}, // main handles errors
		Action:         compare,
		Commands:       commands,
	}
}

// commonFlags returns the flags that all measurements share.
func commonFlags(runs int) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "px", Usage: "measure the px binary in `FILE` (default: built from this module)"},
		&cli.IntFlag{Name: "runs", Value: runs, Usage: "repeat every measurement `N` times"},
		&cli.DurationFlag{Name: "duration", Value: 5 * time.Second, Usage: "length of each measurement; tripled for the latency profile, whose p99 needs more samples"},
		&cli.BoolFlag{Name: "apart", Usage: "run the servers and the load generator on separate processors"},
		&cli.StringFlag{Name: "log", Usage: "`FILE` for px's logs", Value: os.DevNull},
	}
}

func againstFlag() cli.Flag {
	return &cli.StringFlag{Name: "against", Usage: "also measure the px binary in `FILE`, for comparison"}
}

func loadProfiles() []string { return []string{"fanout", "rooms", "small", "latency"} }

func profileFlag(defaults ...string) cli.Flag {
	return &cli.StringSliceFlag{Name: "profile", Usage: "`NAME` of a px stress load profile; may be repeated", Value: cli.NewStringSlice(defaults...)}
}
