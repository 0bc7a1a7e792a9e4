package router

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// TestClientReadsLate lists all rooms 100 times before it reads. The router buffers only a few responses, and the
// client eventually receives all of them.
func TestClientReadsLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ours, leave := stranger()
		defer leave()
		const asked = 100
		var taken atomic.Int32
		go func() {
			for range asked {
				io.WriteString(ours, `{"_ct":"list_rooms"}`+"\n")
				taken.Add(1)
			}
		}()
		synctest.Wait()
		if n := taken.Load(); n > 10 {
			t.Errorf("%d commands are taken, whose answers are not read", n)
		}
		c := &rawConn{t, ours, bufio.NewReader(ours)}
		for range asked {
			c.hear(`"room_list"`)
		}
	})
}

func TestClientNeverReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ours, leave := stranger()
		defer leave()
		begun := time.Now()
		var err error
		for err == nil {
			_, err = io.WriteString(ours, `{"_ct":"list_rooms"}`+"\n")
		}
		if took := time.Since(begun); took > comms.WriteTimeout {
			t.Errorf("let go of after %s", took)
		}
	})
}

// TestOriginalClientGetsAllOfABurst sends far more events at once than a connection's queue holds.
func TestOriginalClientGetsAllOfABurst(t *testing.T) {
	const people, messages = 800, 1000
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{joined: func(room string) []comms.Event { return burst(room, people, messages) }}.dial(r)
		c := meet(t, r)
		defer c.nc.Close()
		c.hear(`"login_successful"`)
		c.say(`{"_ct":"join_room","r":"go"}`)
		synctest.Wait() // the client has not read anything yet
		for i := range people {
			c.hear(fmt.Sprintf(`"u":"user-%d"`, i))
		}
		for i := range messages {
			c.hear(fmt.Sprintf(`"message %d"`, i+1))
		}
	})
}

// burst returns a shard's response to the relay's join, followed by many users and messages.
func burst(room string, people, messages int) []comms.Event {
	joined := comms.Presence{Room: room, Count: people}
	for i := range people {
		joined.Joined = append(joined.Joined, fmt.Sprint("user-", i))
	}
	events := []comms.Event{comms.UserJoinedRoom{Room: room, Users: []string{"bob"}, Count: 1, Epoch: 1}, joined}
	for i := range messages {
		events = append(events, comms.UserMessage{Room: room, User: "bob", Content: fmt.Sprint("message ", i+1), ID: fmt.Sprint("b", i), Seq: uint64(i + 1), Epoch: 1, Time: 1})
	}
	return events
}

// stranger connects a client, without logging in, to a router with many rooms. leave stops both.
func stranger() (r *Router, ours net.Conn, leave func()) {
	var rooms []comms.Room
	for i := range 600 {
		rooms = append(rooms, comms.Room{Name: fmt.Sprintf("room-%03d", i), Description: strings.Repeat("x", comms.MaxDescription)})
	}
	r, stop := inBubble(rooms...)
	ours, theirs := net.Pipe()
	r.wg.Go(func() { r.serve(theirs, false) })
	return r, ours, func() {
		ours.Close()
		stop()
	}
}
