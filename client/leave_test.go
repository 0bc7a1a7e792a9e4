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

// Otherwise other users would see the user in the room until the connection closes.
func TestRejectedLeaveStillLeavesRoom(t *testing.T) {
	for name, answer := range map[string]comms.Event{
		"the shard is not ready": comms.Error{Code: comms.CodeNotReady, Message: "later", Room: "go", Retry: 20},
		"the log is silent":      comms.Error{Code: comms.CodeStorage, Message: "later", Room: "go"},
		"we were not in it":      comms.Error{Code: comms.CodeNotJoined, Message: "you are not in the room", Room: "go"},
		"it is elsewhere":        comms.Redirect{Room: "go", Shard: "s2", Addr: "127.0.0.1:1", Epoch: 2},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				refusals, want := 0, 1
				if e, ok := answer.(comms.Error); ok && comms.Retryable(e.Code) {
					want = 2
				}
				c.set(func() {
					c.intercept = func(_ string, command comms.Command) comms.Event {
						if _, ok := command.(comms.LeaveRoom); !ok || refusals > 0 {
							return nil
						}
						refusals++
						return answer
					}
				})
				if err := s.Leave(t.Context(), "go"); err != nil {
					t.Fatal(err)
				}
				if left := next[client.Left](t, s); left.Err != nil {
					t.Errorf("left with %v", left.Err)
				}
				if said := len(commands[comms.LeaveRoom](c)); said != want {
					t.Errorf("leave sent %d times, want %d", said, want)
				}
			}, "s1")
		})
	}
}

// The shard would reject messages sent after the leave as if the connection had lost its membership.
func TestLeaveStopsSending(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		sent, full := map[string]bool{}, make(chan struct{})
		c.set(func() {
			c.intercept = func(shard string, command comms.Command) comms.Event {
				if m, ok := command.(comms.SendMessage); ok {
					if sent[m.ID] = true; len(sent) == 32 {
						close(full)
					}
				} else if _, ok := command.(comms.LeaveRoom); !ok {
					return nil
				}
				return comms.PingEvent{} // no response
			}
		})
		ids := post(t, s, 40)
		<-full
		if err := s.Leave(t.Context(), "go"); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Post("go", "too late"); !errors.Is(err, client.ErrNotJoined) {
			t.Errorf("a message behind the leave: %v", err)
		}
		c.shards["s1"].reset()
		for _, id := range ids {
			want := comms.CodeNotJoined
			if sent[id] {
				want = comms.CodeUnknownFate // it may be stored
			}
			failed := next[client.SendFailed](t, s)
			var refused *client.RefusedError
			if !errors.As(failed.Err, &refused) || failed.ID != id || refused.Code != want {
				t.Errorf("failed: %+v, want %s of %s", failed, want, id)
			}
		}
		next[client.Left](t, s)
	}, "s1")
}

// The join waits until the shard has confirmed the leave.
func TestJoinRightAfterLeave(t *testing.T) {
	_, s := connected(t, "s1")
	if err := s.Leave(t.Context(), "go"); err != nil {
		t.Fatal(err)
	}
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	next[client.Left](t, s)
	next[client.Joined](t, s)
	acknowledged(t, s, 1, post(t, s, 1))
}

// A join that is waiting for a leave to finish can be cancelled or left. The first leave continues.
func TestJoinWaitingForLeaveCanBeAborted(t *testing.T) {
	for name, giveUp := range map[string]struct {
		do   func(s *client.Session, cancel func()) error
		want error
	}{
		"cancelled": {func(_ *client.Session, cancel func()) error { cancel(); return nil }, context.Canceled},
		"left":      {func(s *client.Session, _ func()) error { return s.Leave(context.Background(), "go") }, client.ErrLeft},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				leaving := make(chan struct{})
				c.set(func() {
					c.intercept = func(_ string, command comms.Command) comms.Event {
						if _, ok := command.(comms.LeaveRoom); ok {
							close(leaving)
							return comms.PingEvent{} // no response yet
						}
						return nil
					}
				})
				if err := s.Leave(t.Context(), "go"); err != nil {
					t.Fatal(err)
				}
				<-leaving
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				joined := make(chan error, 1)
				go func() { joined <- s.Join(ctx, "go", nil) }()
				synctest.Wait() // the join waits
				if _, err := s.Post("go", "x"); err != nil {
					t.Error(err)
				}
				var refused *client.RefusedError
				if err := s.Join(t.Context(), "go", nil); !errors.As(err, &refused) || refused.Code != comms.CodeJoined {
					t.Errorf("a second join: %v", err)
				}
				if err := giveUp.do(s, cancel); err != nil {
					t.Fatal(err)
				}
				if err := <-joined; !errors.Is(err, giveUp.want) {
					t.Errorf("the join ended with %v", err)
				}
				if failed := next[client.SendFailed](t, s); failed.Room != "go" {
					t.Errorf("failed: %+v", failed)
				}
				c.shards["s1"].broadcast(comms.RoomLeft{Room: "go"})
				next[client.Left](t, s)
				if err := s.Leave(t.Context(), "go"); !errors.Is(err, client.ErrNotJoined) {
					t.Errorf("left, and still there: %v", err)
				}
			}, "s1")
		})
	}
}

// The join takes no longer than it would without the leave: the shard may have stopped, and the router may name
// another.
func TestJoinIsNotDelayedByUnansweredLeave(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.set(func() { c.silent, c.guess, c.owner["go"] = "s1", "s2", "s2" })
		if err := s.Leave(t.Context(), "go"); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 5*time.Second {
			t.Errorf("joined after %s", took)
		}
	}, "s1", "s2")
}

// Left carries the reason because the program did not ask to leave.
func TestRejectedRejoinIsReportedInLeftEvent(t *testing.T) {
	c, s := connected(t, "s1")
	c.set(func() {
		c.intercept = func(_ string, command comms.Command) comms.Event {
			if join, ok := command.(comms.JoinRoom); ok {
				return comms.Error{Code: comms.CodeNoRoom, Message: "no such room", Room: join.Room}
			}
			return nil
		}
	})
	c.shards["s1"].reset()
	var refused *client.RefusedError
	if left := next[client.Left](t, s); left.Room != "go" || !errors.As(left.Err, &refused) || refused.Code != comms.CodeNoRoom {
		t.Errorf("got %+v", left)
	}
}

// Leave does not wait for a server, and cleanup code often has only a cancelled context.
func TestLeaveIgnoresCancelledContext(t *testing.T) {
	_, s := connected(t, "s1")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 10 { // one success could be chance
		if err := s.Leave(ended, "go"); err != nil {
			t.Fatal(err)
		}
		next[client.Left](t, s)
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLeaveAndRejoin(t *testing.T) {
	_, s := connected(t, "s1")
	if err := s.Leave(t.Context(), "go"); err != nil {
		t.Fatal(err)
	}
	next[client.Left](t, s)
	if err := s.Leave(t.Context(), "go"); !errors.Is(err, client.ErrNotJoined) {
		t.Errorf("a second leave: %v", err)
	}
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Errorf("joined again: %v", err)
	}
}

func TestLeaveRoomWithoutShard(t *testing.T) {
	c, s := connected(t, "s1")
	c.shards["s1"].kill()
	next[client.RoomLink](t, s)
	post(t, s, 1)
	if err := s.Leave(t.Context(), "go"); err != nil {
		t.Fatal(err)
	}
	if failed := next[client.SendFailed](t, s); failed.Room != "go" {
		t.Errorf("failed: %+v", failed)
	}
	next[client.Left](t, s)
}
