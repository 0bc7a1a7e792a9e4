package shard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/memlog"
)

var everything = comms.Spans{{1, comms.MaxSeq}}

func serveTeam(t *testing.T) (addr string) {
	t.Helper()
	return serveWithAccounts(t, &countingLog{Log: memlog.NewStore().Open(), wait: func() {}}, "ada", "bob", "eve")
}

// play stores one record in a room for each line, which starts with its author. After that, ">3" replies to record 3,
// ">>3" does so only in the thread, "=3" edits it, and "1/2" is the first of two parts.
func play(t *testing.T, addr, room string, lines ...string) {
	t.Helper()
	clients, authors := map[string]*testClient{}, []string{""}
	for i, line := range lines {
		user, text, _ := strings.Cut(line, " ")
		authors = append(authors, user)
		if clients[user] == nil {
			clients[user] = loginAccount(t, addr, user)
			clients[user].join(room, nil)
		}
		clients[user].send(playedCommand(room, i, text, authors))
		for isStored := false; !isStored; {
			switch e := clients[user].next().(type) {
			case comms.UserMessage:
				isStored = e.Seq == uint64(i+1)
			case comms.Error:
				t.Fatalf("%s: %+v", line, e)
			}
		}
	}
}

func playedCommand(room string, i int, text string, authors []string) comms.Command {
	m := comms.SendMessage{Room: room, ID: fmt.Sprint("m", i), Content: text}
	var seq uint64
	var part, parts int
	word, rest, _ := strings.Cut(text, " ")
	if _, err := fmt.Sscanf(word, "%d/%d", &part, &parts); err == nil {
		m.ID, m.Content = fmt.Sprintf("long..%dof%d", part, parts), rest
		word, rest, _ = strings.Cut(rest, " ")
	}
	if _, err := fmt.Sscanf(word, "=%d", &seq); err == nil {
		fact := comms.ChangeOf(seq, rest)
		return comms.SetFact{Room: room, Key: fact.Key, Value: fact.Value}
	}
	m.InThread = strings.HasPrefix(word, ">>")
	if _, err := fmt.Sscanf(strings.Replace(word, ">>", ">", 1), ">%d", &seq); err == nil {
		m.Answers, m.Content = seq, comms.Answer{User: authors[seq], Seq: seq}.Content(rest)
	} else if m.InThread {
		m.Content = rest
	}
	return m
}

func (c *testClient) unread(q comms.ListUnread) []comms.RoomUnread {
	c.t.Helper()
	q.Room = q.Rooms[0].Room
	e := c.ask(q)
	list, ok := e.(comms.UnreadList)
	if !ok {
		c.t.Fatalf("unread: %+v", e)
	}
	return list.Rooms
}

// describeUnread returns the news, and the items as "SEQ[>MESSAGE] REASON[ in ROOT]".
func describeUnread(found comms.RoomUnread) string {
	text := fmt.Sprint(found.News)
	for _, item := range found.Items {
		text += fmt.Sprint(", ", item.Seq)
		if item.Message != item.Seq {
			text += fmt.Sprint(">", item.Message)
		}
		text += " " + item.Reason
		if item.Root != 0 {
			text += fmt.Sprint(" in ", item.Root)
		}
	}
	return text
}

func TestUnreadListsWhatAddressesTheUser(t *testing.T) {
	follow, unfollow := comms.ThreadChoice{Root: 1, After: 2, Follows: true}, comms.ThreadChoice{Root: 1, After: 2}
	for _, c := range []struct {
		name, log, want string
		room            string // empty: #go
		from            uint64
		choice          comms.ThreadChoice
		request         comms.ListUnread
	}{
		{name: "mention", log: "bob hi|ada @ada|bob @ada hi|bob `@ada`", want: "[[1 1] [3 4]], 3 mention"},
		{name: "highlight word", log: "bob deploy", request: comms.ListUnread{Words: []string{"deploy"}},
			want: "[[1 1]], 1 mention"},
		{name: "conversation", room: "ada+bob", log: "bob hi|ada hi|bob >>2 ok|bob =1 @ada",
			want: "[[1 1] [3 3]], 1 mention, 3 direct, 4>1 mention"},
		{name: "reply in the room", log: "ada q|bob >1 a", want: "[[2 2]], 2 reply"},
		{name: "only a later part", log: "bob 1/2 a|bob 2/2 @ada", from: 2, want: "[], 2>1 mention"},
		{name: "only the ranges", log: "bob @ada|bob @ada", from: 2, want: "[[2 2]], 2 mention"},

		{name: "another user's thread", log: "bob q|eve >>1 a|eve >1 b", want: "[[1 1] [3 3]]"},
		{name: "started", log: "ada q|bob >>1 a|eve >>2 b", from: 3, want: "[], 3 thread in 1"},
		{name: "wrote in", log: "bob q|eve >>1 a|ada >>1 b|eve >>1 c|eve >1 d", from: 2,
			want: "[[5 5]], 4 thread in 1, 5 thread"},
		{name: "mentioned in", log: "bob q|eve >>1 @ada|eve >>1 b", from: 2, want: "[], 2 mention in 1, 3 thread in 1"},
		{name: "a highlight word does not follow", log: "bob deploy|eve >>1 a", from: 2,
			request: comms.ListUnread{Words: []string{"deploy"}}, want: "[]"},
		{name: "followed", log: "bob q|eve >>1 a|eve >>1 b", from: 2, choice: follow, want: "[], 3 thread in 1"},
		{name: "unfollowed", log: "ada q|eve >>1 a|eve >>1 b", choice: unfollow, want: "[]"},
		{name: "unfollowed, then mentioned", log: "ada q|eve >>1 a|eve >>1 @ada|eve >>1 b", choice: unfollow,
			want: "[], 3 mention in 1, 4 thread in 1"},
		{name: "unfollowed, but replied to", log: "bob q|ada >>1 a|eve >>2 b", from: 2, choice: unfollow,
			want: "[], 3 thread in 1"},
		{name: "older than ThreadsSince", log: "bob q|ada >1 a|eve >1 b|eve >>1 c", from: 2,
			request: comms.ListUnread{ThreadsSince: time.Now().Add(time.Hour).UnixMilli()}, want: "[[3 3]], 4 thread in 1"},

		{name: "edit adds a mention", log: "bob hi|bob =1 hi @ada", from: 2, want: "[], 2>1 mention"},
		{name: "edit keeps a mention", log: "bob @ada|bob =1 hi @ada", from: 2, want: "[]"},
		{name: "edit removes a mention", log: "bob hi|bob =1 hi @ada|bob =1 hi", want: "[[1 1]]"},
		{name: "edit removes a mention from a reply", log: "ada q|bob >1 a|bob =2 @ada|bob =2 b", from: 3, want: "[]"},
		{name: "edit in a thread", log: "bob q|eve >>1 a|eve =2 @ada", from: 2,
			want: "[], 2 mention in 1, 3>2 mention in 1"},
		{name: "deleted mention", log: "bob @ada|bob =1", want: "[]"},
		{name: "deleted root", log: "ada q|bob >>1 a|ada =1", want: "[], 2 thread in 1"},
		{name: "deleted link", log: "ada q|bob >>1 a|eve >>2 b|bob =2", want: "[], 3 thread in 1"},

		{name: "long message", log: "bob 1/2 hi|bob 2/2 @ada", want: "[[1 1]], 2>1 mention"},
		{name: "long direct message", room: "ada+bob", log: "bob 1/2 a|bob 2/2 b", want: "[[1 1]], 1 direct"},
		{name: "long reply", log: "ada q|bob 1/2 >>1 a|bob 2/2 >> b", want: "[], 2 thread in 1"},
		{name: "mention late in a long reply", log: "bob q|eve 1/2 >>1 a|eve 2/2 >> @ada", from: 2,
			want: "[], 3>2 mention in 1"},

		{name: "ignored user", log: "eve @ada|bob >>1 a|ada q|eve >>3 a|bob hi",
			request: comms.ListUnread{Ignored: []string{"eve"}}, want: "[[5 5]]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			addr, room := serveTeam(t), cmp.Or(c.room, "go")
			play(t, addr, room, strings.Split(c.log, "|")...)
			c.request.Rooms = []comms.UnreadQuery{
				{Room: room, Ranges: comms.Spans{{max(c.from, 1), comms.MaxSeq}}, Threads: []comms.ThreadChoice{c.choice}},
			}
			if got := describeUnread(loginAccount(t, addr, "ada").unread(c.request)[0]); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestUnreadIsPagedWithoutLoss(t *testing.T) {
	addr := serveTeam(t)
	play(t, addr, "go", append([]string{"ada q"}, slices.Repeat([]string{"bob @ada", "bob >>1 a"}, maxListedItems)...)...)
	ada := loginAccount(t, addr, "ada")
	next, pages := uint64(2), 0
	for found := (comms.RoomUnread{Head: comms.MaxSeq}); found.To < found.Head && pages < 10; pages++ {
		q := comms.UnreadQuery{Room: "go", Ranges: comms.Spans{{found.To + 1, comms.MaxSeq}}}
		found = ada.unread(comms.ListUnread{Rooms: []comms.UnreadQuery{q}})[0]
		for _, item := range found.Items {
			if item.Seq != next || item.Seq > found.To {
				t.Fatalf("got item %d in a page up to %d, want %d", item.Seq, found.To, next)
			}
			next++
		}
	}
	if want := uint64(2 + 2*maxListedItems); next != want || pages != 2 {
		t.Errorf("got the items before %d in %d pages, want %d in 2", next, pages, want)
	}
}

func TestUnreadOmitsRoomsThatTheUserMayNotRead(t *testing.T) {
	addr := serveTeam(t)
	bob := loginAccount(t, addr, "bob")
	for _, command := range []comms.Command{
		comms.CreateRoom{Room: privateRoom},
		comms.CreateRoom{Room: "club"},
		comms.SetFact{Room: "club", Key: comms.FactRole + "ada", Value: comms.RoleBanned},
	} {
		if code := bob.errorCode(command); code != "" {
			t.Fatalf("%+v: %s", command, code)
		}
	}
	for _, room := range []string{"go", "ada+bob", "bob+eve"} {
		play(t, addr, room, "bob @ada")
	}
	ada := loginAccount(t, addr, "ada")
	all := comms.ListUnread{Rooms: []comms.UnreadQuery{{Room: "go", Ranges: everything}}}
	for room, want := range map[string]string{
		privateRoom: comms.CodeNoRoom, "bob+eve": comms.CodeNoRoom, "@bob": comms.CodeNoRoom, "nowhere": comms.CodeNoRoom,
		"club": comms.CodeNotAllowed, "ada+bob": "",
	} {
		q := comms.UnreadQuery{Room: room, Ranges: everything}
		all.Rooms = append(all.Rooms, q)
		if got := ada.errorCode(comms.ListUnread{Room: room, Rooms: []comms.UnreadQuery{q}}); got != want {
			t.Errorf("%s: got %q, want %q", room, got, want)
		}
	}
	var got []string
	for _, found := range ada.unread(all) {
		got = append(got, found.Room+" "+describeUnread(found))
	}
	if want := []string{"go [[1 1]], 1 mention", "ada+bob [[1 1]], 1 mention"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
