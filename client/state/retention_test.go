package state

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// ada has read up to #5 and has been offline since. The room now starts at #31.
func TestExpiredMessagesAreNotUnread(t *testing.T) {
	away := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", NotesShown: true, Rooms: map[string]SavedRoom{"go": {Joined: true, Visited: true, Read: 5, Unseen: comms.Spans{{2, 3}}}}}).Open("tea")
	page := pageOf("go", 40, 31, 32)
	page.First = 31
	joined := away.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 40}, First: 31})
	for name, s := range map[string]State{
		"the answer to the join tells it": joined,
		"a page does":                     away.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 40}}).WithHistory("go", page),
		"the news of it does":             away.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 40}}).Apply(client.Cut{Room: "go", At: 30, Removed: true}),
	} {
		if r := s.Room("go"); r.Unread() != 10 || r.Unseen().First() != 31 {
			t.Errorf("%s: %d unread from #%d on", name, r.Unread(), r.Unseen().First())
		}
	}
	if r := joined.LeaveUnread("go", comms.Mark{Read: 20, Unseen: comms.Spans{{7, 9}}}).Room("go"); r.Unread() != 10 || r.Unseen().First() != 31 {
		t.Errorf("another client leaves the room unread from #21 on: %d unread from #%d on", r.Unread(), r.Unseen().First())
	}
	s := joined.WithHistory("go", page)
	if r := s.Room("go"); !r.HasOldest() || r.Oldest() != 31 {
		t.Errorf("the oldest is #%d", r.Oldest())
	}
	page = pageOf("go", 40, 32)
	page.First = 32
	if r := s.WithHistory("go", page).Room("go"); r.Has(31) || !r.Has(32) || r.Unread() != 9 {
		t.Errorf("what is removed meanwhile stays: %+v", r.Lines)
	}
}

func TestRetentionChangeUpdatesRoom(t *testing.T) {
	s := stateInRoom("go")
	set := textMessage("go", "bob", "has messages removed here after 2 days", 1)
	set.Fields = comms.Fact{Key: comms.FactKeeps, Value: "172800000"}.Fields()
	if keeps := s.Apply(set).Room("go").Keeps.Hours(); keeps != 48 {
		t.Errorf("%v hours", keeps)
	}
}
