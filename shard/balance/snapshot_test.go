package balance

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// healthyReport returns the report of two shards, of which s1 holds the pinned partition 7 with a load counter.
func healthyReport(counter uint64) comms.StatusReport {
	r := comms.StatusReport{Activity: &comms.Activity{}, Pins: []comms.PartitionPin{{Partition: 7, Shard: "s1"}}}
	for _, name := range []string{"s1", "s2"} {
		r.Members = append(r.Members, comms.MemberStatus{Name: name, Boot: name, Role: "shard", State: "active"})
		r.Activity.Shards = append(r.Activity.Shards, comms.ShardActivity{Boot: name, Load: new(uint64)})
	}
	r.Activity.Shards[0].Held = []comms.HeldPartition{{Partition: 7, Load: counter}}
	r.Table = Version(TableOf(r))
	return r
}

func TestObserveRejectsAnUnsettledCluster(t *testing.T) {
	for want, change := range map[string]func(*comms.StatusReport){
		"s2 is draining":       func(r *comms.StatusReport) { r.Members[1].State = "draining" },
		"s2 is not responding": func(r *comms.StatusReport) { r.Members[1].Unknown = true },
		"s2 is failing":        func(r *comms.StatusReport) { r.Members[1].Cut = true },
		"lacks a replica":      func(r *comms.StatusReport) { r.Members[1].MissingReplicas = 1 },
		"has not reported":     func(r *comms.StatusReport) { r.Activity.Shards[1].Load = nil },
		"still moving":         func(r *comms.StatusReport) { r.Activity.Shards[1].Held = r.Activity.Shards[0].Held },
		"no active shard":      func(r *comms.StatusReport) { r.Members = nil },
	} {
		report := healthyReport(0)
		change(&report)
		if _, err := Observe(report, time.Now()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestLoadIsTheCountersRate(t *testing.T) {
	observe := func(counter uint64, second int64) *Snapshot {
		s, err := Observe(healthyReport(counter), time.Unix(second, 0))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for counter, want := range map[uint64]float64{8e6: 0.5, 1e6: 0.1} { // The lower counter has started again.
		load, err := observe(counter, 10).LoadSince(observe(3e6, 0))
		if err != nil {
			t.Fatal(err)
		}
		if load[7] != want {
			t.Errorf("counter %d: got %v cores, want %v", counter, load[7], want)
		}
	}
}
