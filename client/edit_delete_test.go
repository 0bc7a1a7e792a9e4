package client_test

import (
	"errors"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A bot that produces empty text must not delete the message by accident.
func TestEmptyEditIsRejected(t *testing.T) {
	c := newCluster("s1")
	defer c.close()
	s, err := client.Connect(t.Context(), client.Options{Routers: []string{c.router.addr()}, User: "ada", EventBuffer: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, text := range []string{"", " \n"} {
		var refused *client.RefusedError
		if err := s.Edit(t.Context(), "general", 1, text); !errors.As(err, &refused) || refused.Code != comms.CodeBadContent {
			t.Errorf("%q: %v", text, err)
		}
	}
	if asked := commands[comms.SetFact](c); len(asked) != 0 {
		t.Errorf("the shard received %+v", asked)
	}
}
