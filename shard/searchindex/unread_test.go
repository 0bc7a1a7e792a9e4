package searchindex

import (
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

func unreadForAda(t *testing.T, m *model, from uint64) comms.RoomUnread {
	t.Helper()
	found, err := m.room("go").Unread(t.Context(), UnreadQuery{
		UnreadQuery: comms.UnreadQuery{Room: "go", Ranges: comms.Spans{{from, comms.MaxSeq}}},
		Reader:      attention.Reader{User: "ada"}, MaxItems: 10, Deadline: time.Now().Add(time.Hour),
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestUnreadFollowsAThreadWhoseRootHasExpired(t *testing.T) {
	for name, author := range map[string]string{"started": "bob", "wrote in": "ada"} {
		m := newModel(Options{})
		t.Cleanup(m.index.Close)
		m.post("go", "ada", "a question", 0)
		m.post("go", author, "a reply", 1)
		m.post("go", "eve", "", 0)
		to := comms.Answer{User: map[string]string{"bob": "ada", "ada": "bob"}[author], Seq: 1}
		reply := &m.rooms["go"][2]
		reply.Kind, reply.Content = m.rooms["go"][1].Kind, comms.JoinContent(to.Content("hi"), to.Fields().WithInThread())
		m.rooms["go"] = m.rooms["go"][1:]
		if got := unreadForAda(t, m, 3).Items; len(got) != 1 || got[0].Root != 1 {
			t.Errorf("%s: got %+v, want reply 3 in the thread of 1", name, got)
		}
	}
}

func TestUnreadContinuesAfterManyRecords(t *testing.T) {
	m := newModel(Options{})
	t.Cleanup(m.index.Close)
	for range maxUnreadRecords {
		m.post("go", "bob", "hello", 0)
	}
	m.post("go", "bob", "@ada", 0)
	first := unreadForAda(t, m, 1)
	if first.To != maxUnreadRecords || first.Head != maxUnreadRecords+1 || len(first.Items) != 0 {
		t.Fatalf("got %+v, want a page that ends before the mention", first)
	}
	if rest := unreadForAda(t, m, first.To+1); rest.To != rest.Head || len(rest.Items) != 1 {
		t.Errorf("got %+v, want the mention", rest)
	}
}
