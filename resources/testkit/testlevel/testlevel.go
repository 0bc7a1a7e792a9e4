// Package testlevel keeps slow tests out of go test ./..., and decides where they run. Only tests may import it.
//
//	Name          First call  Enabled by   Run by
//	any           System      PX_SYSTEM=1  .ci/run
//	TestLong…     Long        PX_LONG=1    .ci/run
//	TestLongWeb…  Long        PX_LONG=1    .ci/run, in the step for browser tests
//	TestSoak…     Soak        PX_SOAK=1    scripts/release-check
//
// The file .ci/extended.txt moves further tests from .ci/run to scripts/release-check.
//
// A large enumeration or a long simulation calls Size. A test that grows further at a higher level is a function with a
// size argument and one caller for each level.
package testlevel

import (
	"os"
	"strings"
	"testing"
)

type level struct {
	prefix   string // of the names of its tests
	variable string
	enabled  bool
}

// The variables are read at startup, because a TestMain may clear the environment for the processes that it starts.
var (
	long = level{"TestLong", "PX_LONG", os.Getenv("PX_LONG") != ""}
	soak = level{"TestSoak", "PX_SOAK", os.Getenv("PX_SOAK") != ""}

	// The tests of the other levels use the same helpers as system tests.
	system = level{"", "PX_SYSTEM", long.enabled || soak.enabled || os.Getenv("PX_SYSTEM")+os.Getenv("PX_FAULTS") != ""}
)

// System skips the test unless system tests are enabled. Helpers that start servers or need privileges call it.
// Benchmarks are never skipped.
func System(t testing.TB) {
	t.Helper()
	if _, isBenchmark := t.(*testing.B); !isBenchmark {
		system.require(t)
	}
}

// Size returns full if system tests are enabled, and otherwise small. In that case it adds a skipped subtest, from which
// .ci/run learns to repeat the test with PX_SYSTEM=1. Call it outside a synctest bubble, which allows no subtests.
func Size[T any](t *testing.T, small, full T) T {
	t.Helper()
	if system.enabled {
		return full
	}
	t.Run("full size", func(t *testing.T) { system.require(t) })
	return small
}

// SystemEnabled reports whether PX_SYSTEM, PX_LONG, PX_SOAK or PX_FAULTS is set.
func SystemEnabled() bool { return system.enabled }

// Sequential skips a test with -short, which the run with the race detector uses. Call it in a CPU-heavy test of code
// that starts no goroutines: the detector would slow it tenfold, and find nothing.
func Sequential(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("CPU-heavy test without concurrency")
	}
}

// Long skips the test unless PX_LONG is set. It fails a test whose name does not start with TestLong.
func Long(t testing.TB) {
	t.Helper()
	long.require(t)
}

// Soak skips the test unless PX_SOAK is set. It fails a test whose name does not start with TestSoak.
func Soak(t testing.TB) {
	t.Helper()
	soak.require(t)
}

func (l level) require(t testing.TB) {
	t.Helper()
	if !strings.HasPrefix(t.Name(), l.prefix) {
		t.Fatalf("no script would run this test: its name must start with %s", l.prefix)
	}
	// The test cache depends only on the variables that are read while tests run.
	for _, variable := range []string{"PX_SYSTEM", "PX_LONG", "PX_SOAK", "PX_FAULTS"} {
		os.Getenv(variable)
	}
	if !l.enabled {
		t.Skipf("set %s=1 to run this test", l.variable)
	}
}
