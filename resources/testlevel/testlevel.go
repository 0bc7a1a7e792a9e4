// Package testlevel lets the name of a slow test decide where the test runs. Only tests may import the package.
//
//	Name          First call  Enabled by  Run by
//	TestLong…     Long        PX_LONG=1   .ci/run
//	TestLongWeb…  Long        PX_LONG=1   .ci/run, in the step for browser tests
//	TestSoak…     Soak        PX_SOAK=1   scripts/release-check
//
// A test that merely grows at a higher level is a function with a size argument and one caller for each level.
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
)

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
	os.Getenv(l.variable)
	if !l.enabled {
		t.Skipf("set %s=1 to run this test", l.variable)
	}
}
