package router

import (
	"bufio"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/limits"
)

const publicAddr = "chat.example.org:8080"

// welcomed connects and logs in a relayed client.
func welcomed(t *testing.T, r *Router, user string) *rawConn {
	t.Helper()
	if r.opts.Public == "" { // write only once: earlier connections read the field
		r.opts.Public = publicAddr
	}
	c := meet(t, r)
	c.say(fmt.Sprintf(`{"_ct":"hello","v":1,"u":%q,"ticket":%q,"client":"c"}`, user, r.opts.Keys.IssueClient(user, time.Now()).Ticket))
	c.hear(`"welcome"`)
	return c
}

// TestVisitorJoinsAgainBeforeItRepeats checks that the router tells the client to rejoin when the connection to the
// shard is lost, and forwards none of its messages until it has.
func TestVisitorJoinsAgainBeforeItRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		var stored []string
		r.opts.Dial = owner{says: func(o *ownerConn, m comms.SendMessage, user string) {
			if m.Content == "breaks the connection" {
				o.nc.Close()
				return
			}
			stored = append(stored, user+": "+m.Content)
			o.send(comms.UserMessage{Room: m.Room, User: user, Content: m.Content, ID: m.ID, Seq: uint64(len(stored)), Epoch: 1, Time: 1})
		}}.dial(r)
		c := welcomed(t, r, "ada")
		defer c.nc.Close()
		c.say(`{"_ct":"join_room","r":"go","tag":"j"}`)
		if line := c.hear(`"user_joined_room"`, `"tag":"j"`); !strings.Contains(line, `"us":["ada","bob"]`) || strings.Contains(line, "seat") {
			t.Errorf("got %s", line)
		}
		c.say(`{"_ct":"send_message","r":"go","c":"breaks the connection","id":"1"}`)
		c.hear(`"room_moved"`, `"rs":["go"]`, `"addr":"`+publicAddr+`"`, `"ticket"`)
		c.say(`{"_ct":"send_message","r":"go","c":"too early","id":"2"}`)
		c.hear(`"error"`, `"id":"2"`)
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear(`"user_joined_room"`)
		c.say(`{"_ct":"send_message","r":"go","c":"hello","id":"3"}`)
		c.hear(`"user_message"`, `"id":"3"`, `"seq":1`)
		c.say(`{"_ct":"leave_room","r":"go","tag":"l"}`)
		c.hear(`"room_left"`, `"tag":"l"`)
		if len(stored) != 1 || stored[0] != "ada: hello" {
			t.Errorf("stored %q", stored)
		}
	})
}

// TestVisitorIsToldOfACrowd checks that the relay passes on the shard's partial user list and total count.
func TestVisitorIsToldOfACrowd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{joined: func(room string) []comms.Event {
			return []comms.Event{
				comms.UserJoinedRoom{Room: room, Users: []string{"bob", "eve"}, Count: 4000, Epoch: 1},
				comms.Presence{Room: room, Count: 4001},
				comms.PresenceList{Room: room, Users: []string{"bob"}, Count: 1},
			}
		}}.dial(r)
		ada := welcomed(t, r, "ada")
		defer ada.nc.Close()
		ada.say(`{"_ct":"join_room","r":"go"}`)
		ada.hear(`"user_joined_room"`, `"us":["ada","bob","eve"]`, `"count":4000`)
		ada.hear(`"presence"`, `"count":4001`)
		ada.hear(`"presence_list"`, `"us":["bob"],"count":1`)
		zoe := welcomed(t, r, "zoe")
		defer zoe.nc.Close()
		zoe.say(`{"_ct":"join_room","r":"go"}`)
		if line := zoe.hear(`"user_joined_room"`); strings.Contains(line, "eve") {
			t.Errorf("got %s", line)
		}
	})
}

// TestVisitorRepeatsWhatAReplacedSeatLeft covers an abandoned join that arrives late and replaces the seat. The
// client must be told that the seat was replaced, not that its messages were rejected, because it does not resend
// rejected messages.
func TestVisitorRepeatsWhatAReplacedSeatLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{says: func(o *ownerConn, m comms.SendMessage, _ string) {
			o.send(comms.Error{Code: comms.CodeReplaced, Message: "m", Room: m.Room, Seat: 1})
		}}.dial(r)
		c := welcomed(t, r, "ada")
		defer c.nc.Close()
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear(`"user_joined_room"`)
		c.say(`{"_ct":"send_message","r":"go","c":"hello","id":"1"}`)
		if line := c.hear(`"error"`); !strings.Contains(line, comms.CodeReplaced) || strings.Contains(line, `"id"`) {
			t.Errorf("got %s", line)
		}
	})
}

// TestVisitorsMessageIsPassedOnOnce covers the router retrying another user's temporarily rejected message. A relayed
// client resends its own messages in order, so a copy from the router could reorder them.
func TestVisitorsMessageIsPassedOnOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		var onRecord []string
		r.opts.Dial = owner{says: func(o *ownerConn, m comms.SendMessage, _ string) {
			if onRecord = append(onRecord, m.Content); m.Content == "refused" && !m.Again {
				o.send(comms.Error{Code: comms.CodeStorage, Message: "m", Room: m.Room, ID: m.ID, Seat: 2, Retry: 100})
			}
		}}.dial(r)
		visitor := welcomed(t, r, "ada")
		defer visitor.nc.Close()
		visitor.say(`{"_ct":"join_room","r":"go"}`)
		visitor.hear(`"user_joined_room"`)
		original := meet(t, r)
		defer original.nc.Close()
		original.say(`{"_ct":"join_room","r":"go"}`)
		original.hear(`"user_joined_room"`)
		visitor.say(`{"_ct":"send_message","r":"go","c":"hello","id":"1"}`)
		synctest.Wait() // otherwise the legacy client's message may overtake it
		original.say(`{"_ct":"send_message","r":"go","c":"refused"}`)
		time.Sleep(time.Second)
		synctest.Wait()
		if want := []string{"hello", "refused", "refused"}; !slices.Equal(onRecord, want) {
			t.Errorf("the shard has heard %q, want %q", onRecord, want)
		}
	})
}

// TestVisitorGetsNoFormerTextAfterTheNews covers a shard that reads a history page before a deletion and responds
// after it.
func TestVisitorGetsNoFormerTextAfterTheNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		said := comms.Record{Kind: comms.KindMessage, Seq: 1, Epoch: 1, User: "bob", ID: "b1", Time: 1, Content: "a password"}
		asked := 0
		r.opts.Dial = owner{
			joined: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Epoch: 1}, said.Event(room)}
			},
			history: func(o *ownerConn, q comms.History) []comms.Record {
				if asked++; asked > 1 {
					return []comms.Record{said.WithText("")}
				}
				o.send(comms.UserMessage{Room: q.Room, User: "bob", Content: "deleted #1", ID: "b2", Seq: 2, Epoch: 1, Time: 1, Fields: comms.DeletionOf(1).Fields()})
				time.Sleep(time.Second)
				return []comms.Record{said}
			},
		}.dial(r)
		c := welcomed(t, r, "ada")
		defer c.nc.Close()
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear("a password")
		c.say(`{"_ct":"history","r":"go","n":1,"tag":"h"}`)
		c.hear("deleted #1")
		if page := c.hear(`"history_page"`, `"tag":"h"`); !strings.Contains(page, comms.DeletedWords) {
			t.Errorf("got %s", page)
		}
	})
}

// TestVisitorFindsNothingThatIsDeletedMeanwhile also checks that the search is not repeated, because it may be slow.
func TestVisitorFindsNothingThatIsDeletedMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		said := func(seq uint64, text string) comms.Record {
			return comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint("b", seq), Time: 1, Content: text}
		}
		deletion := said(3, "deleted #1")
		deletion.Fields = comms.DeletionOf(1).Fields()
		asked := 0
		r.opts.Dial = owner{
			joined: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Epoch: 1}, said(1, "a password").Event(room), said(2, "a word").Event(room)}
			},
			history: func(*ownerConn, comms.History) []comms.Record { return []comms.Record{deletion} },
			search: func(o *ownerConn, c comms.SearchRoom) []comms.Record {
				asked++
				o.send(deletion.Event(c.Room))
				time.Sleep(time.Second)
				return []comms.Record{said(2, "a word"), said(1, "a password")}
			},
		}.dial(r)
		c := welcomed(t, r, "ada")
		defer c.nc.Close()
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear("a word")
		c.say(`{"_ct":"search_room","r":"go","c":"word","n":50,"tag":"s"}`)
		c.hear("deleted #1")
		if page := c.hear(`"search_page"`, `"tag":"s"`); strings.Contains(page, "a password") || !strings.Contains(page, "a word") || asked != 1 {
			t.Errorf("asked %d times, got %s", asked, page)
		}
	})
}

// TestVisitorIsAnsweredInTime matters because after 3 s the client would abandon the connection, and with it all its
// rooms.
func TestVisitorIsAnsweredInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{deaf: true}.dial(r)
		c := welcomed(t, r, "ada")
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
			c.say("{" + command + "}")
			if line, took := c.hear(`"error"`, want), time.Since(asked); took > 2*time.Second {
				t.Errorf("%s is answered after %s: %s", command, took, line)
			}
		}
	})
}

// TestSlowShardLetsVisitorsIn checks that a slow join continues in the background while the client is told to retry.
func TestSlowShardLetsVisitorsIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{seats: 5 * time.Second}.dial(r)
		c := welcomed(t, r, "ada")
		defer c.nc.Close()
		begun := time.Now()
		for line := ""; !strings.Contains(line, `"user_joined_room"`); {
			c.say(`{"_ct":"join_room","r":"go"}`)
			line = c.hear(`"r":"go"`)
			time.Sleep(200 * time.Millisecond)
		}
		if took := time.Since(begun); took > 7*time.Second {
			t.Errorf("the client is in after %s", took)
		}
	})
}

// TestRoutersShareTheirPeople checks that a hash of the user name selects the same router for every room, and that
// shard addresses are never returned.
func TestRoutersShareTheirPeople(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Public = publicAddr
		other := shardAt("r2", "other.example.org:8080")
		other.Role, other.Public = "router", true
		gossip := r.opts.Gossip.(*fakeGossip)
		gossip.set(shardAt("s1", "s1"))
		gossip.members = append(gossip.members, other)
		at := map[string]int{}
		for i := range 100 {
			c := meet(t, r)
			c.say(fmt.Sprintf(`{"_ct":"hello","v":1,"u":"user-%d"}`, i), `{"_ct":"locate","r":"go"}`, `{"_ct":"locate","r":"tea"}`)
			first, _, _ := strings.Cut(strings.SplitAfter(c.hear(`"located"`), `"addr":"`)[1], `"`)
			if second := c.hear(`"located"`); !strings.Contains(second, first) {
				t.Errorf("user-%d is sent to %s, then to %s", i, first, second)
			}
			at[first]++
			c.nc.Close()
		}
		if at[publicAddr] < 25 || at[other.Client] < 25 || len(at) != 2 {
			t.Errorf("people are at %v", at)
		}
	})
}

// outsider is an in-memory connection that reports a non-loopback remote address.
type outsider struct{ net.Conn }

func (outsider) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(203, 0, 113, 7), Port: 4242} }

// fromOutside connects the registered user ada over a remoteConn.
func fromOutside(t *testing.T, r *Router) *rawConn {
	t.Helper()
	r.opts.Public = publicAddr
	ours, theirs := net.Pipe()
	if !r.limiter.Accept(outsider{theirs}, r.lobby, false, r.logger) {
		t.Fatal("ada is refused")
	}
	r.wg.Go(func() { r.serve(outsider{theirs}, false) })
	ada := &rawConn{t, ours, bufio.NewReader(ours)}
	ada.say(fmt.Sprintf(`{"_ct":"hello","v":1,"u":"ada","ticket":%q,"client":"c"}`, r.opts.Keys.IssueOwner("ada", "key", time.Now()).Ticket))
	ada.hear(`"welcome"`)
	return ada
}

// newRooms uses up the room quota of remoteConn's address and returns how much was left.
func newRooms(r *Router) (n int) {
	for r.limiter.TakeQuota(limits.RoomQuota, outsider{}.RemoteAddr()) == nil {
		n++
	}
	return n
}

// TestConversationsThatThereAreAreNotNew rejoins more conversations than one address may start in an hour. Nothing is
// rejected and no fault is reported.
func TestConversationsThatThereAreAreNotNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{history: func(*ownerConn, comms.History) []comms.Record { return nil }}.dial(r)
		var board health.Registry
		r.limiter.ReportTo(&board, r.logger)
		ada := fromOutside(t, r)
		defer ada.nc.Close()
		for i := range 150 {
			room := comms.Conversation("ada", fmt.Sprint("user", i))
			ada.say(fmt.Sprintf(`{"_ct":"join_room","r":%q}`, room))
			ada.hear(`"user_joined_room"`, room)
		}
		if faults := board.Faults(); len(faults) > 0 {
			t.Errorf("operators see %+v", faults)
		}
		if n := newRooms(r); n != 100 {
			t.Errorf("%d new rooms may be made", n)
		}
	})
}

// TestConversationThatIsLeftAtOnceCounts checks that a conversation that is left immediately counts, because the
// shard still creates it. One that the shard rejects does not.
func TestConversationThatIsLeftAtOnceCounts(t *testing.T) {
	for name, c := range map[string]struct {
		owner owner
		want  int
	}{
		"left":    {owner{seats: time.Second}, 99},
		"refused": {owner{refuses: true}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, stop := inBubble()
				defer stop()
				r.opts.Dial = c.owner.dial(r)
				ada := fromOutside(t, r)
				defer ada.nc.Close()
				ada.say(`{"_ct":"join_room","r":"ada+bob"}`)
				time.Sleep(time.Second / 2) // meanwhile the relay asks the shard for a seat
				ada.say(`{"_ct":"leave_room","r":"ada+bob"}`)
				ada.hear(comms.CodeNotJoined)
				time.Sleep(5 * time.Second)
				if n := newRooms(r); n != c.want {
					t.Errorf("%d new rooms may be made, want %d", n, c.want)
				}
			})
		})
	}
}

// TestRefusalOfOneRoomTooManySaysUntilWhen matters because a bot would otherwise give up.
func TestRefusalOfOneRoomTooManySaysUntilWhen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{}.dial(r)
		ada := fromOutside(t, r)
		defer ada.nc.Close()
		newRooms(r)
		for _, command := range []string{`{"_ct":"create_room","r":"new"}`, `{"_ct":"join_room","r":"ada+bob"}`} {
			ada.say(command)
			ada.hear(comms.CodeTooMany, `"retry":`)
		}
	})
}

// TestVisitorCannotBeOneOfTheOriginalsClients checks that a connection cannot be both a legacy and a relayed client.
// The router would clean up only one of the two on disconnect, and the user would stay in the other's rooms.
func TestVisitorCannotBeOneOfTheOriginalsClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Public = publicAddr
		c := meet(t, r)
		defer c.nc.Close()
		c.say(`{"_ct":"join_room","r":"go"}`)
		c.hear(`"room_participation"`)
		c.say(fmt.Sprintf(`{"_ct":"hello","v":1,"u":"ada","ticket":%q}`, r.opts.Keys.IssueClient("ada", time.Now()).Ticket))
		if line := c.hear(`"_et"`); !strings.Contains(line, comms.CodeHelloTwice) {
			t.Errorf("got %s", line)
		}
	})
}
