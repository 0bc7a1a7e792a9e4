package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// serverCPUs is the set of CPUs on which servers are started. Empty means all.
var serverCPUs unix.CPUSet

// splitCPUs reserves half of the CPUs for servers. This program and everything else that it starts use the other
// half. Otherwise the kernel places servers and readers differently in each run, which changes latency: a server on
// the readers' CPU writes to all of them before the first one can read.
func splitCPUs() error {
	var all unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil {
		return fmt.Errorf("read the CPU affinity: %w", err)
	}
	n := all.Count()
	if n < 2 {
		return errors.New("--apart requires at least two processors")
	}
	var own, rest unix.CPUSet
	for cpu, seen := 0, 0; seen < n; cpu++ {
		if !all.IsSet(cpu) {
			continue
		}
		if seen++; seen <= n/2 {
			own.Set(cpu)
		} else {
			rest.Set(cpu)
		}
	}
	if err := bind(&own); err != nil {
		return fmt.Errorf("cannot restrict the load generator to half of the processors: %w", err)
	}
	serverCPUs = rest
	return nil
}

// bind restricts all threads of this program to a set of CPUs. A thread that starts meanwhile inherits its parent's
// affinity, so bind repeats until it finds no new thread.
func bind(to *unix.CPUSet) error {
	var bound []string
	for {
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		before := len(bound)
		for _, t := range threads {
			if slices.Contains(bound, t.Name()) {
				continue
			}
			id, err := strconv.Atoi(t.Name())
			if err != nil {
				return err
			}
			if err := unix.SchedSetaffinity(id, to); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
			bound = append(bound, t.Name())
		}
		if len(bound) == before {
			return nil
		}
	}
}

// onServerCPUs calls start with the servers' CPU affinity, which the new process inherits.
func onServerCPUs(start func()) error {
	if serverCPUs.Count() == 0 {
		start()
		return nil
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var own unix.CPUSet
	if err := unix.SchedGetaffinity(0, &own); err != nil {
		return err
	}
	if err := unix.SchedSetaffinity(0, &serverCPUs); err != nil {
		return fmt.Errorf("cannot start a server on the processors reserved for servers: %w", err)
	}
	start()
	return unix.SchedSetaffinity(0, &own)
}
