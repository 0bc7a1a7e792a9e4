package membershiptest

import (
	"testing"

	"go.uber.org/goleak"
)

// Main runs a package's tests and fails if goroutines leak, like goleak.VerifyTestMain. It waits longer for them,
// because memberlist lets its last probes time out, which takes seconds on a busy machine.
func Main(m *testing.M) { goleak.VerifyTestMain(leakWaiter{m}) }

type leakWaiter struct{ *testing.M }

// Run implements goleak.TestingM.
func (p leakWaiter) Run() int {
	code := p.M.Run()
	for tries := 0; tries < 20 && goleak.Find() != nil; tries++ { // each Find waits half a second
	}
	return code
}
