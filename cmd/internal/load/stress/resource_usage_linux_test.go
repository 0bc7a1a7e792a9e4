package stress

import (
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestUsageOfOwnProcess checks that UsageOf reports plausible CPU time and memory for this process.
func TestUsageOfOwnProcess(t *testing.T) {
	before, err := UsageOf([]int{os.Getpid()})
	if err != nil {
		t.Fatal(err)
	}
	// Spin for a fixed amount of CPU time, which takes longer on a busy machine.
	for start := ownCPU(t); ownCPU(t)-start < 100*time.Millisecond; {
	}
	after, err := UsageOf([]int{os.Getpid()})
	if err != nil {
		t.Fatal(err)
	}
	used := after.minus(before)
	if used.CPU < 50*time.Millisecond || used.CPU > 5*time.Second || after.Memory < 1<<20 {
		t.Errorf("got %+v for a tenth of a second of work", used)
	}
	if all, err := machineCPUTime(); err != nil || all < after.CPU {
		t.Errorf("the machine was busy for %s, less than this process: %v", all, err)
	}
	if _, err := UsageOf([]int{1 << 30}); err == nil {
		t.Error("a process that does not exist has used something")
	}
}

// ownCPU returns this process's CPU time from getrusage, independently of UsageOf.
func ownCPU(t *testing.T) time.Duration {
	t.Helper()
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// TestListenerIsFound checks that Listeners maps a listening address to this process.
func TestListenerIsFound(t *testing.T) {
	ln, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	addr := ln.Addr().String()
	if got := Listeners([]string{addr, addr}); !slices.Equal(got, []int{os.Getpid()}) {
		t.Errorf("got %v, want %d", got, os.Getpid())
	}
	nc, err := net.Dial("tcp4", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if got := Listeners([]string{nc.LocalAddr().String()}); got != nil {
		t.Errorf("got %v for an address at which nobody listens", got)
	}
}
