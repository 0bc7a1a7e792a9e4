package state

import (
	"testing"

	"positivity-exchange/comms"
)

func TestStoredNotificationLevelsApply(t *testing.T) {
	level := func(room, value string) comms.Fact { return comms.Fact{Key: comms.FactNotify + room, Value: value} }
	var s State
	for _, room := range []string{"stored", "local", "changed"} {
		s = s.Update(room, func(r *Room) { r.Level = NotifyMentions })
	}
	s = s.WithPersonal([]comms.Fact{level("stored", NotifyAll), level("later", NotifyNone)})
	s = s.WithReceivedFact(level("changed", NotifyNone))
	if s.Room("later") != nil {
		t.Error("a stored level has added a room")
	}
	s = s.Update("later", func(*Room) {})
	for room, want := range map[string]string{"stored": NotifyAll, "local": NotifyMentions, "changed": NotifyNone, "later": NotifyNone} {
		if got := s.Room(room).Level; got != want {
			t.Errorf("%s: got %q, want %q", room, got, want)
		}
	}
}
