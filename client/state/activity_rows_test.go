package state

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
)

func describeRows(s State, search *Search, fetched Fetched) (rows []string) {
	s.Refresh(search, fetched)
	for _, m := range search.Found {
		mark := s.MarkOf(m, func(due time.Time) string { return fmt.Sprint(due.UnixMilli()) })
		rows = append(rows, fmt.Sprintf("%s>%s|%s|%d", m.First.Content, m.Content, mark.Text, mark.Target))
	}
	return rows
}

func TestActivityHasOneRowForEachThreadAndConversation(t *testing.T) {
	s := State{User: "ada"}
	add := func(room string, seq, thread uint64, reason string) {
		item := comms.UnreadItem{Seq: seq, Message: seq, Thread: thread, Reason: reason, Time: int64(seq), Text: fmt.Sprint(seq)}
		s = s.Update(room, func(r *Room) { r.AddItem(item) })
	}
	add("go", 2, 0, comms.ReasonMention)
	for seq := range uint64(45) {
		add("go", 3+seq, 1, comms.ReasonThread)
	}
	add("ada+bob", 50, 0, comms.ReasonDirect)
	add("ada+bob", 51, 0, comms.ReasonDirect)
	search := s.Find(Query{ForUser: true}, []string{"go", "ada+bob"})
	fetched := Fetched{{"go", 1}: {Seq: 1, Content: "plan"}, {"ada+bob", 50}: {Seq: 50, Content: "hi"}}
	want := []string{"hi>51|2 new|50", "plan>47|45 new|3", ">2|New mention|2"}
	if got := describeRows(s, search, fetched); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	add("go", 60, 1, comms.ReasonMention)
	want = []string{"plan>60|46 new, with a mention|3", want[0], want[2]}
	if got := describeRows(s, search, fetched); !slices.Equal(got, want) {
		t.Errorf("after a reply: got %q, want %q", got, want)
	}
}

func TestLaterListsReferences(t *testing.T) {
	s, fetched := State{User: "ada", Now: time.UnixMilli(100)}, Fetched{}
	for i, due := range []int64{0, 200, 50, 0} {
		entry := later.Entry{Room: "go", Seq: uint64(i + 1), Sent: int64(i + 1), Due: due}
		s = s.WithFact(comms.Fact{Key: entry.Key(), Value: entry.Value()})
		fetched[MessageLink{"go", entry.Seq}] = comms.Record{Seq: entry.Seq, User: "bob", Time: entry.Sent, Content: "text"}
	}
	fetched[MessageLink{"go", 4}] = comms.Record{Seq: 4, User: "eve", Time: 99, Content: "has taken the number after a restore"}
	want := []string{">text|Reminder: 50|3", ">text|Reminder: 200|2", ">(message not available)||4", ">text||1"}
	if got := describeRows(s, s.Find(Query{Later: true}, nil), fetched); !slices.Equal(got, want) {
		t.Errorf("Later: got %q, want %q", got, want)
	}
	if got := describeRows(s, s.Find(Query{ForUser: true}, nil), fetched); !slices.Equal(got, want[:1]) {
		t.Errorf("Activity: got %q, want %q", got, want[:1])
	}
}
