package faulttest

import (
	"testing"
	"time"
)

// BenchmarkFaults prints the impact of moves and faults on 24 rooms that each receive 20 messages a second (80 in the
// hot room). Run it with -benchtime 1x -v.
func BenchmarkFaults(b *testing.B) {
	const seed = 1
	Execute(b, Plan{
		Seed: seed, Build: pxWithFailpoints, Load: LoadOptions{Rooms: 23, HotWriters: 3, Every: 50 * time.Millisecond},
		Phases: SequentialSchedule(seed, "rolling", "rolling", "rolling", "join", "drain", "kill", "zombie", "router"),
		Replay: "go test ./cmd/test/faulttest -run - -bench Faults -benchtime 1x -v",
	})
	b.ReportMetric(0, "ns/op")
}
