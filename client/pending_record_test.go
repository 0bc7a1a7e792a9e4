package client_test

import (
	"errors"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A program may select the kind with either Kind or Topic.
func TestPostRecordSendsCommandForKind(t *testing.T) {
	for name, test := range map[string]struct {
		post client.Pending
		want comms.Command
	}{
		"no kind":       {client.Pending{}, comms.SendMessage{Room: "go", Content: "x", ID: "a.1", Again: true, Seen: 7}},
		"a message":     {client.Pending{Kind: comms.KindMessage}, comms.SendMessage{Room: "go", Content: "x", ID: "a.1", Again: true, Seen: 7}},
		"a topic":       {client.Pending{Kind: comms.KindTopic}, comms.SetTopic{Room: "go", Topic: "x", ID: "a.1", Again: true, Seen: 7}},
		"Topic":         {client.Pending{Topic: true}, comms.SetTopic{Room: "go", Topic: "x", ID: "a.1", Again: true, Seen: 7}},
		"Kind is right": {client.Pending{Kind: comms.KindMessage, Topic: true}, comms.SendMessage{Room: "go", Content: "x", ID: "a.1", Again: true, Seen: 7}},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				sent := make(chan comms.Command, 100)
				c.set(func() {
					c.intercept = func(_ string, command comms.Command) comms.Event {
						switch command.(type) {
						case comms.SendMessage, comms.SetTopic:
							sent <- command
							return comms.PongEvent{}
						}
						return nil
					}
				})
				test.post.Room, test.post.Content, test.post.ID, test.post.Seen = "go", "x", "a.1", 7
				if id, err := s.PostRecord(test.post); err != nil || id != "a.1" {
					t.Fatalf("got %q, %v", id, err)
				}
				if got := <-sent; got != test.want {
					t.Errorf("sent %+v, want %+v", got, test.want)
				}
				topic := test.want.CommandType() == "set_topic"
				if left := s.Unacknowledged(); len(left) != 1 || left[0].Topic != topic || (left[0].Kind == comms.KindTopic) != topic {
					t.Errorf("not acknowledged: %+v", left)
				}
			}, "s1")
		})
	}
	inRoom(t, func(t *testing.T, _ *fakeCluster, s *client.Session) {
		var refused *client.RefusedError
		if _, err := s.PostRecord(client.Pending{Room: "go", Content: "x", Kind: "poll"}); !errors.As(err, &refused) || refused.Code != comms.CodeBadField {
			t.Errorf("a kind that has no command: %v", err)
		}
	}, "s1")
}
