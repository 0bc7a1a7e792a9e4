package state

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A user who has lost access to a room must not see what the others receive afterwards.
func TestUsersShareLinesButNotTheirChanges(t *testing.T) {
	for name, change := range map[string]client.Message{
		"edit":     changeRecord("bob", comms.Fact{Key: comms.FactMessage + "1", Value: "dinner?"}, 2),
		"deletion": changeRecord("bob", comms.Fact{Key: comms.FactMessage + "1"}, 2),
		"reaction": reactionRecord("bob", comms.Reaction{Seq: 1, Emoji: "👍"}, 2),
	} {
		t.Run(name, func(t *testing.T) {
			message := textMessage("go", "bob", "lunch?", 1)
			first, second := stateInRoom("go"), stateInRoom("go")
			second.User, second.Now = "eve", first.Now.Add(time.Minute)
			first, second = first.Apply(message), second.Apply(message)
			if !slices.Equal(first.Current().Lines, second.Current().Lines) {
				t.Error("each user has a copy of the message")
			}
			want := *second.Current().Lines[0]
			if got := *first.Apply(change).Current().Lines[0]; got == want {
				t.Errorf("the first user still has %+v", got)
			}
			if got := *second.Current().Lines[0]; got != want {
				t.Errorf("the second user has %+v, want %+v", got, want)
			}
		})
	}
}
