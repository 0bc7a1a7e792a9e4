package main

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestStatusWarnsOfLowDiskSpace(t *testing.T) {
	var got strings.Builder
	printShardNotices(&got, comms.StatusReport{Members: []comms.MemberStatus{
		{Name: "r1"}, {Name: "s1", Role: "shard", DiskFree: 9 << 30, DiskSize: 100 << 30}, {Name: "s2", DiskFree: 10, DiskSize: 100},
	}})
	if want := "px: warning: the disk of s1 is nearly full: 9.0 GB of 100.0 GB free\n"; got.String() != want {
		t.Errorf("got %q, want %q", &got, want)
	}
}

func TestStatusDoesNotListASilentShardAsActive(t *testing.T) {
	for role, want := range map[string]string{"shard": "unreachable", "router": "active"} { // Routers are not queried.
		var got strings.Builder
		err := printNodes(&got, comms.StatusReport{Members: []comms.MemberStatus{{Role: role, State: "active", Unknown: true}}})
		if err != nil || !strings.Contains(got.String(), want) {
			t.Errorf("%s: got %q, %v; want the state %s", role, &got, err, want)
		}
	}
}
