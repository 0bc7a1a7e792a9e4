package state

import (
	"encoding/json"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// replyMessage returns a message that replies to another.
func replyMessage(user, text string, seq uint64, to comms.Answer) client.Message {
	m := textMessage("go", user, to.Content(text), seq)
	m.Fields = to.Fields()
	return m
}

// This holds even if the original was loaded only to display the reply.
func TestRepliedToMessageFollowsChanges(t *testing.T) {
	const far = 600
	to := comms.Answer{User: "bob", Seq: 2}
	answer := replyMessage("ada", "yes", far, to)
	s := stateInRoom("go").WithHistory("go", comms.HistoryPage{Head: far, Records: []comms.Record{answer.Record}})
	original := func(s State) string {
		l, loaded, ok := s.Current().RepliedTo(*s.Current().Lines[0])
		if !ok || l.User != "bob" || l.Seq != 2 {
			t.Errorf("answered is %+v, %v", l, ok)
		}
		if !loaded {
			return "?"
		}
		return l.Text()
	}
	if seq, lacks := s.Current().NeedsOriginal(*s.Current().Lines[0]); seq != 2 || !lacks || original(s) != "?" {
		t.Errorf("before it is loaded: #%d, %v", seq, lacks)
	}
	asked := s.WithOriginal("go", comms.Record{Seq: 2})
	if _, lacks := asked.Current().NeedsOriginal(*asked.Current().Lines[0]); lacks || original(asked) != "?" {
		t.Errorf("the original is requested twice")
	}
	loaded := asked.WithOriginal("go", textMessage("go", "bob", "lunch?", 2).Record)
	edited := loaded.Apply(changeRecord("bob", comms.ChangeOf(2, "dinner?"), far+1))
	late := asked.Apply(changeRecord("bob", comms.DeletionOf(2), far+1)).WithOriginal("go", textMessage("go", "bob", "lunch?", 2).Record)
	for _, c := range []struct {
		st   State
		want string
	}{{loaded, "lunch?"}, {edited, "dinner?"}, {edited.Apply(changeRecord("bob", comms.DeletionOf(2), far+2)), comms.DeletedWords}, {late, comms.DeletedWords}} {
		if got := original(c.st); got != c.want {
			t.Errorf("answered is %q, want %q", got, c.want)
		}
	}
}

// The saved text is also what older versions expect.
func TestPendingReplySurvivesRestart(t *testing.T) {
	to := comms.Answer{User: "bob", Seq: 2}
	s := stateInRoom("go").Queue(client.Pending{Room: "go", ID: "1", Content: to.Content("yes"), Answers: 2})
	file, err := json.Marshal(s.Save())
	if err != nil {
		t.Fatal(err)
	}
	var saved Saved
	if err := json.Unmarshal(file, &saved); err != nil {
		t.Fatal(err)
	}
	for _, l := range (State{Now: noon}).Restore(saved).Room("go").Unposted() {
		if p := l.Pending("go"); p.Answers != 2 || p.Content != "bob #2: yes" || l.Text() != "yes" {
			t.Errorf("restored is %+v", p)
		}
	}
}
