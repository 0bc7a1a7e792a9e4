package roomlog

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// ThisProcess identifies the calling operating system process.
func ThisProcess() OSProcess {
	kernel, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return OSProcess{}
	}
	namespace, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return OSProcess{}
	}
	p := OSProcess{Kernel: strings.TrimSpace(string(kernel)), PIDNS: namespace, PID: os.Getpid()}
	if _, p.Start, err = ProcessStat(p.PID); err != nil {
		return OSProcess{}
	}
	return p
}

// ProcessStat reads a process's state letter and start time from /proc.
func ProcessStat(pid int) (state byte, start uint64, err error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	// The command name, in parentheses, may contain any character, so count fields from its end.
	fields := bytes.Fields(b[bytes.LastIndexByte(b, ')')+1:])
	if len(fields) < 20 {
		return 0, 0, errors.New("cannot parse /proc/PID/stat: it has too few fields")
	}
	start, err = strconv.ParseUint(string(fields[19]), 10, 64)
	return fields[0][0], start, err
}

// ProcessGone reports whether p has exited or is a zombie. known is false if that cannot be determined, for example
// because p runs on another host or in another PID namespace.
func ProcessGone(p OSProcess) (known, gone bool) {
	if p.PID == 0 {
		return false, false // fast path, since every client redirect calls ProcessGone
	}
	me := ThisProcess()
	if me.PID == 0 || p.Kernel != me.Kernel || p.PIDNS != me.PIDNS {
		return false, false
	}
	state, start, err := ProcessStat(p.PID)
	if errors.Is(err, fs.ErrNotExist) {
		return true, true
	}
	if err != nil {
		return false, false
	}
	return true, start != p.Start || state == 'Z' || state == 'X'
}
