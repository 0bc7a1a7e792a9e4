package router

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestLegacyClientMayStayIdleInRoom checks that a legacy client need not send anything once it has joined a room.
// One that never joins is disconnected.
func TestLegacyClientMayStayIdleInRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		ours, theirs := net.Pipe()
		defer ours.Close()
		r.wg.Go(func() { r.serve(theirs, false) })
		idle, other := net.Pipe()
		r.wg.Go(func() { r.serve(other, false) })
		begun := time.Now()
		r.wg.Go(func() {
			io.Copy(io.Discard, idle)
			if took := time.Since(begun); took < comms.LobbyTimeout || took > comms.LobbyTimeout+time.Second {
				t.Errorf("a client that never joins was disconnected after %s", took)
			}
		})
		c := &rawConn{t, ours, bufio.NewReader(ours)}
		c.expect(`"login_successful"`)
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		minutes := int(3 * comms.LobbyTimeout / time.Minute)
		for i := range minutes {
			c.expect(fmt.Sprintf(`"minute %d"`, i+1))
		}
		if took := time.Since(begun); took < 2*comms.LobbyTimeout {
			t.Errorf("all messages arrived within %s, too soon to test the timeout", took)
		}
	})
}

// TestLegacyClientRejoinsImmediately covers a client that does not wait for a response to leave_room, because
// the original server sent none.
func TestLegacyClientRejoinsImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		c := dialPipe(t, r)
		defer c.nc.Close()
		c.expect(`"login_successful"`)
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		c.send(`{"_ct":"leave_room","r":"go"}`, `{"_ct":"join_room","r":"go"}`)
		for line := ""; !strings.Contains(line, `"user_joined_room"`); {
			if line = c.expect(`"r":"go"`); strings.Contains(line, `"error"`) {
				t.Fatalf("unexpected error: %s", line)
			}
		}
	})
}

// TestLegacyClientCountsAsOneSession checks that the status excludes the connection from the relay's session to its own
// router.
func TestLegacyClientCountsAsOneSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		c := dialPipe(t, r)
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		r.opts.Gossip.(*fakeGossip).set(membership.Member{Name: "r1", Boot: r.opts.Boot, Role: membership.RoleRouter})
		if m := r.Status(t.Context()).Members[0]; m.Sessions != 1 {
			t.Errorf("status %+v", m)
		}
	})
}

// TestLegacyClientUserListStaysCurrent matters because a legacy client receives a room's user list only once. The relay
// must report later differences as joins and leaves, and announce a message's author as joined.
func TestLegacyClientUserListStaysCurrent(t *testing.T) {
	var crowd []string
	for i := range comms.MaxUsersListed {
		crowd = append(crowd, fmt.Sprintf("a%05d", i))
	}
	said := func(user, text string, seq uint64) comms.Event {
		return comms.UserMessage{Room: "go", User: user, Content: text, ID: text, Seq: seq, Epoch: 1, Time: 1}
	}
	set := comms.UserMessage{
		Room: "go", User: "bob", Content: "made ada an owner", ID: "s", Seq: 1, Epoch: 1, Time: 1,
		Fields: comms.Fact{Key: comms.FactRole + "ada", Value: comms.RoleOwner}.Fields(),
	}
	for name, c := range map[string]struct {
		answers [][]comms.Event // one per join of the relay; the connection drops between joins
		want    []string
	}{
		"who came, spoke and left meanwhile": {[][]comms.Event{
			{comms.UserJoinedRoom{Room: "go", Users: []string{"eve"}, Count: 1, Epoch: 1}},
			{comms.UserJoinedRoom{Room: "go", Users: []string{"eve"}, Count: 1, Head: 1, HeadEpoch: 1, Epoch: 1}, said("bob", "hello", 1), said("eve", "end", 2)},
		}, []string{`"bob","s":"joined"`, `"hello"`, `"bob","s":"left"`, `"end"`}},
		"who changes the room from outside": {[][]comms.Event{{
			comms.UserJoinedRoom{Room: "go", Users: []string{"eve"}, Count: 1, Epoch: 1},
			set, said("eve", "end", 2),
		}}, []string{`"made ada an owner"`, `"end"`}},
		"several lines": {[][]comms.Event{{
			comms.UserJoinedRoom{Room: "go", Users: []string{"eve"}, Count: 1, Epoch: 1}, said("eve", "one\ntwo", 1),
		}}, []string{`"one / two"`}},
		"more than a list has": {[][]comms.Event{{
			comms.UserJoinedRoom{Room: "go", Users: crowd, Count: len(crowd) + 1, Epoch: 1},
			comms.Presence{Room: "go", Joined: []string{"zoe"}, Count: len(crowd) + 2},
			comms.PresenceList{Room: "go", Users: crowd, Count: len(crowd) + 2},
			said(crowd[0], "end", 1),
		}}, []string{`"zoe","s":"joined"`, `"end"`}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, stop := newPipeRouter()
				defer stop()
				joins := 0
				shard := fakeShard{onJoin: func(string) []comms.Event {
					joins++
					return c.answers[min(joins, len(c.answers))-1]
				}}
				r.opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
					shard.closeAfterJoin = joins < len(c.answers)-1
					return shard.dial(r)(ctx, addr)
				}
				old := dialPipe(t, r)
				defer old.nc.Close()
				old.send(`{"_ct":"join_room","r":"go"}`)
				old.expect(`"user_joined_room"`)
				old.expect(`"room_participation"`) // the client's own join
				for _, want := range c.want {
					if line := old.expect(`"r":"go"`); !strings.Contains(line, want) {
						t.Errorf("got %s, want %s", line, want)
					}
				}
			})
		})
	}
}

// TestLegacyClientReceivesErrorsAsMessages matters because legacy clients ignore error events. They get at most one such message
// per second. A client that is removed from a room is told that it has left, and can rejoin.
func TestLegacyClientReceivesErrorsAsMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{onMessage: func(o *fakeShardConn, m comms.SendMessage, _ string) {
			refusal := comms.Error{Code: comms.CodeNotAllowed, Message: "guests only read", Room: m.Room, ID: m.ID, Seat: uint64(len(o.seats))}
			if m.Content == "ban me" {
				refusal.Code, refusal.Message, refusal.ID = comms.CodeReplaced, "you may not be in this room", ""
			}
			o.send(refusal)
		}}.dial(r)
		c := dialPipe(t, r)
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		c.expect(`"joined"`)
		sendAndExpect := func(text string, want ...string) {
			t.Helper()
			c.send(`{"_ct":"send_message","r":"go","c":"` + text + `"}`)
			for _, want := range want {
				if line := c.expect(`"r":"go"`); !strings.Contains(line, want) {
					t.Errorf("after %q: got %s, want %s", text, line, want)
				}
			}
		}
		sendAndExpect("hello", `"error"`, `"u":"px","c":"guests only read"`)
		sendAndExpect("hello?", `"error"`)
		time.Sleep(time.Second) // the minimum time between error notices
		sendAndExpect("ban me", `"error"`, `"u":"px","c":"you may not be in this room"`, `"s":"left"`)
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
	})
}
