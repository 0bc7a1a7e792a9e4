package systemtest

import (
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// openThread opens a thread of #general, and reads frames until its summary is as given.
func (p *simulatedPage) openThread(root uint64, summary string) {
	p.t.Helper()
	err := p.send(params{"do": "thread", "room": "general", "seq": root})
	for f := (webFrame{}); err == nil && !strings.Contains(f.Parts["thread-rows"], ">"+summary+"<"); {
		f, err = p.next()
	}
	if err != nil {
		p.t.Fatalf("waiting for a thread with %s: %v", summary, err)
	}
}

// openGeneral signs in on a new page, and waits for the rows of #general.
func openGeneral(t testing.TB, url, user string) *simulatedPage {
	t.Helper()
	p, f := openSimulatedPage(t, url, user, "general", "")
	for len(f.Rows) == 0 {
		var err error
		if f, err = p.next(); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

// postFiller posts many messages in #general.
func postFiller(t testing.TB, s *client.Session, count int) {
	t.Helper()
	for i := range count {
		if _, err := s.Post("general", "a line of chat that is about as long as most lines are"); err != nil {
			t.Fatal(err)
		}
		if i%200 == 0 || i == count-1 {
			postAll(t, s, "general", "the end of a batch")
		}
	}
}

func TestThreadIsCompleteAfterChangesAndFailover(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first := startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	ada := registerUsers(t, router, "ada")["ada"]
	drainEvents(ada)
	root := comms.Answer{User: "ada", Seq: postAll(t, ada, "general", "the question")}
	edited := postReply(t, ada, "general", root, "to be edited")
	deleted := postReply(t, ada, "general", root, "to be deleted")
	postAll(t, ada, "general", root.Content("looks like a reply"))
	long, err := client.Pending{Room: "general", ID: "long", Content: root.Content(strings.Repeat("a long line\n", 3000)), Answers: root.Seq}.Parts()
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range long {
		if _, err := ada.PostRecord(part); err != nil {
			t.Fatal(err)
		}
	}
	postFiller(t, ada, 150)
	page := openGeneral(t, startWeb(t, dir, router).addr("url"), "bob")
	page.openThread(root.Seq, "3 replies")

	startShard(t, dir, "s2", "--rate-limit", "off")
	first.kill()
	for _, change := range []comms.Fact{comms.ChangeOf(edited, "new text"), comms.DeletionOf(deleted)} {
		if err := ada.SetFact(t.Context(), "general", change); err != nil {
			t.Fatal(err)
		}
	}
	page.openThread(root.Seq, "2 replies")
	postReply(t, ada, "general", root, "after the failover")
	page.openThread(root.Seq, "3 replies")
}
