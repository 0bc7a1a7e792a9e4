package router

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// storing is a shard that stores one message at a time.
type storing struct {
	takes  time.Duration // per message; negative: never store
	deaf   bool          // do not respond to hello either
	stored atomic.Int32
}

func (s *storing) owner() owner {
	return owner{deaf: s.deaf, says: func(o *ownerConn, m comms.SendMessage, user string) {
		if s.takes < 0 {
			return
		}
		<-time.After(s.takes)
		s.stored.Add(1)
		o.seq++
		o.send(comms.UserMessage{Room: m.Room, User: user, Content: m.Content, ID: m.ID, Seq: o.seq, Epoch: 1, Time: 1})
	}}
}

// connect connects a legacy client to a router that uses this shard. ended is closed once the router has closed the
// connection.
func (s *storing) connect(t *testing.T) (c *rawConn, ended <-chan struct{}, stop func()) {
	r, stopRouter := inBubble()
	r.opts.Dial = s.owner().dial(r)
	ours, theirs := net.Pipe()
	done := make(chan struct{})
	r.wg.Go(func() {
		defer close(done)
		r.serve(theirs, false)
	})
	c = &rawConn{t, ours, bufio.NewReader(ours)}
	c.hear(`"login_successful"`)
	return c, done, func() {
		ours.Close()
		stopRouter()
	}
}

// TestBacklogIsLimited checks that the router stops reading commands while the shard has not stored earlier messages.
func TestBacklogIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, stop := (&storing{takes: -1}).connect(t)
		defer stop()
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear(`"user_joined_room"`)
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

// TestMessagesBeforeTheEndAreStored sends messages and then quits, disconnects or leaves the room. All are stored,
// because the shard keeps making progress.
func TestMessagesBeforeTheEndAreStored(t *testing.T) {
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
				shard := &storing{takes: 100 * time.Millisecond}
				c, ended, stop := shard.connect(t)
				defer stop()
				go io.Copy(io.Discard, c.nc)
				c.say(`{"_ct":"join_room","r":"go"}`)
				for i := range said {
					c.say(fmt.Sprintf(`{"_ct":"send_message","r":"go","c":"message %d"}`, i))
				}
				if how.last != "" {
					c.say(how.last)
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

// TestClientHangsUpBeforeAShardAnswers checks that the router soon stops waiting for the shard, so that the user does
// not join the room long after disconnecting.
func TestClientHangsUpBeforeAShardAnswers(t *testing.T) {
	for name, shard := range map[string]*storing{
		"to its join":     {deaf: true},
		"to its messages": {takes: -1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, ended, stop := shard.connect(t)
				defer stop()
				c.say(`{"_ct":"join_room","r":"go"}`, `{"_ct":"send_message","r":"go","c":"hello"}`)
				synctest.Wait()
				gone := time.Now()
				c.nc.Close()
				select {
				case <-ended:
				case <-time.After(time.Minute):
				}
				if took := time.Since(gone); took > 3*time.Second {
					t.Errorf("let go of after %s", took)
				}
			})
		})
	}
}

// TestOlderShardIsNamed covers an older shard that rejects relayed clients. The client gets the reason immediately,
// and the router logs it.
func TestOlderShardIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		var log strings.Builder
		r.logger = slog.New(slog.NewTextHandler(&log, nil))
		r.opts.Dial = owner{older: true}.dial(r)
		c := meet(t, r)
		defer c.nc.Close()
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear(`"error"`, `"r":"go"`, "upgrade the shards first")
		if said := log.String(); !strings.Contains(said, "upgrade the shards first") || !strings.Contains(said, "addr=s1") {
			t.Errorf("the log says %q", said)
		}
	})
}
