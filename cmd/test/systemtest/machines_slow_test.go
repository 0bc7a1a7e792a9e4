package systemtest

import (
	"context"
	"regexp"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestSoakThrottledMachineIsNamedIsolatedAndReturns requires spare CPU time: px isolates no machine while all are slow.
func TestSoakThrottledMachineIsNamedIsolatedAndReturns(t *testing.T) {
	testlevel.Soak(t)
	first, second, third := newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)
	monitoring := freeAddr(t)
	router := first.up("--http", monitoring)
	token := regexp.MustCompile(`pxjoin_\S+`).FindString(first.px("machine", "token"))
	second.up("--join", token)
	slow := third.up("--join", token)
	awaitThreeMachines(first, second, third)

	ctx, lift := context.WithCancel(t.Context())
	var throttling sync.WaitGroup
	defer throttling.Wait()
	defer lift()
	throttling.Go(func() { child.Throttle(ctx, 5*time.Millisecond, 95*time.Millisecond, slow.cmd.Process.Pid) })
	first.await("isolated", "machine", "list")
	first.await("machine "+third.name()+" is short of CPU time", "status")
	first.px("send", "--timeout", "2m", "--room", "general", "hello")
	router.ready = "http=" + monitoring
	expectAlerts(t, router, "PxMachineSlow", "PxNATSServerGone", "PxShardMissing")

	lift()
	awaitThreeMachines(first, second, third)
	third.await("hello", "tail", "--no-follow", "--room", "general")
}
