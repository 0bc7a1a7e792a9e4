package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

func transferFlags() []cli.Flag {
	return slices.Concat([]cli.Flag{logLevelFlag("warn")}, cmdline.Group(clusterAccessHeading, dataFlag("the cluster's data directory `DIR`")), storeFlags())
}

// runTransfer opens storage, runs an export or import, and shows its progress. done is the verb for the summary line.
func runTransfer(c *cli.Context, done string, open func(app.Config) (roomlog.Log, error), run func(context.Context, roomlog.Log, string, transfer.Options) (transfer.Summary, error)) error {
	log, err := openStorageWith(c, open)
	if err != nil {
		return err
	}
	defer log.Close()
	p := &transferProgress{ProgressLine: cmdline.NewProgressLine(os.Stderr)}
	sum, err := run(c.Context, log, c.Args().First(), transfer.Options{Partitions: membership.Partitions, Progress: p.show, Note: printNote})
	p.Clear()
	if err != nil && c.Context.Err() != nil {
		next := "run the same command to resume"
		if done == "exported" && c.Args().First() == "-" {
			next = "the output is incomplete"
		}
		fmt.Fprintln(os.Stderr, "px: interrupted:", next)
		return service.ErrInterrupted
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "%s %s\n", done, sum)
	return nil
}

func printNote(format string, args ...any) { fmt.Fprintf(os.Stderr, "px: "+format+"\n", args...) }

// transferProgress shows the progress of an export or import.
type transferProgress struct {
	cmdline.ProgressLine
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
	if !p.OnTerminal || now.Sub(p.last) < showEvery {
		return
	}
	if p.last.IsZero() {
		p.start, p.first = now, done
	}
	p.last = now
	p.Set(transferLine(done, total, done-min(p.first, done), now.Sub(p.start)))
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
