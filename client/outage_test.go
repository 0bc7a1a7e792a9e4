package client_test

import (
	"errors"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The router's "no shard" error is more informative than the broken connection that was reported first.
func TestRoomLinkReportsOutageCauseOnce(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		for next[client.RoomLink](t, s).State != client.LinkUp {
		}
		asked := make(chan struct{}, 100)
		c.set(func() {
			c.intercept = func(_ string, command comms.Command) comms.Event {
				if locate, ok := command.(comms.Locate); ok && locate.At == "" {
					asked <- struct{}{}
					return comms.Error{Code: comms.CodeNoShard, Message: "no shard serves just now", Room: locate.Room}
				}
				return nil
			}
		})
		c.shards["s1"].kill()
		var refused *client.RefusedError
		for told := 1; ; told++ {
			link := next[client.RoomLink](t, s)
			if errors.As(link.Err, &refused) && refused.Code == comms.CodeNoShard && link.State == client.LinkReconnecting {
				if told == 1 {
					t.Error("no event was sent when the shard was lost")
				}
				break
			}
		}
		for range 3 { // repeats of the same error are not reported
			<-asked
		}
		if err := s.Leave(t.Context(), "go"); err != nil {
			t.Fatal(err)
		}
		for e := range s.Events() {
			switch e := e.(type) {
			case client.RoomLink:
				t.Errorf("reported again: %+v", e)
			case client.Left:
				return
			}
		}
	}, "s1")
}
