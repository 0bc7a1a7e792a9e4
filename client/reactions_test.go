package client_test

import (
	"errors"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestReactionIsSentAsOneEmoji(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		sent := make(chan comms.SetFact, 9)
		c.set(func() {
			c.intercept = func(_ string, command comms.Command) comms.Event {
				set, is := command.(comms.SetFact)
				if !is {
					return nil
				}
				sent <- set
				return comms.Error{Code: comms.CodeBadField, Message: "names no messages", Tag: set.Tag}
			}
		})
		var refused *client.RefusedError
		if err := s.React(t.Context(), "go", 7, "👍🏽"); !errors.As(err, &refused) {
			t.Errorf("got %v, want the rejection", err)
		}
		if got := <-sent; got.Key != "m.7+👍" || got.Value != "" {
			t.Errorf("sent %+v", got)
		}
		if err := s.TakeBack(t.Context(), "go", 7, "👍"); err == nil {
			t.Error("TakeBack succeeded despite the rejection")
		}
		if got := <-sent; got.Key != "m.7-👍" {
			t.Errorf("sent %+v", got)
		}
		if err := s.React(t.Context(), "go", 7, "lgtm"); !errors.As(err, &refused) || refused.Code != comms.CodeBadContent {
			t.Errorf("non-emoji reaction: %v", err)
		}
		if len(sent) > 0 {
			t.Errorf("a non-emoji reaction was sent: %+v", <-sent)
		}
	}, "s1")
}
