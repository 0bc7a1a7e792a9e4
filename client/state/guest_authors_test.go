package state

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// It does not matter which of the two posted first.
func TestGuestIsDistinguishedFromAccountOfSameName(t *testing.T) {
	s := State{User: "mia"}
	say := func(seq uint64, user string, own bool) {
		s = s.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, Content: "x", Own: own}})
	}
	shown := func() (text string) {
		for _, l := range s.Room("go").Lines {
			if text += s.Author(*l); s.Guest(*l) {
				text += "(guest)"
			}
			text += " "
		}
		return text
	}
	say(1, "ada", false)
	say(2, "eve", false)
	if got := shown(); got != "ada eve " {
		t.Errorf("without accounts: %s", got)
	}
	s.HasNames = true
	if got := shown(); got != "ada(guest) eve(guest) " {
		t.Errorf("before ada registers: %s", got)
	}
	say(3, "ada", true)
	s = s.WithHistory("go", comms.HistoryPage{Head: 4, Records: []comms.Record{{Kind: comms.KindMessage, Seq: 4, User: "bob", Content: "x", Own: true}}})
	say(5, "bob", false)
	if got := shown(); got != "ada?(guest) eve(guest) ada bob bob?(guest) " {
		t.Errorf("beside her: %s", got)
	}
	s = State{User: "mia"}
	s.HasNames = true
	s = s.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "ada", Content: "x", Taken: true}})
	if got := shown(); got != "ada?(guest) " {
		t.Errorf("before she has said anything: %s", got)
	}
	say(2, "zed", false)
	s = s.Apply(client.NamesTaken{Room: "go", Users: []string{"zed"}})
	if got := shown(); got != "ada?(guest) zed?(guest) " {
		t.Errorf("after the name is registered: %s", got)
	}
}
