package stress

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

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
	kib, err := procField(pid, "status", "VmRSS:")
	if err != nil {
		return u, err
	}
	u.Memory = kib << 10
	return u, nil
}

// ActivityOf measures a process, and resets its peak memory.
func ActivityOf(pid int) (Activity, error) {
	usage, usageErr := usageOf(pid)
	read, readErr := procField(pid, "io", "rchar:")
	written, writtenErr := procField(pid, "io", "wchar:")
	peakKiB, peakErr := procField(pid, "status", "VmHWM:")
	resetErr := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
	activity := Activity{CPU: usage.CPU, BytesRead: read, BytesWritten: written, PeakMemory: peakKiB << 10}
	return activity, errors.Join(usageErr, readErr, writtenErr, peakErr, resetErr)
}

// procField reads the number after key in a file of /proc/PID.
func procField(pid int, file, key string) (int64, error) {
	path := fmt.Sprintf("/proc/%d/%s", pid, file)
	b, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(b)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == key {
			return strconv.ParseInt(fields[1], 10, 64)
		}
	}
	return 0, fmt.Errorf("cannot measure resource usage: %s has no field %q", path, key)
}

// machineCPUTime returns the CPU time used by all processes on the machine, including steal time.
func machineCPUTime() (time.Duration, error) {
	b, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	// cpu user nice system idle iowait irq softirq steal, in ticks of 10 ms
	first, _, _ := strings.Cut(string(b), "\n")
	fields := strings.Fields(first)
	if len(fields) < 9 {
		return 0, errors.New("cannot measure the machine's CPU time: /proc/stat has too few fields")
	}
	var ticks int64
	for _, i := range []int{1, 2, 3, 6, 7, 8} {
		n, err := strconv.ParseInt(fields[i], 10, 64)
		if err != nil {
			return 0, err
		}
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond, nil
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
	links, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		return 0, err
	}
	want := "socket:[" + inode + "]"
	for _, path := range links {
		if target, err := os.Readlink(path); err == nil && target == want {
			return strconv.Atoi(strings.Split(path, "/")[2])
		}
	}
	return 0, fmt.Errorf("cannot inspect the process that listens at %s", addr)
}

// listenInode returns the inode of a listening IPv4 socket.
func listenInode(at netip.AddrPort) (string, error) {
	if !at.Addr().Is4() {
		return "", errors.New("cannot find the server's process, because its address is not IPv4: pass the process ID with --pid")
	}
	ip := at.Addr().As4()
	var swapped [4]byte // the table has addresses in the machine's byte order
	binary.NativeEndian.PutUint32(swapped[:], binary.BigEndian.Uint32(ip[:]))
	port := fmt.Sprintf("%04X", at.Port())
	want := []string{strings.ToUpper(hex.EncodeToString(swapped[:])) + ":" + port, "00000000:" + port}
	f, err := os.Open("/proc/net/tcp")
	if err != nil {
		return "", err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) > 9 && fields[3] == "0A" && (fields[1] == want[0] || fields[1] == want[1]) {
			return fields[9], nil
		}
	}
	return "", fmt.Errorf("nothing on this machine listens at %s", at)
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
