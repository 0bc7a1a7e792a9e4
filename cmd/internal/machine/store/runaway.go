package store

import (
	"context"
	"runtime"
	"runtime/metrics"
	"strings"
	"time"

	"positivity-exchange/resources/ctxtime"
)

const (
	// indexFunction is where NATS indexes a message file that it loads. It allocates the right size first, but then trusts
	// each record's sequence before its checksum, and appends an entry for every sequence that the record seems to skip.
	// It holds its locks meanwhile, and logs nothing. TestDamagedSequenceIsNoticedBeforeMemoryRunsOut fails if it changes.
	indexFunction = "/server.(*msgBlock).indexCacheBuf"
	// runawayBytes is eight times the index of the largest message file.
	runawayBytes    = 8 << 20
	runawayInterval = 125 * time.Millisecond
)

// AwaitRunaway returns once a NATS server in this process has read a damaged sequence, and is filling the memory. Only
// the end of the process stops that. It returns nil when ctx ends.
func AwaitRunaway(ctx context.Context) *DamageError {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for lowest := uint64(0); ctxtime.Tick(ctx, runawayInterval) == nil; {
		metrics.Read(live)
		now := live[0].Value.Uint64()
		if now < lowest+runawayBytes { // Reading the profile is too expensive for every interval.
			lowest = min(lowest, now)
			continue
		}
		lowest = now
		if hasRunaway() {
			return &DamageError{Reason: "a record in a message file or Raft log has a damaged sequence number"}
		}
	}
	return nil
}

// hasRunaway looks for an oversized index in Go's heap profile, which misses practically no allocation of that size.
func hasRunaway() bool {
	var records []runtime.MemProfileRecord
	n, complete := runtime.MemProfile(nil, true)
	for !complete {
		records = make([]runtime.MemProfileRecord, n+100)
		n, complete = runtime.MemProfile(records, true)
	}
	for _, r := range records[:n] {
		isLarge := r.AllocObjects > 0 && r.AllocBytes/r.AllocObjects >= runawayBytes
		if isLarge && isIndexGrowth(r.Stack()) {
			return true
		}
	}
	return false
}

// isIndexGrowth reports whether a stack is that of an append in indexFunction.
func isIndexGrowth(stack []uintptr) bool {
	frames := runtime.CallersFrames(stack)
	for callee, more := "", true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.HasSuffix(frame.Function, indexFunction) {
			return strings.HasPrefix(callee, "runtime.growslice")
		}
		callee = frame.Function
	}
	return false
}
