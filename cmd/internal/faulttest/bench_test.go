package faulttest

import (
	"testing"
	"time"
)

// BenchmarkFaults prints what moves and faults cost 24 rooms that get 20 messages
// a second each, and 80 the hot one. Run it with -benchtime 1x -v.
func BenchmarkFaults(b *testing.B) {
	const seed = 1
	Execute(b, Plan{
		Seed: seed, Build: pxWithFailpoints, Load: LoadOptions{Rooms: 23, HotWriters: 3, Every: 50 * time.Millisecond},
		Phases: SequentialSchedule(seed, "rolling", "rolling", "rolling", "join", "drain", "kill", "zombie", "router"),
		Replay: "go test ./cmd/internal/faulttest -run - -bench Faults -benchtime 1x -v",
	})
	b.ReportMetric(0, "ns/op")
}
