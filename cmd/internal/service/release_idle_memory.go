package service

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"positivity-exchange/resources/ctxtime"
)

const (
	memoryCheckInterval = time.Second
	idleAllocBytes      = 1 << 20 // most bytes that an idle process allocates between two checks
	minReturnBytes      = 4 << 20 // least free memory that is worth returning to the OS
	stackSize           = 4 << 10 // typical size of a goroutine's stack, in bytes
)

// ReturnMemory returns free memory to the operating system whenever the process becomes idle, until ctx is cancelled.
//
// Many sessions that join at once briefly need a lot of memory. On its own, the runtime collects an idle process only
// every two minutes, and keeps most of the free memory. A collection also frees the stacks of finished goroutines,
// such as those of sessions that have become idle.
func ReturnMemory(ctx context.Context) {
	m := newMemoryMonitor()
	for ctxtime.Tick(ctx, memoryCheckInterval) == nil {
		m.freeMemoryIfIdle()
	}
}

// memoryMonitor holds the memory statistics from the previous check.
type memoryMonitor struct {
	samples    []metrics.Sample
	allocated  uint64 // bytes allocated since the process started
	whileBusy  uint64 // of those, the bytes above the idle rate since memory was last returned
	goroutines uint64 // peak number of goroutines since memory was last returned
}

func newMemoryMonitor() *memoryMonitor {
	m := &memoryMonitor{}
	for _, name := range []string{"/gc/heap/allocs:bytes", "/memory/classes/heap/free:bytes", "/memory/classes/heap/objects:bytes", "/gc/heap/live:bytes", "/sched/goroutines:goroutines"} {
		m.samples = append(m.samples, metrics.Sample{Name: name})
	}
	return m
}

// freeMemoryIfIdle returns memory to the operating system if the process has been idle since the previous check and has
// enough free memory. It reports whether it did.
func (m *memoryMonitor) freeMemoryIfIdle() bool {
	metrics.Read(m.samples)
	allocs, free, objects, live := m.samples[0].Value.Uint64(), m.samples[1].Value.Uint64(), m.samples[2].Value.Uint64(), m.samples[3].Value.Uint64()
	since := allocs - m.allocated
	m.allocated = allocs
	// Heartbeats and gossip allocate all the time. Returning that memory would cost a collection every few seconds.
	m.whileBusy += since - min(since, idleAllocBytes)
	garbage := objects - min(objects, live)
	goroutines := m.samples[4].Value.Uint64()
	m.goroutines = max(m.goroutines, goroutines)
	stacks := (m.goroutines - goroutines) * stackSize // estimated bytes in the stacks of finished goroutines
	if since > idleAllocBytes || free+garbage+stacks < minReturnBytes || m.whileBusy+stacks < minReturnBytes {
		return false
	}
	debug.FreeOSMemory()
	m.whileBusy, m.goroutines = 0, goroutines
	return true
}
