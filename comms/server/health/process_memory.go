package health

import (
	"fmt"
	"os"
	"runtime/metrics"
)

// Memory returns the process's resident memory in bytes. On systems other than Linux it returns the Go runtime's
// memory, which excludes SQLite's caches.
func Memory() uint64 {
	var size, resident uint64
	if pages, err := os.ReadFile("/proc/self/statm"); err == nil {
		if _, err := fmt.Sscan(string(pages), &size, &resident); err == nil {
			return resident * uint64(os.Getpagesize())
		}
	}
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}
