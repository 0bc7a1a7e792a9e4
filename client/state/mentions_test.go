package state

import (
	"testing"

	"positivity-exchange/client"
)

// Otherwise a narrow window would show it as one unread message among hundreds.
func TestDirectMessageCountsAsMention(t *testing.T) {
	s := State{User: "ada"}.Open("tea")
	for _, room := range []string{"go", "ada+bob"} {
		s = s.Apply(client.Joined{Room: room})
	}
	for seq, room := range []string{"go", "go", "ada+bob", "ada+bob"} {
		s = s.Apply(textMessage(room, "bob", "hello", uint64(seq+1)))
	}
	if unread, mentions, rooms := s.Totals(); unread != 4 || mentions != 2 || rooms != 2 || s.nextUnreadRoom() != "ada+bob" {
		t.Errorf("%d unread, %d for the user, in %d rooms; next is %s", unread, mentions, rooms, s.nextUnreadRoom())
	}
	s = s.Update("ada+bob", func(r *Room) { r.Level = NotifyNone })
	if _, mentions, _ := s.Totals(); mentions != 0 || s.nextUnreadRoom() != "go" {
		t.Errorf("muted: %d for the user; next is %s", mentions, s.nextUnreadRoom())
	}
}

func (s State) nextUnreadRoom() string {
	room, _ := s.NextUnread()
	return room
}
