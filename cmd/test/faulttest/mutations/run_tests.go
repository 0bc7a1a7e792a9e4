package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// detector is a test that should detect mutations.
type detector struct {
	name     string
	folder   string // the test's package directory, relative to the module
	test     string // pattern for -test.run
	settings func(mutation) []string
	limit    time.Duration
}

var detectors = []detector{
	{
		name: "fault test", folder: "cmd/test/faulttest", test: "^TestChosen$", limit: 4 * time.Minute,
		settings: func(m mutation) []string { return []string{"PX_FAULT_NEMESES=" + m.nemeses} },
	},
	{
		name: "sim", folder: "cmd/test/faulttest/sim", test: "^TestSimulation$", limit: 5 * time.Minute,
		settings: func(mutation) []string { return []string{"PX_SIM_SEEDS=30"} },
	},
}

// verdict is a detector's result for one mutation.
type verdict struct {
	caught bool
	failed bool   // the test failed, possibly for an unrelated reason
	cause  string // the violated invariants, or the crash message
	took   time.Duration
}

func (v verdict) String() string {
	if !v.caught && v.failed {
		return fmt.Sprintf("NOT CAUGHT: it failed without naming an invariant, %.0f s", v.took.Seconds())
	}
	if !v.caught {
		return fmt.Sprintf("NOT CAUGHT in %.0f s", v.took.Seconds())
	}
	return fmt.Sprintf("%s, %.0f s", v.cause, v.took.Seconds())
}

// run runs the detector on the source with an overlay, and saves its output in dir. An error means that the test
// could not be run.
func (w detector) run(ctx context.Context, root, dir, overlay string, m mutation) (verdict, error) {
	binary := filepath.Join(dir, "witness.test")
	build := exec.CommandContext(ctx, "go", "test", "-c", "-overlay", overlay, "-o", binary, "./"+w.folder)
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		return verdict{}, fmt.Errorf("build the %s with %q: %w\n%s", w.name, m.name, err, out)
	}
	defer os.Remove(binary)
	limited, cancel := context.WithTimeout(ctx, w.limit+30*time.Second)
	defer cancel()
	run := exec.CommandContext(limited, binary, "-test.run", w.test, "-test.v", "-test.timeout", w.limit.String())
	run.Dir = filepath.Join(root, w.folder)
	// The test builds px itself, which must also use the mutated source.
	run.Env = append(os.Environ(), append(w.settings(m), "GOFLAGS='-overlay="+overlay+"'")...)
	var out bytes.Buffer
	run.Stdout, run.Stderr = &out, &out
	// The test may have started processes that keep its output open.
	run.WaitDelay = 10 * time.Second
	start := time.Now()
	err := run.Run()
	v := verdict{failed: err != nil, cause: failureCause(out.String()), took: time.Since(start)}
	v.caught = v.failed && v.cause != ""
	if ctx.Err() != nil {
		return v, ctx.Err()
	}
	var exit *exec.ExitError
	switch {
	case err != nil && !errors.As(err, &exit) && limited.Err() == nil:
		return v, err
	case err != nil && !failed.Match(out.Bytes()):
		return v, fmt.Errorf("the %s did not run: %w\n%s", w.name, err, out.String())
	case err == nil && bytes.Contains(out.Bytes(), []byte("--- SKIP")), bytes.Contains(out.Bytes(), []byte("no tests to run")):
		return v, fmt.Errorf("the %s did not run:\n%s", w.name, out.String())
	case bytes.Contains(out.Bytes(), []byte(" is skipped: ")):
		return v, fmt.Errorf("the %s skipped a nemesis:\n%s", w.name, out.String())
	}
	path := filepath.Join(dir, strings.ReplaceAll(w.name, " ", "-")+".out")
	return v, os.WriteFile(path, out.Bytes(), 0o600)
}

var (
	breach  = regexp.MustCompile(`(?m)(?:BREACH|seed \d+:|go:\d+:|: |^) ?(I\d+ [a-z][a-z -]*):`)
	failed  = regexp.MustCompile(`(?m)^--- FAIL: |^panic: |^fatal error: `)
	crashed = regexp.MustCompile(`(?m)^(?:panic|fatal error): .*$`)
)

// failureCause extracts the violated invariants from a failed test's output, in order of appearance, or else the
// crash message. A pause over its limit does not count, because a loaded machine also causes those.
func failureCause(out string) string {
	var names []string
	for _, m := range breach.FindAllStringSubmatch(out, -1) {
		if !slices.Contains(names, m[1]) {
			names = append(names, m[1])
		}
	}
	if len(names) > 0 {
		return strings.Join(names, ", ")
	}
	if crash := crashed.FindString(out); !strings.Contains(crash, "test timed out") {
		return crash
	}
	return ""
}
