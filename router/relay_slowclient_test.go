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

// TestSlowReaderGetsBackpressure lists all rooms 100 times before it reads. The router buffers only a few responses, and the
// client eventually receives all of them.
func TestSlowReaderGetsBackpressure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ours, leave := dialLargeRouter()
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
			t.Errorf("the router read %d commands whose responses are unread", n)
		}
		c := &rawConn{t, ours, bufio.NewReader(ours)}
		for range asked {
			c.expect(`"room_list"`)
		}
	})
}

func TestClientThatNeverReadsIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ours, leave := dialLargeRouter()
		defer leave()
		begun := time.Now()
		var err error
		for err == nil {
			_, err = io.WriteString(ours, `{"_ct":"list_rooms"}`+"\n")
		}
		if took := time.Since(begun); took > comms.WriteTimeout {
			t.Errorf("disconnected after %s", took)
		}
	})
}

// TestLegacyClientReceivesWholeBurst sends far more events at once than a connection's queue holds.
func TestLegacyClientReceivesWholeBurst(t *testing.T) {
	const users, messages = 800, 1000
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{onJoin: func(room string) []comms.Event { return burst(room, users, messages) }}.dial(r)
		c := dialPipe(t, r)
		defer c.nc.Close()
		c.expect(`"login_successful"`)
		c.send(`{"_ct":"join_room","r":"go"}`)
		synctest.Wait() // the client has not read anything yet
		for i := range users {
			c.expect(fmt.Sprintf(`"u":"user-%d"`, i))
		}
		for i := range messages {
			c.expect(fmt.Sprintf(`"message %d"`, i+1))
		}
	})
}

// burst returns a shard's response to the relay's join, followed by many users and messages.
func burst(room string, users, messages int) []comms.Event {
	joined := comms.Presence{Room: room, Count: users}
	for i := range users {
		joined.Joined = append(joined.Joined, fmt.Sprint("user-", i))
	}
	events := []comms.Event{comms.UserJoinedRoom{Room: room, Users: []string{"bob"}, Count: 1, Epoch: 1}, joined}
	for i := range messages {
		events = append(events, comms.UserMessage{Room: room, User: "bob", Content: fmt.Sprint("message ", i+1), ID: fmt.Sprint("b", i), Seq: uint64(i + 1), Epoch: 1, Time: 1})
	}
	return events
}

// dialLargeRouter connects a client, without logging in, to a router with many rooms. leave stops both.
func dialLargeRouter() (r *Router, ours net.Conn, leave func()) {
	var rooms []comms.Room
	for i := range 600 {
		rooms = append(rooms, comms.Room{Name: fmt.Sprintf("room-%03d", i), Description: strings.Repeat("x", comms.MaxDescription)})
	}
	r, stop := newPipeRouter(rooms...)
	ours, theirs := net.Pipe()
	r.wg.Go(func() { r.serve(theirs, false) })
	return r, ours, func() {
		ours.Close()
		stop()
	}
}
