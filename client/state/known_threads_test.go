package state

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// threadReply returns a reply in the thread of bob's message 5, which is not loaded.
func threadReply(user, text string) client.Message {
	to := comms.Answer{User: "bob", Seq: 5}
	m := textMessage("go", user, to.Content(text), 0)
	m.Fields = to.Fields().WithInThread()
	return m
}

func TestShardIsAskedOncePerThread(t *testing.T) {
	change := func(text string) client.Message {
		m := textMessage("go", "bob", "changed", 0)
		m.Fields = comms.ChangeOf(7, text).Fields()
		return m
	}
	choice := comms.ThreadChoice{Root: 5, After: 101}.Fact("go")
	for _, c := range []struct {
		name       string
		isFollowed bool           // the shard's answer about the first reply
		between    client.Message // arrives before the second reply
		fact       comms.Fact
		asksAgain  bool
	}{
		{name: "not followed"},
		{name: "followed", isFollowed: true},
		{name: "own reply", between: threadReply("ada", "me too"), asksAgain: true},
		{name: "mention", between: threadReply("eve", "@ada"), asksAgain: true},
		{name: "mention outside threads", between: textMessage("go", "eve", "@ada", 0)},
		{name: "edit", between: change("fixed")},
		{name: "edit that mentions", between: change("@ada"), asksAgain: true},
		{name: "edit in a followed thread", isFollowed: true, between: change("fixed"), asksAgain: true},
		{name: "deletion in a followed thread", isFollowed: true, between: change(""), asksAgain: true},
		{name: "choice", isFollowed: true, fact: choice, asksAgain: true},
	} {
		for _, isAnswerLate := range []bool{false, true} {
			s := State{User: "ada"}.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 100}})
			arrive := func(m client.Message) uint64 {
				m.Seq = s.Room("go").Last + 1
				s = s.Apply(m)
				return m.Seq
			}
			first := arrive(threadReply("eve", "one"))
			var q comms.ListUnread
			s, q = s.BeginCheck([]string{"go"})
			found := comms.RoomUnread{Room: "go", To: first, Head: first}
			if c.isFollowed {
				found.Items = []comms.UnreadItem{{Seq: first, Message: first, Root: 5, Thread: 5, Reason: comms.ReasonThread}}
			}
			answer := func() { s = s.EndCheck(q, comms.UnreadList{Rooms: []comms.RoomUnread{found}}) }
			if !isAnswerLate {
				answer()
			}
			if c.between.Room != "" {
				arrive(c.between)
			}
			if c.fact.Key != "" {
				s = s.WithFact(c.fact)
			}
			if isAnswerLate {
				answer()
			}
			second := arrive(threadReply("eve", "two"))
			// A late answer may be about a message that the edit has changed.
			wantAsk := c.asksAgain || isAnswerLate && c.between.Fields.ChangesMessages()
			if got := s.Room("go").IsUnchecked(second); got != wantAsk {
				t.Errorf("%s, late answer %v: asks again: %v, want %v", c.name, isAnswerLate, got, wantAsk)
			}
			item, isItem := s.Item("go", second)
			if want := c.isFollowed && !wantAsk; isItem != want || isItem && item.Root != 5 {
				t.Errorf("%s, late answer %v: got the item %+v, want one: %v", c.name, isAnswerLate, item, want)
			}
		}
	}
}
