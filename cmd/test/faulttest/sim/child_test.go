package sim

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/resources/testkit/testlevel"
)

// childSpec specifies the run of a child process.
type childSpec struct {
	Seed   uint64
	Defect Defect
	Lines  bool
	Log    bool
	Start  uint64 // run only if startFingerprint returns this; 0: always
}

// String returns the text that parseChildSpec reads. Its length is fixed because it is stored on the child's heap, whose
// layout determines the iteration order of maps with pointer keys.
func (o childSpec) String() string {
	return fmt.Sprintf("%020d %016x %-30s %-5t %-5t", o.Seed, o.Start, cmp.Or(string(o.Defect), "-"), o.Lines, o.Log)
}

func parseChildSpec(text string) (o childSpec, err error) {
	_, err = fmt.Sscanf(text, "%d %x %s %t %t", &o.Seed, &o.Start, &o.Defect, &o.Lines, &o.Log)
	if o.Defect == "-" {
		o.Defect = ""
	}
	return o, err
}

// TestChild runs one seed, in a process started by runSeed.
func TestChild(t *testing.T) {
	text := os.Getenv("PX_SIM_CHILD")
	if text == "" {
		t.Skip("it is run by the other tests")
	}
	o, err := parseChildSpec(text)
	if err != nil {
		t.Fatal(err)
	}
	opts := Options{Defect: o.Defect}
	if o.Log {
		opts.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	if err := freshThread(); err != nil {
		t.Fatal(err)
	}
	at := startFingerprint()
	if o.Start != 0 && o.Start != at {
		fmt.Println(resultMark + "{}")
		return
	}
	cryptotest.SetGlobalRandom(t, o.Seed)
	var res *Result
	synctest.Test(t, func(*testing.T) { res = Run(o.Seed, opts) })
	res.Start = at
	if !o.Lines {
		res.Lines = nil // always recorded, so that the option does not change the run
	}
	out, err := json.Marshal(res)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Printf("%s%s\n", resultMark, out)
}

// startFingerprint returns a number that is equal for processes that will run a seed identically. The runtime's first
// threads briefly run concurrently. That determines how many random numbers were consumed and which parts of the heap
// are in use, and thus the iteration order of maps with pointer keys.
func startFingerprint() uint64 {
	text := fmt.Sprint(rand.Uint64())
	for size := 8; size <= 8<<10; size *= 2 {
		text += fmt.Sprintf(" %p %p", make([]byte, size), make([]*byte, size/8))
	}
	return checker.Hash(text)
}

const resultMark = "twin result "

// skipIfShortOrRace skips a test that runs many seeds, unless it is a full run of the system tests without the race
// detector.
func skipIfShortOrRace(t *testing.T) {
	t.Helper()
	testlevel.System(t)
	if testing.Short() {
		t.Skip("many runs take their time")
	}
	if raceEnabled {
		t.Skip("the race detector's runtime crashes in large bubbles (golang/go issue 78156)")
	}
}

// errOtherStart means that no process had the wanted start.
var errOtherStart = errors.New("the run began elsewhere")

// runSeed runs one seed in its own process, so that earlier runs cannot affect it.
func runSeed(o childSpec) (*Result, error) {
	err := errOtherStart
	for range 300 {
		res, failed := runOnce(o)
		switch {
		case failed != nil && o.Start != 0:
			err = failed // it may have had a different start and failed before reporting it
		case failed == nil && res.Start == 0: // it had a different start
		default:
			return res, failed
		}
	}
	return nil, err
}

// runOnce runs one child process and returns its result.
func runOnce(o childSpec) (*Result, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	cmd := exec.Command(exe, "-test.run=^TestChild$", "-test.timeout=5m")
	cmd.Env = []string{"PX_SIM_CHILD=" + o.String(), "GOMAXPROCS=1", "GOGC=off", "GODEBUG=asyncpreemptoff=1"}
	cmd.Stdout, cmd.Stderr = &out, &out
	if o.Log {
		cmd.Stderr = os.Stderr
	}
	start := time.Now()
	seeded, err := runSeeded(cmd, o.Seed)
	for line := range bytes.Lines(out.Bytes()) {
		if rest, ok := bytes.CutPrefix(line, []byte(resultMark)); ok {
			res := &Result{Seeded: seeded, Took: time.Since(start)}
			res.CPU = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			return res, json.Unmarshal(rest, res)
		}
	}
	return nil, fmt.Errorf("seed %d: no result: %w\n%.20000s", o.Seed, err, out.Bytes())
}
