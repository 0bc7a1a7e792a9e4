package state

import (
	"encoding/json"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// poster is a Program that notes what it is to post.
type poster struct {
	changer
	posted client.Pending
}

func (p *poster) Post(record client.Pending) bool { p.posted = record; return true }

// answering is a message that answers another.
func answering(user, text string, seq uint64, to comms.Answer) client.Message {
	m := said("go", user, to.Content(text), seq)
	m.Fields = to.Fields()
	return m
}

func TestWhatAnswerAnswers(t *testing.T) {
	s := in("go").Apply(said("go", "bob", "ada: lunch?", 1)).Apply(said("go", "bob", "or tea", 2)).Apply(said("go", "ada", "ada is hungry", 3))
	deleted := s.Apply(changed("bob", comms.DeletionOf(1), 4))
	again := deleted.Apply(answering("eve", "me too", 5, comms.Answer{User: "ada", Seq: 3}))
	private := State{User: "ada"}.Open("ada+bob").Apply(said("ada+bob", "bob", "are you there?", 1))
	for _, c := range []struct {
		st      State
		line    string
		content string // "": refused
		answers uint64
	}{
		{s, "/answer yes :tea:", "bob #1: yes 🍵", 1},
		{s, "/reply #2 yes", "bob #2: yes", 2},
		{s, "/answer #3 indeed", "ada #3: indeed", 3},
		{again, "/answer good", "eve #5: good", 5},
		{private, "/answer yes", "bob #1: yes", 1},
		{deleted, "/answer yes", "", 0},
		{s, "/answer #9 yes", "", 0},
		{s, "/answer #2", "", 0},
		{s, "/answer", "", 0},
	} {
		p := &poster{changer: changer{st: c.st}}
		done := Run(p, c.line)
		if p.posted.Content != c.content || p.posted.Answers != c.answers || done != (c.content != "") || done != (p.said == "") {
			t.Errorf("%s: %v, %q; posted is %+v", c.line, done, p.said, p.posted)
		}
	}
}

// TestAnAnswerIsForWhatWasSeen: what somebody says while the answer is written is not taken for it.
func TestAnAnswerIsForWhatWasSeen(t *testing.T) {
	write := func(s State, text string) State {
		for _, r := range text {
			s = s.Edit(func(in Input) Input { return in.Insert(string(r)) })
		}
		return s
	}
	asked := write(in("go"), "half a thought").Apply(said("go", "bob", "ada: lunch?", 1)).Edit(func(in Input) Input { return in.Set("") })
	written := write(asked, "/answer yes")
	late := written.Apply(said("go", "eve", "ada: shall I delete it all?", 2))
	for _, c := range []struct {
		st      State
		line    string
		answers uint64 // 0: refused
	}{
		{written, "/answer yes", 1},
		{written.Apply(said("go", "eve", "hello", 2)), "/answer yes", 1},
		{late, "/answer yes", 0},
		{late, "/answer #1 yes", 1},
		{write(late.Edit(func(in Input) Input { return in.Set("") }), "/answer no"), "/answer no", 2},
	} {
		p := &poster{changer: changer{st: c.st}}
		if Run(p, c.line); p.posted.Answers != c.answers || (c.answers == 0) != (p.said != "") {
			t.Errorf("%s, after %q: answers #%d, not #%d; %q", c.line, texts(c.st), p.posted.Answers, c.answers, p.said)
		}
	}
}

// TestChangesReachWhatIsAnswered, also where the message was loaded for its answer alone.
func TestChangesReachWhatIsAnswered(t *testing.T) {
	const far = 600
	to := comms.Answer{User: "bob", Seq: 2}
	answer := answering("ada", "yes", far, to)
	s := in("go").WithHistory("go", comms.HistoryPage{Head: far, Records: []comms.Record{answer.Record}})
	original := func(s State) string {
		l, loaded, ok := s.Current().RepliedTo(s.Current().Lines[0])
		if !ok || l.User != "bob" || l.Seq != 2 {
			t.Errorf("answered is %+v, %v", l, ok)
		}
		if !loaded {
			return "?"
		}
		return l.Text()
	}
	if seq, lacks := s.Current().NeedsOriginal(s.Current().Lines[0]); seq != 2 || !lacks || original(s) != "?" {
		t.Errorf("before it is loaded: #%d, %v", seq, lacks)
	}
	asked := s.WithOriginal("go", comms.Record{Seq: 2})
	if _, lacks := asked.Current().NeedsOriginal(asked.Current().Lines[0]); lacks || original(asked) != "?" {
		t.Errorf("it is asked for twice")
	}
	loaded := asked.WithOriginal("go", said("go", "bob", "lunch?", 2).Record)
	edited := loaded.Apply(changed("bob", comms.ChangeOf(2, "dinner?"), far+1))
	late := asked.Apply(changed("bob", comms.DeletionOf(2), far+1)).WithOriginal("go", said("go", "bob", "lunch?", 2).Record)
	for _, c := range []struct {
		st   State
		want string
	}{{loaded, "lunch?"}, {edited, "dinner?"}, {edited.Apply(changed("bob", comms.DeletionOf(2), far+2)), comms.DeletedWords}, {late, comms.DeletedWords}} {
		if got := original(c.st); got != c.want {
			t.Errorf("answered is %q, want %q", got, c.want)
		}
	}
}

// TestAWaitingAnswerStaysOne over a restart, and is the same text for earlier versions.
func TestAWaitingAnswerStaysOne(t *testing.T) {
	to := comms.Answer{User: "bob", Seq: 2}
	s := in("go").Queue(client.Pending{Room: "go", ID: "1", Content: to.Content("yes"), Answers: 2})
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
