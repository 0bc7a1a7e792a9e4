package sim

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
)

// auxRandom is the key of an entry in the auxiliary vector that the kernel gives a new
// process: the address of 16 random bytes. The Go runtime derives all its randomness
// from them: the order of maps and selects, math/rand, and the scheduler's choices.
const auxRandom = 25

// runSeeded runs a process whose Go runtime derives its randomness from the seed. It traces the process from its
// first instruction, overwrites the kernel's random bytes, and keeps the first thread that the process creates
// stopped. That is the runtime's monitor thread, which preempts long-running goroutines by the real clock. If the
// kernel does not allow tracing, seeded is false and the process runs normally.
func runSeeded(cmd *exec.Cmd, seed uint64) (seeded bool, err error) {
	runtime.LockOSThread() // the tracer is a thread, not a process
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}
	if err := cmd.Start(); err != nil { // tracing is not allowed
		again := exec.Command(cmd.Path, cmd.Args[1:]...)
		again.Env, again.Stdout, again.Stderr = cmd.Env, cmd.Stdout, cmd.Stderr
		err := again.Run()
		cmd.ProcessState = again.ProcessState
		return false, err
	}
	watcher, err := settle(cmd.Process.Pid, seed)
	syscall.PtraceDetach(cmd.Process.Pid) //nolint:errcheck // lets it run, seeded or not
	if watcher != 0 {
		// The process cannot exit until this thread is reaped, which only its tracer can do.
		for {
			var status syscall.WaitStatus
			if _, err := syscall.Wait4(watcher, &status, syscall.WALL, nil); err != syscall.EINTR && !status.Stopped() {
				break
			}
		}
	}
	if waited := cmd.Wait(); waited != nil {
		return err == nil, waited
	}
	return err == nil, nil
}

// settle prepares a stopped process, and returns the thread that stays stopped.
func settle(pid int, seed uint64) (watcher int, err error) {
	var status syscall.WaitStatus
	if _, err := syscall.Wait4(pid, &status, 0, nil); err != nil {
		return 0, err
	}
	if err := pokeRandom(pid, seed); err != nil {
		return 0, err
	}
	if err := syscall.PtraceSetOptions(pid, syscall.PTRACE_O_TRACECLONE); err != nil {
		return 0, err
	}
	for signal := 0; ; {
		if err := syscall.PtraceCont(pid, signal); err != nil {
			return 0, err
		}
		if _, err := syscall.Wait4(pid, &status, 0, nil); err != nil {
			return 0, err
		}
		switch {
		case !status.Stopped():
			return 0, fmt.Errorf("process %d ended early", pid)
		case status.TrapCause() != syscall.PTRACE_EVENT_CLONE:
			signal = int(status.StopSignal())
			continue
		}
		thread, err := syscall.PtraceGetEventMsg(pid)
		if err != nil {
			return 0, err
		}
		if _, err := syscall.Wait4(int(thread), &status, syscall.WALL, nil); err != nil {
			return 0, err
		}
		return int(thread), syscall.PtraceSetOptions(pid, 0)
	}
}

// pokeRandom overwrites the random bytes of a stopped process.
func pokeRandom(pid int, seed uint64) error {
	aux, err := os.ReadFile(fmt.Sprintf("/proc/%d/auxv", pid))
	if err != nil {
		return err
	}
	for ; len(aux) >= 16; aux = aux[16:] {
		if binary.NativeEndian.Uint64(aux) != auxRandom {
			continue
		}
		random := binary.BigEndian.AppendUint64([]byte("twinseed"), seed^0x9e3779b97f4a7c15)
		_, err := syscall.PtracePokeData(pid, uintptr(binary.NativeEndian.Uint64(aux[8:])), random)
		return err
	}
	return fmt.Errorf("process %d has no random bytes", pid)
}

// freshThread moves the caller to the process's 16th thread. Each thread has its own random number generator, and
// startup may end on any of the first few threads. Idle goroutines occupy the other threads. The newest thread is
// found by comparing thread lists, because IDs wrap around and its ID need not be the highest.
func freshThread() error {
	known, last := make([]int, 0, 64), 0
	for {
		list, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		before := len(known)
		for _, thread := range list {
			id, err := strconv.Atoi(thread.Name())
			if err != nil {
				return err
			}
			if !slices.Contains(known[:before], id) {
				known, last = append(known, id), id
			}
		}
		if len(list) >= 16 && syscall.Gettid() == last {
			return nil
		}
		kept := make(chan struct{})
		go func() {
			runtime.LockOSThread()
			close(kept)
			select {}
		}()
		<-kept
	}
}
