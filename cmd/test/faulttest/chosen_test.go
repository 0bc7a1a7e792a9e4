package faulttest

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestChosen runs the nemeses in PX_FAULT_NEMESES (comma-separated) one after another, with the seed PX_FAULT_SEED.
// PX_FAULT_LOG selects the storage: sqlite, or nats for three servers. If PX_FAULT_NETWORK is set, the cluster gets
// its own network. scripts/mutations runs this test against planted defects.
func TestChosen(t *testing.T) {
	names := os.Getenv("PX_FAULT_NEMESES")
	if names == "" {
		t.Skip("PX_FAULT_NEMESES names the nemeses")
	}
	seed, err := strconv.ParseUint(os.Getenv("PX_FAULT_SEED"), 10, 64)
	if err != nil {
		seed = 1
	}
	list := strings.Split(names, ",")
	for _, name := range list {
		if _, err := nemesisByName(name); err != nil {
			t.Fatal(err)
		}
	}
	plan := Plan{
		Seed: seed, Build: pxWithFailpoints, Load: LoadOptions{Rooms: 8, HotWriters: 8, Every: 150 * time.Millisecond, Grace: 10 * time.Second},
		Phases: SequentialSchedule(seed, list...), MinMoves: -1,
		Replay: "PX_FAULT_NEMESES=" + names + " go test ./cmd/test/faulttest -run TestChosen -v",
	}
	if os.Getenv("PX_FAULT_LOG") == "nats" {
		plan.NATS = 3
	}
	if os.Getenv("PX_FAULT_NETWORK") != "" {
		plan.Cluster.Site, plan.Cluster.DiskSize = newSite(t), diskSize
	}
	Execute(t, plan)
}
