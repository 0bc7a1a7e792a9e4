package plain

import (
	"crypto/ed25519"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// answerUnread responds for only the first room of a request, in which each record up to head mentions the user.
func answerUnread(q comms.ListUnread, head uint64) comms.UnreadList {
	found := comms.RoomUnread{Room: q.Room, To: head, Head: head}
	for seq := uint64(1); seq <= head; seq++ {
		if q.Rooms[0].Ranges.Overlaps(seq, seq) {
			item := comms.UnreadItem{Seq: seq, Message: seq, Reason: comms.ReasonMention, User: "bob", Time: int64(seq), Text: "@ada"}
			found.Items = append(found.Items, item)
		}
	}
	return comms.UnreadList{Room: q.Room, Rooms: []comms.RoomUnread{found}, Tag: q.Tag}
}

func TestLineModePrintsEachMissedMessageOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "@ada")
		f.GiveNames("fake", map[string]string{})
		f.Known = []comms.Fact{
			{Key: "joined.old", Value: "1:0"}, {Key: "joined.tea", Value: "2:27"}, {Key: "joined.gone", Value: "left"},
			{Key: comms.FactRead, Value: "tea:29!28"},
		}
		var teaHead atomic.Uint64
		teaHead.Store(30)
		f.Override = func(c comms.Command) comms.Event {
			q, is := c.(comms.ListUnread)
			if !is {
				return nil
			}
			return answerUnread(q, map[string]uint64{"old": pageSize, "tea": teaHead.Load(), "gone": 99}[q.Room])
		}
		_, key, _ := ed25519.GenerateKey(nil)
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{f.Addr()}, User: "ada", Dial: f.Dial, Key: key, Claim: true})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		in, typing := io.Pipe()
		time.AfterFunc(idleCheckInterval/2, func() { teaHead.Store(31) })
		time.AfterFunc(5*idleCheckInterval/2, func() { io.WriteString(typing, "/search\n/mentions\n") })
		time.AfterFunc(3*idleCheckInterval, func() { typing.Close() })
		var out strings.Builder
		if err := Run(t.Context(), Options{Session: s, Room: "go", In: in, Out: &out}); err != nil {
			t.Fatal(err)
		}
		unasked, listed, _ := strings.Cut(out.String(), "usage: /search")
		if got, want := strings.Count(listed, "for you: #"), pageSize+3; got != want {
			t.Errorf("/mentions prints %d unread messages, want %d:\n%s", got, want, listed)
		}
		for text, want := range map[string]int{
			"* older unread messages for you: 2 in #old;": 1,
			"for you: #old":                pageSize - 2,
			"for you: #tea 28 bob: @ada\n": 1,
			"for you: #tea 31 bob: @ada\n": 1,
			"for you: #tea":                3,
			"#gone":                        0,
		} {
			if got := strings.Count(unasked, text); got != want {
				t.Errorf("%q is printed %d times, want %d:\n%s", text, got, want, &out)
			}
		}
	})
}
