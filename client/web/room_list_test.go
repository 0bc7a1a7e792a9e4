package web

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// sessionWithRooms returns a session that has joined 250 rooms, and has sent nothing.
func sessionWithRooms(tb testing.TB) *session {
	templates, err := parseTemplates()
	if err != nil {
		tb.Fatal(err)
	}
	s := &session{handler: &Handler{templates: templates}}
	s.opts = chat.Options{Now: time.Now, Remote: true, Logger: slog.New(slog.DiscardHandler)}
	s.chat = chat.New(&s.st, &s.effects, &s.opts)
	s.st.User, s.st.Page = "ada", state.PageChat
	for i := range 250 {
		s.st = s.st.Apply(client.Joined{Room: fmt.Sprint("room-", i)})
	}
	s.st = s.st.Open("room-0")
	return s
}

func messageIn(room string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: "bob", Content: "hello"}}
}

func TestRoomListSendsOnlyChanges(t *testing.T) {
	s := sessionWithRooms(t)
	next := func() (change *roomListChange, size int) {
		s.next = frame{}
		s.renderRoomList(s.st.Mine())
		var b bytes.Buffer
		s.next.encode(&b)
		return s.next.Rooms, b.Len()
	}
	_, whole := next()
	if change, _ := next(); change != nil {
		t.Errorf("without a change: %+v", change)
	}
	s.st = s.st.Apply(messageIn("room-7", 1))
	if change, size := next(); change.Sections != nil || !strings.Contains(change.Rows["room-7"], "badge") || size > whole/100 {
		t.Errorf("a badge takes %d bytes, and the list %d: %+v", size, whole, change)
	}
	s.st = s.st.WithFact(comms.Fact{Key: comms.FactStar + "room-9", Value: "yes"}).Leave("room-3")
	change, _ := next()
	if got := fmt.Sprint(change.Rows, change.Sections[0].Rooms, len(change.Sections[1].Rooms)); got != "map[] [room-9] 248" {
		t.Errorf("after a star and a leave: %s", got)
	}
	for _, name := range []string{"R&D team", "direct"} {
		s.st = s.st.WithFact(comms.Fact{Key: comms.FactStar + "room-9", Value: name})
		change, _ = next()
		got := change.Sections[0]
		if len(change.Sections) != 3 || got.Name != name || strings.Contains(got.Key, " ") || got.Key == change.Sections[2].Key {
			t.Errorf("after a move to %q, the first of %d sections is %+v", name, len(change.Sections), got)
		}
	}
}

func BenchmarkBadgeChange(b *testing.B) {
	for _, order := range []string{"", "name"} {
		b.Run("order="+order, func(b *testing.B) {
			s := sessionWithRooms(b)
			s.st = s.st.WithFact(comms.Fact{Key: comms.FactOrder, Value: order})
			var buffer bytes.Buffer
			for seq := uint64(0); b.Loop(); seq++ {
				s.st, s.next = s.st.Apply(messageIn(fmt.Sprint("room-", 1+seq%249), 1+seq/249)), frame{}
				s.renderRoomList(s.st.Mine())
				buffer.Reset()
				s.next.encode(&buffer)
			}
		})
	}
}
