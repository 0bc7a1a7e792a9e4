package chat

import (
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// The user has not joined the linked message's room, and so gets none of its events.
func TestPreviewIsRefreshed(t *testing.T) {
	var stored atomic.Value
	f := chattest.Serve(t, "general", "go")
	f.Override = func(c comms.Command) comms.Event {
		q, is := c.(comms.History)
		if !is || q.Room != "go" {
			return nil
		}
		page := comms.HistoryPage{Room: q.Room, Head: 9, Tag: q.Tag}
		if text := stored.Load().(string); text != "" {
			page.Records = []comms.Record{testMessage("go", "bob", text, 5).Record}
		}
		return page
	}
	a, until := inRooms(t, f, "general")
	a.st = a.st.Apply(testMessage("general", "bob", "#go/5", 1))
	link := state.MessageLink{Room: "go", Seq: 5}
	for _, text := range []string{"first", "edited", "", "restored"} { // "" has expired.
		stored.Store(text)
		for link, due := range a.links.due {
			a.links.due[link] = due.Add(-previewRefresh - time.Second)
		}
		a.SetView(View{Room: "general", Lines: 1})
		a.links.load()
		until("the preview "+text, func() bool { return a.st.Previews.Get(link).Text == text })
	}
	a.Connect("")
	if a.st.Previews != nil {
		t.Error("the next user of this client would see the preview")
	}
}
