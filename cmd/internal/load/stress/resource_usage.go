package stress

import (
	"slices"
	"time"
)

// Usage is the cumulative CPU time and the current memory of processes.
type Usage struct {
	CPU    time.Duration `json:"cpu"`
	Memory int64         `json:"memory"` // bytes resident
}

func (u Usage) minus(before Usage) Usage {
	return Usage{u.CPU - before.CPU, u.Memory - before.Memory}
}

// UsageOf returns the total usage of the processes. It is supported only on Linux.
func UsageOf(pids []int) (sum Usage, err error) {
	for _, pid := range pids {
		u, err := usageOf(pid)
		if err != nil {
			return sum, err
		}
		sum.CPU += u.CPU
		sum.Memory += u.Memory
	}
	return sum, nil
}

// Activity is what a process has done so far.
type Activity struct {
	CPU          time.Duration
	BytesRead    int64 // from files and sockets
	BytesWritten int64 // to files and sockets
	PeakMemory   int64 // bytes resident, since the previous call of ActivityOf
}

// Listeners returns the local processes that listen on addrs. If any is not found it returns nil, because the usage
// of only some shards would mislead.
func Listeners(addrs []string) []int {
	var pids []int
	for _, addr := range addrs {
		pid, err := Listener(addr)
		if err != nil {
			return nil
		}
		if !slices.Contains(pids, pid) {
			pids = append(pids, pid)
		}
	}
	return pids
}
