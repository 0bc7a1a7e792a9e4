package shard

import (
	"testing"

	"positivity-exchange/comms"
)

// TestRecordsMarkAuthenticatedAuthors checks the Own flag in live events, history and search results.
func TestRecordsMarkAuthenticatedAuthors(t *testing.T) {
	addr, _ := serve(t)
	ada, eve := loginAccount(t, addr, "ada"), login(t, addr, "eve")
	ada.join("go", nil)
	eve.join("go", nil)
	want := map[uint64]bool{}
	check := func(how string, seq uint64, own bool) {
		t.Helper()
		if want[seq] != own {
			t.Errorf("%s: record %d is own: %v", how, seq, own)
		}
	}
	for i, c := range []*testClient{ada, eve, ada} {
		want[uint64(i+1)] = c == ada
		c.send(comms.SendMessage{Room: "go", ID: comms.NewSessionID(), Content: "lunch"})
		for _, reader := range []*testClient{ada, eve} {
			m := reader.message()
			check("live", m.Seq, m.Own)
		}
	}
	ada.send(comms.SetTopic{Room: "go", ID: "t", Topic: "lunch"})
	want[4] = true
	for _, reader := range []*testClient{ada, eve} {
		if e, ok := reader.next().(comms.TopicChanged); !ok || !e.Own {
			t.Errorf("got %+v", e)
		}
	}
	page, _ := eve.ask(comms.History{Room: "go", Limit: 10}).(comms.HistoryPage)
	found, _ := ada.ask(comms.SearchRoom{Room: "go", Text: "lunch", Limit: 10}).(comms.SearchPage)
	if len(page.Records) != 4 || len(found.Records) != 4 {
		t.Fatalf("history has %+v, the search found %+v", page, found)
	}
	for _, r := range append(page.Records, found.Records...) {
		check("later", r.Seq, r.Own)
	}
}
