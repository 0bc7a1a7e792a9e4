package systemtest

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/contain/containtest"
	"positivity-exchange/resources/testkit/testclock"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestSoakWrongClockIsNamedWithdrawnAndReturns(t *testing.T) {
	testlevel.Soak(t)
	first, second, third := newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)
	third.binary = pxBinary() + "-clock"
	flag, err := testclock.BuildFlag(t.TempDir())
	if err == nil {
		err = containtest.BuildWith(third.binary, flag)
	}
	if err != nil {
		t.Fatal(err)
	}
	clock := filepath.Join(t.TempDir(), "clock")
	t.Setenv(testclock.Variable, clock)
	setClock := func(offset time.Duration) {
		if err := testclock.Set(clock, offset); err != nil {
			t.Fatal(err)
		}
	}
	setClock(0)
	monitoring := freeAddr(t)
	router := first.up("--http", monitoring)
	token := strings.TrimSpace(first.px("machine", "token"))
	second.up("--join", token)
	third.up("--join", token)
	awaitThreeMachines(first, second, third)

	setClock(2 * time.Hour)
	first.await("the clock of machine "+third.name(), "status")
	awaitReason(t, third, "until its clock is corrected")
	first.px("send", "--timeout", "2m", "--room", "general", "hello")
	router.ready = "http=" + monitoring
	expectAlerts(t, router, "PxClockWrong")

	setClock(0)
	third.await("hello", "tail", "--no-follow", "--room", "general")
}
