package client_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The echo example is tested because users copy it to write bots.
func TestEchoExampleRepliesExactlyOnce(t *testing.T) {
	for name, test := range map[string]struct {
		from   *comms.Position
		said   []string // ada's messages; "echo.…" stands for an earlier echo with that ID
		refuse string   // ID of a stored echo with different text that the bot has not read
		want   []string
	}{
		"the first life leaves alone what was said before": {said: []string{"1", "2"}, want: []string{"new"}},
		"a later one answers what has no answer": {
			from: &comms.Position{Seq: 1, Epoch: 1}, said: []string{"1", "2", "3", "echo.1.2", "5"}, want: []string{"3", "5", "new"},
		},
		"an answer in other words is one": {
			from: &comms.Position{}, said: []string{"1", "2"}, refuse: "echo.1.1", want: []string{"1", "2", "new"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, dial := newPipeCluster("s1")
				defer c.wg.Wait()
				for i, text := range test.said {
					r := comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), Epoch: 1, User: "ada", ID: fmt.Sprint(i), Content: text}
					if text[0] == 'e' {
						r.User, r.ID = "echo", text
					}
					c.records["go"] = append(c.records["go"], r)
				}
				c.intercept = func(_ string, command comms.Command) comms.Event {
					if m, ok := command.(comms.SendMessage); ok && m.ID == test.refuse {
						return comms.Error{Code: comms.CodeConflict, Room: m.Room, ID: m.ID}
					}
					return nil
				}
				life, kill := context.WithCancel(t.Context())
				ended := make(chan error)
				opts := client.Options{Routers: []string{"router"}, User: "echo", Dial: dial}
				go func() { ended <- echo(life, opts, "go", test.from, func(comms.Position) {}) }()
				synctest.Wait()
				c.set(func() {
					r := comms.Record{Kind: comms.KindMessage, Seq: uint64(len(c.records["go"]) + 1), Epoch: 1, User: "ada", ID: "new", Content: "new"}
					c.records["go"] = append(c.records["go"], r)
					c.shards["s1"].publish(nil, "go", r)
				})
				synctest.Wait()
				kill()
				if err := <-ended; !errors.Is(err, context.Canceled) {
					t.Errorf("got error %v", err)
				}
				var got []string
				for _, m := range commands[comms.SendMessage](c) {
					got = append(got, m.Content)
					if m.Seen < uint64(len(test.said)) {
						t.Errorf("%q is posted as if #%d were the newest: the shard reads the room from there", m.Content, m.Seen)
					}
				}
				if !slices.Equal(got, test.want) {
					t.Errorf("echoed %q, want %q", got, test.want)
				}
			})
		})
	}
}
