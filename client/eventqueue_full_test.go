package client_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A program that never reads events gets no responses once the queue is full, and the error explains why. With events
// disabled, the calls succeed.
func TestCallsFailWithErrUnreadWhenEventQueueIsFull(t *testing.T) {
	for name, test := range map[string]struct {
		buffer int
		want   error
	}{"they pile up": {0, client.ErrUnread}, "they are dropped": {-1, nil}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, dial := newPipeCluster("s1")
				defer c.wg.Wait()
				s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", EventBuffer: test.buffer, Dial: dial})
				if err != nil {
					t.Fatal(err)
				}
				defer s.Close()
				if err := s.Join(t.Context(), "go", nil); err != nil {
					t.Fatal(err)
				}
				for range 600 {
					c.shards["s1"].broadcast(comms.Presence{Room: "go", Count: 1})
				}
				synctest.Wait()
				for what, call := range map[string]func(context.Context) error{
					"send": func(ctx context.Context) error { _, err := s.Send(ctx, "go", "x"); return err },
					"history": func(ctx context.Context) error {
						_, err := s.History(ctx, comms.History{Room: "go", Limit: 1})
						return err
					},
					"rooms": func(ctx context.Context) error { _, err := s.Rooms(ctx, comms.ListRooms{}); return err },
				} {
					if test.want == nil && what == "rooms" {
						continue // the fake router does not list rooms
					}
					ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
					if err := call(ctx); !errors.Is(err, test.want) || err != nil && !errors.Is(err, context.DeadlineExceeded) {
						t.Errorf("%s: got %v, want %v", what, err, test.want)
					}
					cancel()
				}
				if err := s.Join(t.Context(), "tea", nil); err != nil {
					t.Errorf("join: got %v, want nil", err)
				}
			})
		})
	}
}

func TestJoinWhileReadingLeavesTheBacklogOnTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dial := newPipeCluster("s1")
		defer c.wg.Wait()
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
		<-s.Events()
		for range 600 {
			c.shards["s1"].broadcast(comms.Presence{Room: "go", Count: 1})
		}
		synctest.Wait()
		joined := make(chan error, 1)
		go func() { joined <- s.JoinWhileReading(t.Context(), "tea", nil) }()
		time.Sleep(time.Minute)
		if len(joined) > 0 {
			t.Fatalf("the join returned %v before the backlog was read", <-joined)
		}
		for {
			select {
			case <-s.Events():
			case err := <-joined:
				if err != nil {
					t.Error(err)
				}
				return
			}
		}
	})
}
