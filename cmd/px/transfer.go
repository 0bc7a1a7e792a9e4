package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

func transferFlags() []cli.Flag {
	return append([]cli.Flag{
		dataFlag("data `DIR` of the cluster, which has the SQLite files"),
		flag("log-level", "warn", "debug, info, warn or error; logs go to standard error"),
	}, storeFlags()...)
}

func exportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Usage: "write all rooms to a file of JSON lines", UsageText: "px export [OPTIONS] FILE\nexample: px export rooms.jsonl",
		Description: "FILE may be - for standard output. The cluster may run meanwhile, or be stopped.\n" +
			"If it is interrupted, the same command continues the FILE; to standard output it starts over.",
		Flags: append(transferFlags(), &cli.IntSliceFlag{
			Name: "leave-out", Usage: "skip partition `N`, whose file is damaged; may be repeated",
		}),
		Action: func(c *cli.Context) error {
			if err := oneArg(c); err != nil {
				return err
			}
			for _, p := range c.IntSlice("leave-out") {
				if p < 0 || p >= membership.Partitions {
					return usagef("--leave-out %d: there are partitions 0 to %d", p, membership.Partitions-1)
				}
			}
			return runTransfer(c, "exported", openExistingLog, func(ctx context.Context, log roomlog.Log, path string, opts transfer.Options) (transfer.Summary, error) {
				if err := requireRooms(ctx, log); err != nil {
					return transfer.Summary{}, err
				}
				opts.LeaveOut = c.IntSlice("leave-out")
				var sum transfer.Summary
				var err error
				if path == "-" {
					sum, err = transfer.Export(ctx, log, os.Stdout, opts)
				} else {
					sum, err = transfer.ExportFile(ctx, log, path, opts)
				}
				if errors.Is(err, roomlog.ErrDamaged) {
					err = fmt.Errorf("%w (all other partitions are exported with --leave-out N)", err)
				}
				return sum, err
			})
		},
	}
}

func importCommand() *cli.Command {
	return &cli.Command{
		Name: "import", Usage: "load an export into a new, empty cluster", UsageText: "px import [OPTIONS] FILE\npx import [OPTIONS] --without-rest\nexample: px import rooms.jsonl",
		Description: "FILE may be - for standard input. No shard of the cluster may run meanwhile. Everything that was loaded is\n" +
			"read back and compared. If it is interrupted, the same command continues. px serves the rooms only once it has ended.\n\n" +
			"If the backup's secret is given and the restored cluster gets another one, the cluster keeps its identity and its SSH\n" +
			"host key, and all operator roles are revoked.",
		Flags: append(append(transferFlags(), restoreFlags()...), &cli.BoolFlag{
			Name: "without-rest", Usage: "end an interrupted import with the rooms that it has loaded",
		}),
		Action: func(c *cli.Context) error {
			if c.Bool("without-rest") {
				return endImport(c)
			}
			if err := oneArg(c); err != nil {
				return err
			}
			in := os.Stdin
			if path := c.Args().First(); path != "-" {
				var err error
				if in, err = os.Open(path); err != nil { // Open the file first, so that a typo creates no storage.
					return err
				}
				defer in.Close() //nolint:errcheck // only read
			}
			return runImport(c, "imported", app.OpenLog, func(ctx context.Context, log roomlog.Log, _ string, opts transfer.Options) (transfer.Summary, error) {
				return transfer.Import(ctx, log, in, opts)
			})
		},
	}
}

// endImport finishes an interrupted import without loading the rest of its file.
func endImport(c *cli.Context) error {
	if err := noArgs(c); err != nil {
		return err
	}
	return runImport(c, "imported, without the rest:", openExistingLog, func(ctx context.Context, log roomlog.Log, _ string, opts transfer.Options) (transfer.Summary, error) {
		return transfer.EndWithoutRest(ctx, log, opts)
	})
}

// openToImport wraps open so that it accepts storage with an unfinished import.
func openToImport(open func(app.Config) (roomlog.Log, error)) func(app.Config) (roomlog.Log, error) {
	return func(cfg app.Config) (roomlog.Log, error) {
		cfg.Imports = true
		return open(cfg)
	}
}

// openExistingLog opens storage without ever creating it, so that a mistyped --data is an error and not an empty
// cluster.
func openExistingLog(cfg app.Config) (roomlog.Log, error) {
	if cfg.Log == "" {
		_, err := os.Stat(filepath.Join(cfg.Data, "cluster.json"))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s holds no rooms of a cluster: name its --data, or its --log if they are on NATS", cfg.Data)
		}
		if err != nil {
			return nil, fmt.Errorf("data directory: %w", err)
		}
	}
	cfg.NATS.Existing = true
	return app.OpenLog(cfg)
}

// requireRooms returns an error if storage has no rooms, because an empty export could be mistaken for a backup. The
// built-in rooms are only stored once they are used.
func requireRooms(ctx context.Context, log roomlog.Log) error {
	for p := range membership.Partitions {
		rooms, err := log.Rooms(ctx, p, "", 1)
		if errors.Is(err, roomlog.ErrRefused) || errors.Is(err, roomlog.ErrDamaged) || len(rooms) > 0 {
			return nil // The export itself retries, and reports damage.
		}
		if err != nil {
			return err
		}
	}
	return errors.New("no room was ever used here, nothing is exported: look at --data, or at --log and --cluster")
}

// runTransfer opens storage, runs an export or import, and shows its progress. done is the verb for the summary line.
func runTransfer(c *cli.Context, done string, open func(app.Config) (roomlog.Log, error), run func(context.Context, roomlog.Log, string, transfer.Options) (transfer.Summary, error)) error {
	logger, err := loggerTo(c, os.Stderr)
	if err != nil {
		return err
	}
	cfg := storeConfig(c)
	cfg.AnyCluster = true // --data identifies the cluster.
	cfg.Logger = logger
	log, err := open(cfg)
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // all that was acknowledged is in
	p := &transferProgress{progressLine: newProgressLine(os.Stderr)}
	sum, err := run(c.Context, log, c.Args().First(), transfer.Options{
		Partitions: membership.Partitions, Progress: p.show,
		Note: func(format string, args ...any) { fmt.Fprintf(os.Stderr, "px: "+format+"\n", args...) },
	})
	p.clear()
	if err != nil && c.Context.Err() != nil {
		next := "the same command goes on from here"
		if done == "exported" && c.Args().First() == "-" {
			next = "what was written is no whole export"
		}
		fmt.Fprintln(os.Stderr, "px: interrupted:", next)
		return errInterrupted
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "%s %s\n", done, sum)
	return nil
}

// transferProgress shows the progress of an export or import.
type transferProgress struct {
	progressLine
	start time.Time
	last  time.Time
	first uint64 // records completed by the earlier run that this one resumes
}

const (
	showEvery = 100 * time.Millisecond
	barWidth  = 24
)

func (p *transferProgress) show(done, total uint64) {
	now := time.Now()
	if !p.on || now.Sub(p.last) < showEvery {
		return
	}
	if p.last.IsZero() {
		p.start, p.first = now, done
	}
	p.last = now
	p.write(transferLine(done, total, done-min(p.first, done), now.Sub(p.start)))
}

// transferLine formats the progress bar for done records out of total. recent of them were transferred within
// elapsed, which gives the rate and the remaining time.
func transferLine(done, total, recent uint64, elapsed time.Duration) string {
	total = max(total, done, 1)
	filled := int(done * barWidth / total)
	bar := make([]rune, barWidth)
	for i := range bar {
		bar[i] = '░'
		if i < filled {
			bar[i] = '█'
		}
	}
	line := fmt.Sprintf("%s %3d %%  %d of %d", string(bar), done*100/total, done, total)
	if rate := float64(recent) / elapsed.Seconds(); elapsed > time.Second && rate >= 1 {
		left := time.Duration(float64(total-done) / rate * float64(time.Second))
		line += fmt.Sprintf("  %.0f/s  %s left", rate, left.Round(time.Second))
	}
	return line
}
