package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/stress"
)

// bench is the environment shared by the measurements of one command.
type bench struct {
	*cli.Context        // the command's parsed flags
	dir          string // temporary directory
	px           string // path of the px binary under test
	self         string // path of this program
	logTo        *os.File
	turn         int // current repetition, from 0
}

// newBench opens the log file, builds px unless --px is set and, with --apart, reserves half of the CPUs for servers.
// Call done after everything has stopped.
func newBench(c *cli.Context) (b *bench, done func(), err error) {
	logTo, err := os.OpenFile(c.String("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, nil, err
	}
	dir, err := os.MkdirTemp("", "yardstick-")
	if err != nil {
		logTo.Close()
		return nil, nil, err
	}
	done = func() {
		os.RemoveAll(dir)
		logTo.Close()
	}
	b = &bench{Context: c, dir: dir, logTo: logTo}
	b.self, err = os.Executable()
	if err == nil {
		b.px, err = pxBinary(c, dir)
	}
	if err == nil && c.Bool("apart") { // Split the CPUs only after building px, so that the build can use all of them.
		err = splitCPUs()
	}
	if err != nil {
		done()
		return nil, nil, err
	}
	return b, done, nil
}

// pxBinary returns the value of --px, or else builds px from this module.
func pxBinary(c *cli.Context, dir string) (string, error) {
	if px := c.String("px"); px != "" {
		return px, nil
	}
	px := filepath.Join(dir, "px")
	if out, err := exec.CommandContext(c.Context, "go", "build", "-o", px, "positivity-exchange/cmd/px").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build px: %w: %s", err, out)
	}
	return px, nil
}

// pxCluster returns a px target with the given number of shards, which start on a copy of store. An empty store means
// no initial data.
func (b *bench) pxCluster(shards int, store string) pxTarget {
	return pxTarget{label: "px", path: b.px, shards: shards, logTo: b.logTo, store: store}
}

// run starts a target, applies a profile's load to it, and stops it.
func (b *bench) run(t target, p stress.Profile) (stress.Result, error) {
	r, err := t.start(b.Context.Context)
	if err != nil {
		return stress.Result{}, err
	}
	defer r.stop()
	return b.load(r, p)
}

// load applies a profile's load to a running target.
func (b *bench) load(r runningTarget, p stress.Profile) (stress.Result, error) {
	return stress.Run(b.Context.Context, r.dialect, p, stress.Options{Pids: r.pids, Others: r.others})
}

// mustProfile returns the named profile with the given duration. It panics on an unknown name.
func mustProfile(name string, duration time.Duration) stress.Profile {
	p, err := stress.Named(name)
	if err != nil {
		panic(err)
	}
	p.Duration = duration
	return p
}
