package main

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/balance"
)

func TestRebalanceReportNamesOnlyBusyPublicRooms(t *testing.T) {
	s := &balance.Snapshot{Placement: balance.Placement{Shards: []string{"s1", "s2"}}}
	s.Report.Activity = &comms.Activity{Rooms: []comms.RoomActivity{
		{Room: "general", Partition: 0, Flow: comms.Flow{Messages: 700}},
		{Room: "", Partition: 1, Flow: comms.Flow{Messages: 299}},
		{Room: "quiet", Partition: 1, Flow: comms.Flow{Messages: 1}},
	}}
	var out strings.Builder
	report := newRebalanceReport(s, &balance.Load{7, 3}, []balance.Move{{Partition: 1, To: 1}}, false)
	if err := report.printPlan(&out); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{"s1 100% 70% s2 0% 30%", "TO 1 30.0% s1 s2", "0 (#general) is the limit", "relay"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
