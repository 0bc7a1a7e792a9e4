package client_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// simulateFullDisk makes the servers reject commands of type C with a retryable storage error as long as while
// returns true.
func simulateFullDisk[C comms.Command](c *fakeCluster, room string, while func() bool) {
	c.set(func() {
		c.intercept = func(_ string, command comms.Command) comms.Event {
			if _, ok := command.(C); !ok || !while() {
				return nil
			}
			e := comms.Error{Code: comms.CodeStorage, Message: "the disk is full", Room: room, Retry: 200}
			if m, ok := command.(comms.SendMessage); ok {
				e.ID = m.ID
			}
			return e
		}
	})
}

// The user who is waiting for the messages may be able to free disk space.
func TestHeldEventReportsLastingRejection(t *testing.T) {
	for name, test := range map[string]struct {
		lasts time.Duration
		told  bool
	}{
		"for long":       {5 * time.Second, true},
		"for an instant": {500 * time.Millisecond, false},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				began := time.Now()
				simulateFullDisk[comms.SendMessage](c, "go", func() bool { return time.Since(began) < test.lasts })
				ids := post(t, s, 40)
				if test.told {
					held := next[client.Held](t, s)
					var refused *client.RefusedError
					if held.Room != "go" || !errors.As(held.Err, &refused) || refused.Code != comms.CodeStorage {
						t.Errorf("got %+v", held)
					}
					if took := time.Since(began); took < time.Second || took > 2*time.Second {
						t.Errorf("reported after %s", took)
					}
				}
				var told []client.Held
				for acked := 0; acked < len(ids); {
					switch e := (<-s.Events()).(type) {
					case client.Message:
						acked++
					case client.Held:
						told = append(told, e)
					}
				}
				if test.told && (len(told) != 1 || told[0].Err != nil) || !test.told && len(told) > 0 {
					t.Errorf("got %+v", told)
				}
			}, "s1")
		})
	}
}

func TestTimeoutErrorIncludesLastRejection(t *testing.T) {
	always := func() bool { return true }
	for name, test := range map[string]struct {
		refuse func(*fakeCluster)
		call   func(context.Context, *client.Session) error
	}{
		"send": {func(c *fakeCluster) { simulateFullDisk[comms.SendMessage](c, "go", always) }, func(ctx context.Context, s *client.Session) error {
			_, err := s.Send(ctx, "go", "x")
			return err
		}},
		"join": {func(c *fakeCluster) { simulateFullDisk[comms.JoinRoom](c, "tea", always) }, func(ctx context.Context, s *client.Session) error {
			return s.Join(ctx, "tea", nil)
		}},
		"create": {func(c *fakeCluster) { simulateFullDisk[comms.CreateRoom](c, "tea", always) }, func(ctx context.Context, s *client.Session) error {
			return s.Create(ctx, "tea", "")
		}},
		"history": {func(c *fakeCluster) { simulateFullDisk[comms.History](c, "tea", always) }, func(ctx context.Context, s *client.Session) error {
			_, err := s.History(ctx, comms.History{Room: "tea", Limit: 1})
			return err
		}},
		"where, of the router": {func(c *fakeCluster) { simulateFullDisk[comms.Locate](c, "tea", always) }, func(ctx context.Context, s *client.Session) error {
			_, err := s.Where(ctx, "tea")
			return err
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				test.refuse(c)
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				err := test.call(ctx, s)
				var refused *client.RefusedError
				if !errors.Is(err, context.DeadlineExceeded) || !errors.As(err, &refused) || refused.Code != comms.CodeStorage {
					t.Errorf("got %v", err)
				}
			}, "s1")
		})
	}
}

// An unsent message is dropped. A message that may have been stored is listed as unacknowledged with its ID, so that
// a bot can retry without posting a duplicate.
func TestCancelledSendIsDroppedOrUnacknowledged(t *testing.T) {
	for name, sent := range map[string]bool{"before it was sent": false, "without an answer": true} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				c.set(func() {
					c.intercept = func(_ string, command comms.Command) comms.Event {
						switch command := command.(type) {
						case comms.SendMessage:
							return comms.PingEvent{}
						case comms.JoinRoom:
							return comms.Error{Code: comms.CodeNotReady, Room: command.Room, Retry: 100}
						}
						return nil
					}
				})
				if !sent {
					c.shards["s1"].reset()
					for next[client.RoomLink](t, s).State != client.LinkReconnecting {
					}
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				m, err := s.Send(ctx, "go", "x")
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("got error %v", err)
				}
				left := s.Unacknowledged()
				if sent && (m.ID == "" || len(left) != 1 || left[0].ID != m.ID) || !sent && (m.ID != "" || len(left) > 0) {
					t.Errorf("got ID %q, unacknowledged %+v", m.ID, left)
				}
			}, "s1")
		})
	}
}
