package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// foundIn returns the positions of the matches, such as "go#12".
func (a *app) foundIn() (found []string) {
	for _, m := range a.results().Found {
		found = append(found, fmt.Sprintf("%s#%d", m.Room, m.Seq))
	}
	slices.Sort(found)
	return found
}

// TestAllRoomsAreSearched checks that a match is shown in its room, and that Esc restores the screen, the "new"
// divider and the unread counts.
func TestAllRoomsAreSearched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea", "art")
		f.Past = 1000
		a, until := newOfflineApp(t, "go", f.Addr())
		a.st = a.st.Take("tea").Take("art")
		a.logIn(t, f)
		until("loaded", func() bool {
			return a.st.Room("go").Has(1000) && a.st.Room("tea").Joined && a.st.Room("art").Joined
		})
		a.draw()
		press(a, tcell.KeyPgUp)
		a.applySessionEvent(testMessage("go", "bob", "news", 1001))
		a.applySessionEvent(testMessage("tea", "bob", "more news", 1001))
		a.draw()
		before, s := dump(a.screen.(tcell.SimulationScreen)), a.screen.(tcell.SimulationScreen)
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyCtrlS, 0, tcell.ModCtrl))
		a.typed("message 123")
		whole := func() bool { return a.results().Back == 0 && !a.results().Pending }
		until("all is searched", whole)
		if got := a.foundIn(); !slices.Equal(got, []string{"art#123", "go#123", "tea#123"}) {
			t.Fatalf("found %v", got)
		}
		for a.results().Found[a.results().Selected].Room != "tea" {
			press(a, tcell.KeyDown)
		}
		press(a, tcell.KeyEnter)
		until("shown", func() bool { return a.st.Active == "tea" })
		a.draw()
		if r := a.st.Current(); !strings.Contains(dump(s), "message 123") || a.st.Chosen != 123 || r.Unread() != 1 {
			t.Errorf("#%d is chosen, %d unread, on\n%s", a.st.Chosen, r.Unread(), dump(s))
		}
		press(a, tcell.KeyEscape)
		if got := dump(s); got != before {
			t.Errorf("Esc shows\n%s\nand before it was\n%s", got, before)
		}
		a.typed("/search message 123\n") // Tab widens this search
		press(a, tcell.KeyTab)
		until("all is searched", whole)
		press(a, tcell.KeyTab)
		until("the public rooms are searched", whole)
		press(a, tcell.KeyTab)
		if until("the room is searched", whole); len(a.results().Found) != 1 {
			t.Errorf("in the room %v", a.foundIn())
		}
	})
}

// TestSearchFollowsConcurrentChanges covers a new query, a left room, a deletion and a shard outage.
func TestSearchFollowsConcurrentChanges(t *testing.T) {
	f := chattest.Serve(t, "go", "tea", "art")
	f.Past, f.IgnoresAlso = 300, true // as if each room had its own shard
	a, until := newOfflineApp(t, "go", f.Addr())
	a.st = a.st.Take("tea").Take("art")
	a.logIn(t, f)
	until("loaded", func() bool {
		return a.st.Room("go").Has(300) && a.st.Room("tea").Joined && a.st.Room("art").Joined && a.st.Router.Up
	})
	a.draw()
	a.typed("/find message 5\n")
	for range "5" {
		press(a, tcell.KeyBackspace)
	}
	a.typed("77")
	whole := func() bool { return a.results().Back == 0 && !a.results().Pending }
	until("the second text is found", whole)
	if got := a.foundIn(); !slices.Equal(got, []string{"art#77", "go#77", "tea#77"}) {
		t.Fatalf("found %v", got)
	}
	deletion := testMessage("art", "bob", "deleted #77", 301)
	deletion.Fields = comms.DeletionOf(77).Fields()
	a.applySessionEvent(deletion)
	a.st = a.st.Leave("tea")
	a.applySessionEvent(client.Left{Room: "tea"})
	a.draw()
	if _, rows := listed(a.screen.(tcell.SimulationScreen)); len(rows) != 2 || strings.Count(strings.Join(rows, " "), "message 77") != 1 || !strings.Contains(strings.Join(rows, " "), comms.DeletedWords) {
		t.Errorf("listed are %q", rows)
	}
	a.applySessionEvent(client.RoomLink{Room: "art", State: client.LinkReconnecting})
	a.applySessionEvent(client.RouterLink{Addr: f.Addr()})
	press(a, tcell.KeyBackspace)
	press(a, tcell.KeyBackspace)
	a.typed("12")
	until("the other room is searched", func() bool {
		rooms := a.results().Failed
		return len(rooms) == 1 && !a.results().Pending
	})
	if text := a.searchList().failedRoomsText(80); text != "not searched: #art (no connection)" {
		t.Errorf("it says %q", text)
	}
	a.applySessionEvent(client.RoomLink{Room: "art", State: client.LinkUp})
	until("all is searched", whole)
	if text := a.searchList().failedRoomsText(80); text != "" || !slices.Contains(a.foundIn(), "art#12") {
		t.Errorf("then it says %q, and has %v", text, a.foundIn())
	}
}

// TestMentionsAreListed covers all rooms, read mentions and highlight words, and excludes words that only contain the
// name.
func TestMentionsAreListed(t *testing.T) {
	st := manyRoomsState()
	st.Highlight = []string{"ops"}
	for i, text := range []string{"adapters are in", "ada, ops: look", "ops?", "`ada`"} {
		st = st.Apply(testMessage("music", "bob", text, uint64(2+i)))
	}
	a, s := newTestApp(t, 80, 24, st.Apply(testMessage("music", "ada", "ada is me", 6)))
	defer s.Fini()
	a.draw()
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'm', tcell.ModAlt))
	if got, want := a.foundIn(), []string{"ada+bob#1", "build-frontend-west#1", "general#5", "go#1", "music#3", "music#4"}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
	if got := a.searchList().heading(); got != "Activity: 5 unread" {
		t.Errorf("it says %q", got)
	}
	a.typed("from:bob look")
	if got := a.foundIn(); !slices.Equal(got, []string{"music#3"}) {
		t.Errorf("of those, %v", got)
	}
	if press(a, tcell.KeyEnter); a.st.Active != "music" || a.st.Chosen != 3 || a.st.Overlay != state.OverlayNone {
		t.Errorf("in #%s, #%d is chosen", a.st.Active, a.st.Chosen)
	}
}

// TestOldMentionsLoadOnlyOnRequest matters because shards would otherwise scan the whole history for every lookup.
func TestOldMentionsLoadOnlyOnRequest(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 500 // on the same day as noon
	a, until := newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("loaded", func() bool { return a.st.Room("go").Has(500) })
	a.st.Highlight, a.st.Now = []string{"message 12"}, noon.AddDate(0, 2, 0)
	a.draw()
	a.chat.Search().Open(chat.ForUser)
	if m := a.results(); m.Pending || len(m.Found) != 0 || m.Back == 0 {
		t.Errorf("found %v, back to %d, and asks on: %v", a.foundIn(), m.Back, m.Pending)
	}
	press(a, tcell.KeyDown)
	until("all is searched", func() bool { return a.results().Back == 0 && !a.results().Pending })
	if got := a.foundIn(); !slices.Equal(got, []string{"go#12"}) || a.searchList().heading() != "Activity: 0 unread" {
		t.Errorf("then found %v: %s", got, a.searchList().heading())
	}
}

func TestChangingQueryKeepsSearchOrigin(t *testing.T) {
	a, s := newTestApp(t, 80, 24, manyRoomsState())
	defer s.Fini()
	a.draw()
	began := a.st.Active
	a.typed("/find partitions\n")
	if press(a, tcell.KeyEnter); a.st.Active != "go" || began == "go" {
		t.Fatalf("the match is in #%s, the search began in #%s", a.st.Active, began)
	}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyCtrlS, 0, tcell.ModCtrl))
	press(a, tcell.KeyCtrlU)
	a.typed("deployed")
	if press(a, tcell.KeyEscape); a.st.Active != began {
		t.Errorf("Esc leads to #%s, and the search began in #%s", a.st.Active, began)
	}
}

// TestClosedSearchSendsNoRequest closes the search right after typing.
func TestClosedSearchSendsNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := inTwoRooms(t)
		a.settle()
		a.draw()
		a.chat.Search().Open(chat.Everywhere)
		a.typed("message 1")
		press(a, tcell.KeyEscape)
		time.Sleep(time.Minute) // virtual time, far beyond the delay before a search starts
		if a.settle(); a.results().Pending {
			t.Error("a shard is asked")
		}
	})
}

func TestMatchInUnjoinedPublicRoomOpens(t *testing.T) {
	for _, typed := range []string{"message 12 in:*", "message 12 in:#tea"} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, "go", "tea")
			f.Past = 100
			a, until := newOfflineApp(t, "go", f.Addr())
			a.logIn(t, f)
			until("loaded", func() bool { return a.st.Room("go").Has(100) && a.st.Router.Up })
			a.draw()
			a.typed("/search " + typed + "\n")
			until("found", func() bool { return slices.Contains(a.foundIn(), "tea#12") })
			for a.results().Found[a.results().Selected].Room != "tea" {
				press(a, tcell.KeyDown)
			}
			press(a, tcell.KeyEnter)
			until("joined", func() bool { return a.st.Active == "tea" && a.st.Current().In() && !a.st.Current().Joining })
			a.chat.Maintain()
			until("shown", func() bool { return a.st.Chosen == 12 })
			if !a.chat.Search().Active() {
				t.Error("the search has ended")
			}
		})
	}
}

func TestHeadingCountsNoPendingRoomAsSearched(t *testing.T) {
	results := chat.SearchResults{Scope: chat.Everywhere, Text: "tea", Rooms: []string{"a", "b", "c"}, Failed: []string{"a"}}
	for isPending, want := range map[bool]string{true: "nothing found …", false: "nothing found in 2 of 3 rooms"} {
		results.Pending = isPending
		if got := (searchList{SearchResults: results}).heading(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
