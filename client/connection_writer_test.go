package client_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// stalledShard stops reading once the client has joined the given number of rooms, until resume is closed. Messages
// read after that are sent to received.
type stalledShard struct {
	rooms    int
	resume   chan struct{}
	received chan comms.SendMessage
}

// serve accepts the login and joins, but acknowledges no messages.
func (r *stalledShard) serve(conn *comms.Conn) {
	defer conn.Close()
	joined := 0
	for {
		command, err := conn.ReadCommand()
		if err != nil {
			return
		}
		switch command := command.(type) {
		case comms.Hello:
			conn.WriteEvent(comms.Welcome{Version: 1, Session: "s", User: command.User, Role: "shard", Name: "s9", Boot: "b", Ticket: "t"})
		case comms.JoinRoom:
			conn.WriteEvent(comms.UserJoinedRoom{Room: command.Room, Users: []string{"ada"}, Count: 1, Epoch: 1})
			if joined++; joined == r.rooms {
				<-r.resume
			}
		case comms.SendMessage:
			r.received <- command
		}
	}
}

// When the shard resumes reading, the messages arrive in order.
func TestStalledShardBlocksOnlyItsOwnRooms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rooms, each = 10, 32
		c, dial := newPipeCluster("s1")
		defer c.wg.Wait()
		shard := &stalledShard{rooms: rooms, resume: make(chan struct{}), received: make(chan comms.SendMessage, rooms*each)}
		goOn := sync.OnceFunc(func() { close(shard.resume) })
		defer goOn()
		c.set(func() {
			c.intercept = func(server string, command comms.Command) comms.Event {
				if l, ok := command.(comms.Locate); ok && server == "router" && strings.HasPrefix(l.Room, "far-") {
					return comms.Located{Room: l.Room, Shard: "s9", Addr: "s9"}
				}
				return nil
			}
		})
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", EventBuffer: 10_000, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			if addr == "s9" {
				return c.pipe(shard.serve), nil
			}
			return dial(ctx, addr)
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		for i := range rooms {
			if err := s.Join(t.Context(), fmt.Sprint("far-", i), nil); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Join(t.Context(), "near", nil); err != nil {
			t.Fatal(err)
		}
		posted := make(chan struct{})
		c.wg.Go(func() {
			defer close(posted)
			for n := range each {
				for i := range rooms {
					text := fmt.Sprintf("%03d%s", n, strings.Repeat("x", comms.MaxContent-3))
					if _, err := s.Post(fmt.Sprint("far-", i), text); err != nil {
						return // the session is closed
					}
				}
			}
		})
		synctest.Wait()
		select {
		case <-posted:
		default:
			t.Error("posting to the stalled shard blocks")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.Send(ctx, "near", "hello"); err != nil {
			t.Errorf("a message to another shard: %v", err)
		}
		goOn()
		said := map[string]int{}
		for range rooms * each {
			select {
			case m := <-shard.received:
				if want := fmt.Sprintf("%03d", said[m.Room]); m.Content[:3] != want {
					t.Fatalf("#%s: got %s, want %s", m.Room, m.Content[:3], want)
				}
				said[m.Room]++
			case <-ctx.Done():
				t.Fatalf("timed out; received per room: %v", said)
			}
		}
	})
}

// Otherwise the queued commands would exhaust memory.
func TestStalledConnectionIsClosedWhenQueueFills(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		next[client.RoomLink](t, s)
		c.set(func() { c.lag = time.Hour }) // the shard stops reading while it delays its next response
		post(t, s, 1)
		synctest.Wait()
		start := time.Now()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		for i := range 4000 {
			c.wg.Go(func() { s.Create(ctx, fmt.Sprint("room-", i), strings.Repeat("x", comms.MaxDescription)) }) //nolint:errcheck // cancelled when the test ends
		}
		if at := next[client.RoomLink](t, s); at.State != client.LinkReconnecting || time.Since(start) > time.Second {
			t.Errorf("after %s: %+v", time.Since(start), at)
		}
	}, "s1")
}
