package chat

import (
	"slices"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

func TestOldThreadFetchesItsRepliesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := comms.Answer{User: "bob", Seq: 5}
		f := chattest.ServeInBubble(t, "general")
		f.Past = 1000
		f.Override = func(c comms.Command) comms.Event {
			search, ok := c.(comms.SearchRoom)
			if !ok {
				return nil
			}
			f.Searches++
			// Each page has one reply, and a message that merely resembles one.
			page := comms.SearchPage{Room: search.Room, Tag: search.Tag, From: 1}
			for _, seq := range []uint64{10, 300} {
				if seq < search.Before {
					reply := testMessage("general", "eve", root.Content("yes"), seq).Record
					reply.Fields = root.Fields()
					page.Records = []comms.Record{testMessage("general", "eve", reply.Content, seq+1).Record, reply}
					page.From = seq
				}
			}
			return page
		}
		a, until := inRooms(t, f, "general")
		until("the newest messages", func() bool { return a.st.Current().Has(1000) })
		for range 2 {
			a.st = a.st.CloseThread().OpenThread(root.Seq)
			a.Maintain()
			a.settle()
		}
		var got []uint64
		for _, l := range a.st.ThreadLines(a.st.Current()) {
			got = append(got, l.Seq)
		}
		if want := []uint64{5, 10, 300}; !slices.Equal(got, want) {
			t.Errorf("the thread has messages %v, want %v", got, want)
		}
		if f.Searches != 3 {
			t.Errorf("searched %d pages, want 3", f.Searches)
		}
	})
}

func TestThreadOpenedAtAnUnloadedReplyMovesToItsRoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.Past = 1000
		f.Override = func(c comms.Command) comms.Event {
			search, ok := c.(comms.SearchRoom)
			if !ok {
				return nil
			}
			page := comms.SearchPage{Room: search.Room, Tag: search.Tag, From: 1, Root: 5}
			for _, pair := range [][2]uint64{{300, 10}, {10, 5}} {
				to := comms.Answer{User: "bob", Seq: pair[1]}
				reply := testMessage("general", "eve", to.Content("yes"), pair[0]).Record
				reply.Fields = to.Fields()
				page.Records = append(page.Records, reply)
			}
			return page
		}
		a, until := inRooms(t, f, "general")
		until("the newest messages", func() bool { return a.st.Current().Has(1000) })
		a.st = a.st.OpenThread(300)
		until("the whole thread", func() bool {
			a.Maintain()
			return a.st.Current().Thread.Root == 5 && a.st.CountReplies(a.st.Current(), 5).String() == "2 replies"
		})
	})
}
