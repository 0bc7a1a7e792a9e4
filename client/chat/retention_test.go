package chat

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestExpiredMessagesLeaveTheBadgeAndTheCache(t *testing.T) {
	f := chattest.Serve(t, "general", "go")
	f.Override = func(c comms.Command) comms.Event {
		if q, is := c.(comms.History); is && q.Room == "go" && q.From == 1 && q.Limit == 1 {
			return comms.HistoryPage{Room: q.Room, Head: 2, First: 2, Tag: q.Tag}
		}
		return nil
	}
	a := startOnDevice(t, f, t.TempDir())
	a.Open("go")
	a.until(t, "in #go", func() bool { return a.st.Current().Joined && !a.st.Current().Joining })
	a.Open("general")
	a.st = a.st.Apply(testMessage("go", "bob", "ada: a password", 1)).Apply(testMessage("go", "bob", "recent", 2))
	a.st = a.st.Update("go", func(r *state.Room) { r.Keeps = time.Hour })
	cached := func() int {
		t.Helper()
		if err := a.persist.save(true); err != nil {
			t.Fatal(err)
		}
		records, _, _ := a.persist.profile.LoadRoom("go")
		return len(records)
	}
	if n := cached(); n != 2 || a.st.Room("go").Badge() != "@1" {
		t.Fatalf("before the expiry: %d cached records, badge %q", n, a.st.Room("go").Badge())
	}
	a.history.expiryCheckedAt = time.Time{}
	a.Maintain()
	a.until(t, "the message has expired", func() bool { return !a.st.Room("go").Has(1) })
	if n := cached(); n != 1 || a.st.Room("go").Badge() != "1" {
		t.Errorf("%d cached records and badge %q, want 1 of each", n, a.st.Room("go").Badge())
	}
}

func TestCachedEditExpiresWithItsMessage(t *testing.T) {
	edit := func(seq, of uint64, text string) comms.Record {
		return comms.Record{Seq: seq, Fields: comms.ChangeOf(of, text).Fields()}
	}
	kept := comms.Record{Seq: 2, Content: "recent"}
	got := withoutExpired([]comms.Record{{Seq: 1, Content: "old"}, kept, edit(3, 1, "a password"), edit(4, 2, "newer")}, 2)
	if want := []comms.Record{kept, edit(3, 1, ""), edit(4, 2, "newer")}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
