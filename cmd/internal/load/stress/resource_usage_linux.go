package stress

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// usageOf reads what one process has used. The CPU time comes from the process's clock,
// which counts nanoseconds; /proc/PID/stat has the same in ticks.
func usageOf(pid int) (u Usage, err error) {
	var ts unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &ts); errors.Is(err, unix.EINVAL) {
		return u, fmt.Errorf("no process has PID %d", pid)
	} else if err != nil {
		return u, fmt.Errorf("cannot read the CPU time of process %d: %w", pid, err)
	}
	u.CPU = time.Duration(ts.Nano())
	process, err := procfs.NewProc(pid)
	if err != nil {
		return u, err
	}
	status, err := process.NewStatus()
	u.Memory = int64(status.VmRSS)
	return u, err
}

// ActivityOf measures a process, and resets its peak memory.
func ActivityOf(pid int) (Activity, error) {
	usage, usageErr := usageOf(pid)
	process, err := procfs.NewProc(pid)
	if err := errors.Join(usageErr, err); err != nil {
		return Activity{}, err
	}
	io, ioErr := process.IO()
	status, statusErr := process.NewStatus()
	resetErr := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
	return Activity{
		CPU: usage.CPU, BytesRead: int64(io.RChar), BytesWritten: int64(io.WChar), PeakMemory: int64(status.VmHWM),
	}, errors.Join(ioErr, statusErr, resetErr)
}

// machineCPUTime returns the CPU time used by all processes on the machine, including steal time.
func machineCPUTime() (time.Duration, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	stat, err := proc.Stat()
	cpu := stat.CPUTotal
	seconds := cpu.User + cpu.Nice + cpu.System + cpu.IRQ + cpu.SoftIRQ + cpu.Steal
	return time.Duration(seconds * float64(time.Second)), err
}

// Listener returns the local process that listens on addr.
func Listener(addr string) (pid int, err error) {
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		return 0, err
	}
	inode, err := listenInode(at)
	if err != nil {
		return 0, err
	}
	processes, err := procfs.AllProcs()
	if err != nil {
		return 0, err
	}
	for _, process := range processes {
		targets, _ := process.FileDescriptorTargets() // The process may have ended, or belong to another user.
		if slices.Contains(targets, fmt.Sprintf("socket:[%d]", inode)) {
			return process.PID, nil
		}
	}
	return 0, fmt.Errorf("cannot inspect the process that listens at %s", addr)
}

// listenInode returns the inode of a listening IPv4 socket.
func listenInode(at netip.AddrPort) (uint64, error) {
	if !at.Addr().Is4() {
		return 0, errors.New("cannot find the server's process, because its address is not IPv4: pass the process ID with --pid")
	}
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	sockets, err := proc.NetTCP() //nolint:staticcheck // netlink is faster, but px calls this only before a run
	if err != nil {
		return 0, err
	}
	for _, socket := range sockets {
		hasAddress := socket.LocalAddr.IsUnspecified() || socket.LocalAddr.Equal(at.Addr().AsSlice())
		if socket.St == unix.BPF_TCP_LISTEN && socket.LocalPort == uint64(at.Port()) && hasAddress {
			return socket.Inode, nil
		}
	}
	return 0, fmt.Errorf("nothing on this machine listens at %s", at)
}

// raiseDescriptorLimit raises the limit of open file descriptors to need.
func raiseDescriptorLimit(need uint64) error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("cannot read the file descriptor limit: %w", err)
	}
	if limit.Cur >= need {
		return nil
	}
	hard := limit.Max
	limit.Cur, limit.Max = need, max(need, hard)
	if unix.Setrlimit(unix.RLIMIT_NOFILE, &limit) == nil {
		return nil
	}
	return fmt.Errorf("this run requires %d open files, but the limit is %d: run \"ulimit -n %d\" as root first, or use fewer --sessions", need, hard, need)
}
