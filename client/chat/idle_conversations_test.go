package chat

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestOldConversationsAreFoundOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, f := startWithAccount(t)
		a.st.Now = a.opts.Now()
		requests, others := 0, f.Override
		f.Override = func(c comms.Command) comms.Event {
			q, is := c.(comms.History)
			if !is {
				return others(c)
			}
			requests++
			last := testMessage(q.Room, "bob", "hi", 7).Record
			last.Time = a.opts.Now().Add(-idleConversationAge + time.Hour).UnixMilli()
			if q.Room == "ada+u3" {
				last.Time = a.opts.Now().Add(-idleConversationAge).UnixMilli()
			}
			return comms.HistoryPage{Room: q.Room, Tag: q.Tag, Head: 7, Records: []comms.Record{last}}
		}
		for i := range 12 {
			room := fmt.Sprint("ada+u", i)
			a.st, f.Rooms = a.st.Take(room), append(f.Rooms, room)
		}
		for range 2 {
			a.findIdleConversations()
			a.settle()
		}
		if _, got, _ := strings.Cut(storedValue(f, comms.FactIdle), " "); got != "ada+u3:7" || requests != 12 {
			t.Errorf("stored %q after %d requests, want ada+u3:7 after 12", got, requests)
		}
	})
}
