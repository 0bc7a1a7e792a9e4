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

// slowShard is a shard that stores one message at a time.
type slowShard struct {
	delay       time.Duration // per message; negative: never store
	ignoreHello bool          // do not respond to hello either
	stored      atomic.Int32
}

func (s *slowShard) shard() fakeShard {
	return fakeShard{ignoreHello: s.ignoreHello, onMessage: func(o *fakeShardConn, m comms.SendMessage, user string) {
		if s.delay < 0 {
			return
		}
		<-time.After(s.delay)
		s.stored.Add(1)
		o.seq++
		o.send(comms.UserMessage{Room: m.Room, User: user, Content: m.Content, ID: m.ID, Seq: o.seq, Epoch: 1, Time: 1})
	}}
}

// connect connects a legacy client to a router that uses this shard. ended is closed once the router has closed the
// connection.
func (s *slowShard) connect(t *testing.T) (c *rawConn, ended <-chan struct{}, stop func()) {
	r, stopRouter := newPipeRouter()
	r.opts.Dial = s.shard().dial(r)
	ours, theirs := net.Pipe()
	done := make(chan struct{})
	r.wg.Go(func() {
		defer close(done)
		r.serve(theirs, false)
	})
	c = &rawConn{t, ours, bufio.NewReader(ours)}
	c.expect(`"login_successful"`)
	return c, done, func() {
		ours.Close()
		stopRouter()
	}
}

// TestBacklogIsLimited checks that the router stops reading commands while the shard has not stored earlier messages.
func TestBacklogIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, stop := (&slowShard{delay: -1}).connect(t)
		defer stop()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		var taken atomic.Int32
		go func() {
			line := `{"_ct":"send_message","r":"go","c":"` + strings.Repeat("x", comms.MaxContent) + `"}` + "\n"
			for range 200 {
				if _, err := io.WriteString(c.nc, line); err != nil {
					return
				}
				taken.Add(1)
			}
		}()
		synctest.Wait()
		if n := int(taken.Load()) * comms.MaxContent; n < comms.MaxUnstored/2 || n > 2*comms.MaxUnstored {
			t.Errorf("the router took %d bytes", n)
		}
	})
}

// TestMessagesSentBeforeDisconnectAreStored sends messages and then quits, disconnects or leaves the room. All are stored,
// because the shard keeps making progress.
func TestMessagesSentBeforeDisconnectAreStored(t *testing.T) {
	const said = 200
	for name, how := range map[string]struct {
		last  string
		close bool
	}{
		"quit":  {last: `{"_ct":"quit"}`},
		"close": {close: true},
		"leave": {last: `{"_ct":"leave_room","r":"go"}`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				shard := &slowShard{delay: 100 * time.Millisecond}
				c, ended, stop := shard.connect(t)
				defer stop()
				go io.Copy(io.Discard, c.nc)
				c.send(`{"_ct":"join_room","r":"go"}`)
				for i := range said {
					c.send(fmt.Sprintf(`{"_ct":"send_message","r":"go","c":"message %d"}`, i))
				}
				if how.last != "" {
					c.send(how.last)
				}
				if how.close {
					c.nc.Close()
				}
				select {
				case <-ended:
				case <-time.After(time.Minute): // a client that only leaves the room stays connected
				}
				if n := shard.stored.Load(); n != said {
					t.Errorf("%d of %d messages are stored", n, said)
				}
			})
		})
	}
}

// TestClientDisconnectsBeforeShardResponds checks that the router soon stops waiting for the shard, so that the user does
// not join the room long after disconnecting.
func TestClientDisconnectsBeforeShardResponds(t *testing.T) {
	for name, shard := range map[string]*slowShard{
		"to its join":     {ignoreHello: true},
		"to its messages": {delay: -1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, ended, stop := shard.connect(t)
				defer stop()
				c.send(`{"_ct":"join_room","r":"go"}`, `{"_ct":"send_message","r":"go","c":"hello"}`)
				synctest.Wait()
				gone := time.Now()
				c.nc.Close()
				select {
				case <-ended:
				case <-time.After(time.Minute):
				}
				if took := time.Since(gone); took > 3*time.Second {
					t.Errorf("disconnected after %s", took)
				}
			})
		})
	}
}
