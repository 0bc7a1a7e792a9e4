package router

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/limits"
)

// TestRelayedClientRejoinsBeforeResending checks that the router tells the client to rejoin when the connection to the
// shard is lost, and forwards none of its messages until it has.
func TestRelayedClientRejoinsBeforeResending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		var stored []string
		r.opts.Dial = fakeShard{onMessage: func(o *fakeShardConn, m comms.SendMessage, user string) {
			if m.Content == "breaks the connection" {
				o.nc.Close()
				return
			}
			stored = append(stored, user+": "+m.Content)
			o.send(comms.UserMessage{Room: m.Room, User: user, Content: m.Content, ID: m.ID, Seq: uint64(len(stored)), Epoch: 1, Time: 1})
		}}.dial(r)
		c := dialRelayed(t, r, "ada")
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go","tag":"j"}`)
		if line := c.expect(`"user_joined_room"`, `"tag":"j"`); !strings.Contains(line, `"us":["ada","bob"]`) || strings.Contains(line, "seat") {
			t.Errorf("got %s", line)
		}
		c.send(`{"_ct":"send_message","r":"go","c":"breaks the connection","id":"1"}`)
		c.expect(`"room_moved"`, `"rs":["go"]`, `"addr":"`+publicAddr+`"`, `"ticket"`)
		c.send(`{"_ct":"send_message","r":"go","c":"too early","id":"2"}`)
		c.expect(`"error"`, `"id":"2"`)
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		c.send(`{"_ct":"send_message","r":"go","c":"hello","id":"3"}`)
		c.expect(`"user_message"`, `"id":"3"`, `"seq":1`)
		c.send(`{"_ct":"leave_room","r":"go","tag":"l"}`)
		c.expect(`"room_left"`, `"tag":"l"`)
		if len(stored) != 1 || stored[0] != "ada: hello" {
			t.Errorf("stored %q", stored)
		}
	})
}

// TestRelayedClientGetsPresenceOfLargeRoom checks that the relay passes on the shard's partial user list and total count.
func TestRelayedClientGetsPresenceOfLargeRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{onJoin: func(room string) []comms.Event {
			return []comms.Event{
				comms.UserJoinedRoom{Room: room, Users: []string{"bob", "eve"}, Count: 4000, Epoch: 1},
				comms.Presence{Room: room, Count: 4001},
				comms.PresenceList{Room: room, Users: []string{"bob"}, Count: 1},
			}
		}}.dial(r)
		ada := dialRelayed(t, r, "ada")
		defer ada.nc.Close()
		ada.send(`{"_ct":"join_room","r":"go"}`)
		ada.expect(`"user_joined_room"`, `"us":["ada","bob","eve"]`, `"count":4000`)
		ada.expect(`"presence"`, `"count":4001`)
		ada.expect(`"presence_list"`, `"us":["bob"],"count":1`)
		zoe := dialRelayed(t, r, "zoe")
		defer zoe.nc.Close()
		zoe.send(`{"_ct":"join_room","r":"go"}`)
		if line := zoe.expect(`"user_joined_room"`); strings.Contains(line, "eve") {
			t.Errorf("got %s", line)
		}
	})
}

// TestRelayedClientDoesNotListAbsentAuthor covers a sender such as px send, which leaves before the shard has announced
// its join. The shard then announces neither.
func TestRelayedClientDoesNotListAbsentAuthor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{onJoin: func(room string) []comms.Event {
			return []comms.Event{
				comms.UserJoinedRoom{Room: room, Users: []string{"eve"}, Count: 1, Epoch: 1},
				comms.Presence{Room: room, Joined: []string{"ada", "mia"}, Left: []string{"eve"}, Count: 2},
				comms.UserMessage{Room: room, User: "bob", Content: "the build is green", ID: "b.1", Seq: 1, Epoch: 1},
			}
		}}.dial(r)
		ada := dialRelayed(t, r, "ada")
		defer ada.nc.Close()
		ada.send(`{"_ct":"join_room","r":"go"}`)
		ada.expect(`"user_joined_room"`)
		ada.expect(`"presence"`)
		ada.expect("the build is green")
		zoe := dialRelayed(t, r, "zoe")
		defer zoe.nc.Close()
		zoe.send(`{"_ct":"join_room","r":"go"}`)
		zoe.expect(`"user_joined_room"`, `"us":["ada","mia","zoe"]`)
	})
}

// TestReplacedSeatDoesNotRejectPendingMessages covers an abandoned join that arrives late and replaces the seat. The
// client must be told that the seat was replaced, not that its messages were rejected, because it does not resend
// rejected messages.
func TestReplacedSeatDoesNotRejectPendingMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{onMessage: func(o *fakeShardConn, m comms.SendMessage, _ string) {
			o.send(comms.Error{Code: comms.CodeReplaced, Message: "m", Room: m.Room, Seat: 1})
		}}.dial(r)
		c := dialRelayed(t, r, "ada")
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"user_joined_room"`)
		c.send(`{"_ct":"send_message","r":"go","c":"hello","id":"1"}`)
		if line := c.expect(`"error"`); !strings.Contains(line, comms.CodeReplaced) || strings.Contains(line, `"id"`) {
			t.Errorf("got %s", line)
		}
	})
}

// TestRelayedMessageIsForwardedOnce covers the router retrying another user's temporarily rejected message. A relayed
// client resends its own messages in order, so a copy from the router could reorder them.
func TestRelayedMessageIsForwardedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		var received []string
		r.opts.Dial = fakeShard{onMessage: func(o *fakeShardConn, m comms.SendMessage, _ string) {
			if received = append(received, m.Content); m.Content == "refused" && !m.Again {
				o.send(comms.Error{Code: comms.CodeStorage, Message: "m", Room: m.Room, ID: m.ID, Seat: 2, Retry: 100})
			}
		}}.dial(r)
		relayed := dialRelayed(t, r, "ada")
		defer relayed.nc.Close()
		relayed.send(`{"_ct":"join_room","r":"go"}`)
		relayed.expect(`"user_joined_room"`)
		legacy := dialPipe(t, r)
		defer legacy.nc.Close()
		legacy.send(`{"_ct":"join_room","r":"go"}`)
		legacy.expect(`"user_joined_room"`)
		relayed.send(`{"_ct":"send_message","r":"go","c":"hello","id":"1"}`)
		synctest.Wait() // otherwise the legacy client's message may overtake it
		legacy.send(`{"_ct":"send_message","r":"go","c":"refused"}`)
		time.Sleep(time.Second)
		synctest.Wait()
		if want := []string{"hello", "refused", "refused"}; !slices.Equal(received, want) {
			t.Errorf("the shard received %q, want %q", received, want)
		}
	})
}

// TestLateHistoryPageOmitsDeletedText covers a shard that reads a history page before a deletion and responds
// after it.
func TestLateHistoryPageOmitsDeletedText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		said := comms.Record{Kind: comms.KindMessage, Seq: 1, Epoch: 1, User: "bob", ID: "b1", Time: 1, Content: "a password"}
		asked := 0
		r.opts.Dial = fakeShard{
			onJoin: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Epoch: 1}, said.Event(room)}
			},
			history: func(o *fakeShardConn, q comms.History) []comms.Record {
				if asked++; asked > 1 {
					return []comms.Record{said.WithText("")}
				}
				o.send(comms.UserMessage{Room: q.Room, User: "bob", Content: "deleted #1", ID: "b2", Seq: 2, Epoch: 1, Time: 1, Fields: comms.DeletionOf(1).Fields()})
				time.Sleep(time.Second)
				return []comms.Record{said}
			},
		}.dial(r)
		c := dialRelayed(t, r, "ada")
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect("a password")
		c.send(`{"_ct":"history","r":"go","n":1,"tag":"h"}`)
		c.expect("deleted #1")
		if page := c.expect(`"history_page"`, `"tag":"h"`); !strings.Contains(page, comms.DeletedWords) {
			t.Errorf("got %s", page)
		}
	})
}

// TestLateSearchResultOmitsDeletedMessages also checks that the search is not repeated, because it may be slow.
func TestLateSearchResultOmitsDeletedMessages(t *testing.T) {
	for _, rooms := range []string{`"r":"go"`, `"r":"tea","also":"go:0"`} {
		testLateSearchResult(t, rooms)
	}
}

func testLateSearchResult(t *testing.T, rooms string) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		said := func(seq uint64, text string) comms.Record {
			return comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint("b", seq), Time: 1, Content: text}
		}
		deletion := said(3, "deleted #1")
		deletion.Fields = comms.DeletionOf(1).Fields()
		asked := 0
		r.opts.Dial = fakeShard{
			onJoin: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Epoch: 1}, said(1, "a password").Event(room), said(2, "a word").Event(room)}
			},
			history: func(*fakeShardConn, comms.History) []comms.Record { return []comms.Record{deletion} },
			search: func(o *fakeShardConn, c comms.SearchRoom) []comms.Record {
				asked++
				o.send(deletion.Event("go"))
				time.Sleep(time.Second)
				return []comms.Record{said(2, "a word"), said(1, "a password")}
			},
		}.dial(r)
		c := dialRelayed(t, r, "ada")
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect("a word")
		c.send(`{"_ct":"search_room",` + rooms + `,"c":"word","n":50,"tag":"s"}`)
		c.expect("deleted #1")
		if page := c.expect(`"search_page"`, `"tag":"s"`); strings.Contains(page, "a password") || !strings.Contains(page, "a word") || asked != 1 {
			t.Errorf("asked %d times, got %s", asked, page)
		}
	})
}

// TestRelayRespondsInTimeWhenShardHangs matters because after 3 s the client would abandon the connection, and with it all its
// rooms.
func TestRelayRespondsInTimeWhenShardHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{ignoreHello: true}.dial(r)
		c := dialRelayed(t, r, "ada")
		defer c.nc.Close()
		for command, want := range map[string]string{
			`"_ct":"join_room","r":"go"`:                     comms.CodeNotReady,
			`"_ct":"history","r":"go","n":1`:                 comms.CodeNotReady,
			`"_ct":"create_room","r":"new"`:                  comms.CodeUnknownFate,
			`"_ct":"locate","r":"go"`:                        comms.CodeNotReady,
			`"_ct":"send_message","r":"go","c":"a","id":"1"`: comms.CodeNotJoined,
			`"_ct":"leave_room","r":"go"`:                    comms.CodeNotJoined,
		} {
			asked := time.Now()
			c.send("{" + command + "}")
			if line, took := c.expect(`"error"`, want), time.Since(asked); took > 2*time.Second {
				t.Errorf("%s is answered after %s: %s", command, took, line)
			}
		}
	})
}

// TestRelayedClientJoinsOnSlowShard checks that a slow join continues in the background while the client is told to retry.
func TestRelayedClientJoinsOnSlowShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{joinDelay: 5 * time.Second}.dial(r)
		c := dialRelayed(t, r, "ada")
		defer c.nc.Close()
		begun := time.Now()
		for line := ""; !strings.Contains(line, `"user_joined_room"`); {
			c.send(`{"_ct":"join_room","r":"go"}`)
			line = c.expect(`"r":"go"`)
			time.Sleep(200 * time.Millisecond)
		}
		if took := time.Since(begun); took > 7*time.Second {
			t.Errorf("the client is in after %s", took)
		}
	})
}

// TestRelayedClientsAreSpreadAcrossRouters checks that a hash of the user name selects the same router for every room, and that
// shard addresses are never returned.
func TestRelayedClientsAreSpreadAcrossRouters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Public = publicAddr
		other := shardAt("r2", "other.example.org:8080")
		other.Role, other.Public = "router", true
		gossip := r.opts.Gossip.(*fakeGossip)
		gossip.set(shardAt("s1", "s1"))
		gossip.members = append(gossip.members, other)
		at := map[string]int{}
		for i := range 100 {
			c := dialPipe(t, r)
			c.send(fmt.Sprintf(`{"_ct":"hello","v":1,"u":"user-%d"}`, i), `{"_ct":"locate","r":"go"}`, `{"_ct":"locate","r":"tea"}`)
			first, _, _ := strings.Cut(strings.SplitAfter(c.expect(`"located"`), `"addr":"`)[1], `"`)
			if second := c.expect(`"located"`); !strings.Contains(second, first) {
				t.Errorf("user-%d is sent to %s, then to %s", i, first, second)
			}
			at[first]++
			c.nc.Close()
		}
		if at[publicAddr] < 25 || at[other.Client] < 25 || len(at) != 2 {
			t.Errorf("users by router: %v", at)
		}
	})
}

// drainRoomQuota uses up the room quota of remoteConn's address and returns how much was left.
func drainRoomQuota(r *Router) (n int) {
	for r.limiter.TakeQuota(limits.RoomQuota, limits.Payer{From: remoteConn{}.RemoteAddr()}) == nil {
		n++
	}
	return n
}

// TestExistingConversationsDoNotUseRoomQuota rejoins more conversations than one address may start in an hour. Nothing is
// rejected and no fault is reported.
func TestExistingConversationsDoNotUseRoomQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{history: func(*fakeShardConn, comms.History) []comms.Record { return nil }}.dial(r)
		var board health.Registry
		r.limiter.ReportTo(&board, r.logger)
		ada := dialRemote(t, r)
		defer ada.nc.Close()
		for i := range 150 {
			room := comms.Conversation("ada", fmt.Sprint("user", i))
			ada.send(fmt.Sprintf(`{"_ct":"join_room","r":%q}`, room))
			ada.expect(`"user_joined_room"`, room)
		}
		if faults := board.Faults(); len(faults) > 0 {
			t.Errorf("operators see %+v", faults)
		}
		if n := drainRoomQuota(r); n != 100 {
			t.Errorf("%d new rooms may be made", n)
		}
	})
}

// TestOnlyCreatedConversationsUseRoomQuota checks that a conversation that is left immediately counts, because the
// shard still creates it. One that the shard rejects does not.
func TestOnlyCreatedConversationsUseRoomQuota(t *testing.T) {
	for name, c := range map[string]struct {
		owner fakeShard
		want  int
	}{
		"left":    {fakeShard{joinDelay: time.Second}, 99},
		"refused": {fakeShard{rejectJoins: true}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, stop := newPipeRouter()
				defer stop()
				r.opts.Dial = c.owner.dial(r)
				ada := dialRemote(t, r)
				defer ada.nc.Close()
				ada.send(`{"_ct":"join_room","r":"ada+bob"}`)
				time.Sleep(time.Second / 2) // meanwhile the relay asks the shard for a seat
				ada.send(`{"_ct":"leave_room","r":"ada+bob"}`)
				ada.expect(comms.CodeNotJoined)
				time.Sleep(5 * time.Second)
				if n := drainRoomQuota(r); n != c.want {
					t.Errorf("%d new rooms may be made, want %d", n, c.want)
				}
			})
		})
	}
}

// TestRoomQuotaErrorIncludesRetryDelay matters because a bot would otherwise give up.
func TestRoomQuotaErrorIncludesRetryDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{}.dial(r)
		ada := dialRemote(t, r)
		defer ada.nc.Close()
		drainRoomQuota(r)
		for _, command := range []string{`{"_ct":"create_room","r":"new"}`, `{"_ct":"join_room","r":"ada+bob"}`} {
			ada.send(command)
			ada.expect(comms.CodeTooMany, `"retry":`)
		}
	})
}

// TestHelloAfterLegacyJoinIsRejected checks that a connection cannot be both a legacy and a relayed client.
// The router would clean up only one of the two on disconnect, and the user would stay in the other's rooms.
func TestHelloAfterLegacyJoinIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Public = publicAddr
		c := dialPipe(t, r)
		defer c.nc.Close()
		c.send(`{"_ct":"join_room","r":"go"}`)
		c.expect(`"room_participation"`)
		c.send(fmt.Sprintf(`{"_ct":"hello","v":1,"u":"ada","ticket":%q}`, r.opts.Keys.IssueClient("ada", time.Now()).Ticket))
		if line := c.expect(`"_et"`); !strings.Contains(line, comms.CodeHelloTwice) {
			t.Errorf("got %s", line)
		}
	})
}
