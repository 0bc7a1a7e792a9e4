package faulttest

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"
)

// longDiskSize is large enough for the data that TestRandomSchedule writes.
const longDiskSize = 1 << 30

// TestRandomSchedule runs a seed's random schedule under the acceptance test's load. scripts/faults invokes it with
// PX_FAULT_SEED, PX_FAULT_LOG (sqlite, nats or machines) and PX_FAULT_MINUTES. PX_FAULT_REBALANCE=1 sets Plan.Rebalance.
func TestRandomSchedule(t *testing.T) {
	text := os.Getenv("PX_FAULT_SEED")
	if text == "" {
		t.Skip("takes minutes: scripts/faults asks for it")
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("PX_FAULT_SEED: %v", err)
	}
	minutes, err := strconv.ParseFloat(os.Getenv("PX_FAULT_MINUTES"), 64)
	if err != nil || minutes <= 0 {
		t.Fatalf("PX_FAULT_MINUTES: %q is no number of minutes", os.Getenv("PX_FAULT_MINUTES"))
	}
	// A run in which no room moves proves nothing, so every schedule begins with a drain.
	length := time.Duration(minutes * float64(time.Minute))
	drawn := RandomSchedule(seed, Nemeses(), length)
	plan := Plan{Seed: seed, Build: pxWithFailpoints, Phases: append(SequentialSchedule(seed, "drain"), drawn...)}
	log := os.Getenv("PX_FAULT_LOG")
	switch log {
	case "sqlite":
	case "nats":
		plan.NATS = 3
	case "machines":
		plan.Cluster.Machines, plan.Load, plan.Build = 3, machineLoad, pxWithClock
		plan.Phases = append(SequentialSchedule(seed, "machine-restart"), RandomSchedule(seed, MachineNemeses(), length)...)
	default:
		t.Fatalf("PX_FAULT_LOG is %q: use sqlite, nats or machines", log)
	}
	// Add network and disk faults if this user may create networks and disks.
	switch site, err := NewSite(); {
	case err == nil && plan.Cluster.Machines > 0:
		plan.Cluster.Site = site
	case err == nil:
		plan.Cluster.Site, plan.Cluster.DiskSize = site, longDiskSize
	case plan.Cluster.Machines > 0:
		t.Fatal(err)
	default:
		t.Logf("running without network and disk faults: %v", err)
	}
	plan.Replay = fmt.Sprintf("scripts/faults --seed %d --store %s --minutes %v", seed, log, minutes)
	if os.Getenv("PX_FAULT_REBALANCE") != "" {
		plan.Rebalance = true
		plan.Replay = "PX_FAULT_REBALANCE=1 " + plan.Replay
	}
	t.Logf("seed %d, log %s", seed, log)
	for i, phase := range plan.Phases {
		t.Logf("phase %d: %v", i+1, phase)
	}
	Execute(t, plan)
}
