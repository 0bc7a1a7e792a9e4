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

func TestDoneEntryKeepsItsRowForUndo(t *testing.T) {
	s, fetched := State{User: "ada", Now: time.UnixMilli(100)}, Fetched{}
	entries := []later.Entry{{Due: 50, Stage: later.Seen}, {Due: 60, Stage: later.Pushed}, {Due: 200}, {}}
	for i, entry := range entries {
		entry.Room, entry.Seq, entry.Sent = "go", uint64(i+1), 1
		s = s.WithFact(comms.Fact{Key: entry.Key(), Value: entry.Value()})
		fetched[MessageLink{"go", entry.Seq}] = comms.Record{Seq: entry.Seq, User: "bob", Time: 1, Content: "text"}
	}
	search := s.Find(Query{Later: true}, nil)
	s.Refresh(search, fetched)
	for i, wantDue := range []int64{0, 60, 200, 0} {
		s = s.WithFact(comms.Fact{Key: later.Entry{Room: "go", Seq: uint64(i + 1)}.Key()})
		if got, want := describeRows(s, search, fetched)[i], fmt.Sprint(">text|Marked as done|", i+1); got != want {
			t.Errorf("row %d is %q, want %q", i, got, want)
		}
		restored := search.Found[i].Restored()
		if restored.Due != wantDue || later.IsOutdated(restored.Key(), "", restored.Value()) {
			t.Errorf("row %d is restored as %+v, want a new entry that is due at %d", i, restored, wantDue)
		}
	}
	if got := describeRows(s, s.Find(Query{Later: true}, nil), fetched); got != nil {
		t.Errorf("a new list has %q, want nothing", got)
	}
}

func TestThreadHasNoMoreNewRepliesThanReplies(t *testing.T) {
	for want, c := range map[string]struct {
		replies int
		unread  []uint64 // 1 is the root, which mentions the user
	}{
		"2 replies":                     {2, nil},
		"2 replies · New mention":       {2, []uint64{1}},
		"3 replies · 2 new":             {3, []uint64{1, 3, 4}},
		"2 new replies, with a mention": {2, []uint64{1, 2, 3}},
		"1 new reply":                   {1, []uint64{2}},
		"3 new replies":                 {2, []uint64{2, 3, 4}}, // The list has yet to count the newest.
	} {
		s := State{User: "ada"}.Take("go")
		for _, seq := range c.unread {
			item := comms.UnreadItem{Seq: seq, Message: seq, Thread: 1, Root: 1, Reason: comms.ReasonThread}
			if seq == 1 {
				item.Thread, item.Root, item.Reason = 0, 0, comms.ReasonMention
			}
			s = s.Update("go", func(r *Room) { r.AddItem(item) })
		}
		if got := s.MarkOf(Match{Room: "go", row: rowID{seq: 1}, replies: c.replies}, nil).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if summary := s.Summary(s.Room("go"), 1); summary.New > summary.Replies.Known {
			t.Errorf("%s: the room shows %+v", want, summary)
		}
	}
}

func TestListedThreadKeepsItsPosition(t *testing.T) {
	search := State{User: "ada"}.Find(Query{Threads: true}, []string{"go"})
	reply := func(root, seq uint64) {
		newest := comms.Record{Kind: comms.KindMessage, Seq: seq, Time: int64(seq), Content: "reply"}
		thread := comms.FollowedThread{Root: comms.Record{Kind: comms.KindMessage, Seq: root, Content: "root"}, Newest: newest}
		search.takeFollowed(&SearchPart{Room: "go"}, comms.SearchPage{Followed: []comms.FollowedThread{thread}})
	}
	reply(1, 3)
	reply(2, 4)
	reply(1, 5)
	if got := fmt.Sprint(search.Found[0].Seq, search.Found[1].Seq); got != "4 5" {
		t.Errorf("the newest replies are listed as %s, want 4 5", got)
	}
}
