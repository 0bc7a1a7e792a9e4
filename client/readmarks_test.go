package client_test

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Otherwise each message would cost one command per reader. The program still receives the event.
func TestOnlyClientDoesNotSendReadMarks(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.set(func() {
			c.intercept = func(_ string, command comms.Command) comms.Event {
				if set, is := command.(comms.SetFact); is {
					return comms.Done{Room: set.Room, Tag: set.Tag}
				}
				return nil
			}
		})
		personal := comms.PersonalRoom(s.User())
		join := func() {
			if err := s.Join(t.Context(), personal, nil); err != nil {
				t.Fatal(err)
			}
		}
		join()
		heard := 0
		for i, step := range []struct {
			about   string
			clients int // client count that the shard announces; 0 for no announcement
			rejoins bool
			hears   bool // the shard receives the read marks
		}{
			{"a shard that does not say how many there are", 0, false, true},
			{"nobody else is there", 1, false, false},
			{"still nobody", 0, false, false},
			{"another client has come", 2, false, true},
			{"it has gone", 1, false, false},
			{"another shard may serve the room by now", 0, true, true},
		} {
			if step.rejoins {
				if err := s.Leave(t.Context(), personal); err != nil {
					t.Fatal(err)
				}
				next[client.Left](t, s)
				join()
			}
			if step.clients > 0 {
				c.shards["s1"].broadcast(comms.FactTold{Room: personal, Key: comms.FactRead, Clients: step.clients})
				if told := next[client.FactTold](t, s); told.Clients != step.clients {
					t.Errorf("step %d: got %+v", i+1, told)
				}
			}
			if err := s.TellRead(t.Context(), comms.Marks{"go": {Read: 7}}); err != nil {
				t.Fatal(err)
			}
			if step.hears {
				heard++
			} else if told := next[client.FactTold](t, s); told.Fact.Value != "go:7" {
				t.Errorf("step %d: the program received %+v", i+1, told)
			}
			if n := len(commands[comms.SetFact](c)); n != heard {
				t.Fatalf("step %d, %s: the shard received %d commands, want %d", i+1, step.about, n, heard)
			}
		}
	}, "s1")
}
