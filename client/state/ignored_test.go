package state

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// It does not matter whether the ignore list or the missed messages arrive first.
func TestMissedMessagesOfIgnoredUsersAreNotUnread(t *testing.T) {
	ignored := comms.Fact{Key: comms.FactIgnored + "eve", Value: "yes"}
	page := comms.HistoryPage{Room: "go", Head: 3}
	for i, user := range []string{"eve", "bob", "eve"} {
		page.Records = append(page.Records, comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), User: user, Content: "ada: look"})
	}
	away := State{User: "ada"}.Open("tea").Update("go", func(r *Room) { r.Visited = true })
	away = away.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 3}})
	for name, s := range map[string]State{
		"ignored before":     away.WithPersonal([]comms.Fact{ignored}).WithHistory("go", page),
		"ignored at a start": away.WithHistory("go", page).WithPersonal([]comms.Fact{ignored}),
		"ignored now":        away.WithHistory("go", page).WithPersonal(nil).WithFact(ignored),
	} {
		if r := s.Room("go"); r.Unread() != 1 || r.Mentions() != 1 {
			t.Errorf("%s: %d unread, %d mentions", name, r.Unread(), r.Mentions())
		}
	}
	if r := away.WithHistory("go", page).Room("go"); r.Unread() != 3 {
		t.Errorf("ignored never: %d unread", r.Unread())
	}
}
