package service

import (
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
)

func TestMemoryIsReleasedWhenIdle(t *testing.T) {
	// Disable automatic collection. One that finished after the allocation would count it as live, and the monitor
	// would then see too little to release.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	runtime.GC() // finish any collection in progress
	m := newMemoryMonitor()
	m.freeMemoryIfIdle()
	crowd := make([][]byte, 64)
	for i := range crowd {
		crowd[i] = make([]byte, 1<<20)
		crowd[i][i] = 1
	}
	if m.freeMemoryIfIdle() {
		t.Error("memory was released during a 64 MiB allocation")
	}
	runtime.KeepAlive(crowd)
	crowd = nil
	if !m.freeMemoryIfIdle() {
		t.Error("memory was not released when idle")
	}
	if m.freeMemoryIfIdle() {
		t.Error("memory was released again without new allocations")
	}
	var after runtime.MemStats
	runtime.ReadMemStats(&after)
	if kept := after.HeapIdle - after.HeapReleased; kept > 8<<20 {
		t.Errorf("%d bytes are free and kept", kept)
	}
}

// TestStacksAreReleasedWhenIdle covers the exit of many goroutines, which leaves their stacks behind but allocates
// almost nothing.
func TestStacksAreReleasedWhenIdle(t *testing.T) {
	m := newMemoryMonitor()
	const crowd = 4000
	var wg, running sync.WaitGroup
	end := make(chan struct{})
	running.Add(crowd)
	for range crowd {
		wg.Go(func() {
			deep(make([]byte, 1))
			running.Done()
			<-end
		})
	}
	running.Wait()
	m.freeMemoryIfIdle()
	if m.freeMemoryIfIdle() {
		m.freeMemoryIfIdle() // garbage from starting the goroutines may have caused a release
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	close(end)
	wg.Wait()
	if !m.freeMemoryIfIdle() {
		t.Error("memory was not released when idle")
	}
	runtime.ReadMemStats(&after)
	if freed := int64(before.StackInuse) - int64(after.StackInuse); freed < crowd*stackSize/2 {
		t.Errorf("%d bytes of the stacks of %d goroutines were taken", freed, crowd)
	}
	if m.freeMemoryIfIdle() {
		t.Error("memory was released again without new allocations")
	}
}

// deep needs more stack than a goroutine begins with.
//
//go:noinline
func deep(b []byte) byte {
	var on [2048]byte
	copy(on[:], b)
	return on[len(b)]
}

var garbage []byte

func TestSteadyTrickleOfGarbageCausesNoCollection(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	m := newMemoryMonitor()
	garbage = make([]byte, 2*minReturnBytes)
	releases := 0
	for range 100 {
		garbage = make([]byte, idleAllocBytes/2)
		if m.freeMemoryIfIdle() {
			releases++
		}
	}
	runtime.KeepAlive(garbage)
	if releases != 1 {
		t.Errorf("memory was released %d times, want once after the burst", releases)
	}
}
