package agent

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
)

// A machine repeats its background steps until they succeed, and most failures end with the next election. A step that
// keeps failing needs an operator, so it becomes a warning in the log and a fault in px status.

// The steps. Each completes the sentence "machine NAME keeps failing to", which is a value of the label fault.
const (
	stepPlace           = "move replicas or leaders"
	stepResize          = "change the number of replicas"
	stepRelieveDiverged = "hand over the leadership of a diverged replica"
	stepInventory       = "record the sizes of its files"
	stepPositions       = "record the positions of its Raft logs"
	stepGeneration      = "record the generation of its data"
	stepProbeDisk       = "measure the speed of its disk"
	stepForgetNodes     = "delete a removed machine's nodes from the heartbeat registry"
)

const (
	// lastingFailure is how long a step fails before that is a fault.
	lastingFailure = 30 * time.Second
	// abandonedAfter ends the failure of a step that is not repeated, for example because another machine has become
	// responsible for it.
	abandonedAfter = 15 * time.Second
)

// failingSteps remembers the steps whose last attempt failed. It is safe for concurrent use.
type failingSteps struct {
	logger *slog.Logger

	mu     sync.Mutex
	byStep map[string]stepFailure
}

type stepFailure struct {
	first, last time.Time
	err         error
}

func (f stepFailure) isLasting() bool { return f.last.Sub(f.first) >= lastingFailure }

// observe records the result of an attempt.
func (s *failingSteps) observe(step string, err error) {
	level := slog.LevelDebug
	if s.record(step, err) {
		level = slog.LevelWarn
	}
	if err != nil {
		s.logger.Log(context.Background(), level, "this machine cannot "+step+"; retrying", "err", err)
	}
}

// record implements observe, and reports whether the failure has just become a fault.
func (s *failingSteps) record(step string, err error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil || time.Since(s.byStep[step].last) > abandonedAfter {
		delete(s.byStep, step)
	}
	if err == nil || errors.Is(err, context.Canceled) {
		return false
	}
	if s.byStep == nil {
		s.byStep = map[string]stepFailure{}
	}
	before, now := s.byStep[step], time.Now()
	s.byStep[step] = stepFailure{first: cmp.Or(before.first, now), last: now, err: err}
	return s.byStep[step].isLasting() && !before.isLasting()
}

// lasting returns the last error of each step that keeps failing.
func (s *failingSteps) lasting() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	errs := map[string]string{}
	for step, f := range s.byStep {
		if f.isLasting() && time.Since(f.last) <= abandonedAfter {
			errs[step] = f.err.Error()
		}
	}
	return errs
}

// stepFaults converts a machine's result of failingSteps.lasting.
func stepFaults(name string, errs map[string]string) (faults []comms.Fault) {
	for _, step := range slices.Sorted(maps.Keys(errs)) {
		faults = append(faults, comms.Fault{
			What: "machine " + name + " keeps failing to " + step, Remedy: "px retries by itself; fix this error: " + errs[step],
		})
	}
	return faults
}
