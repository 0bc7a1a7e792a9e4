package tui

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestOnlyJoinedRoomsAreCached matters because the client does not learn of deletions in other rooms.
func TestOnlyJoinedRoomsAreCached(t *testing.T) {
	f := chattest.Serve(t, "general", "go")
	f.Name = "A"
	a, until := newOfflineApp(t, "go", "")
	saveProfile(t, f.Addr(), "A")
	before, err := profile.Open("ada@" + f.Addr())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := before.Load(); err != nil {
		t.Fatal(err)
	}
	if err := before.SaveRoom("tea", []comms.Record{{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "a password"}}, 1); err != nil {
		t.Fatal(err)
	}
	if err := before.Close(); err != nil {
		t.Fatal(err)
	}
	a.st = state.State{Now: noon}
	*a.probe().ProfileName, a.opts.Routers = "", []string{f.Addr()}
	a.probe().Resume(f.Addr(), "ada")
	kept := func(want ...string) {
		t.Helper()
		if err := a.probe().Save(true); err != nil {
			t.Fatal(err)
		}
		rooms := a.probe().Profile.Rooms()
		if !slices.Equal(rooms, want) {
			t.Errorf("kept are %v, want %v", rooms, want)
		}
	}
	kept("go")
	until("in the room", func() bool { return a.chat.Session() != nil && a.st.Current().Joined })
	a.typed("hello\n")
	until("stored", func() bool { return len(a.st.Current().Waiting) == 0 })
	kept("go")
	a.typed("/join general\n")
	until("in the other room", func() bool { return a.st.Current().Name == "general" && a.st.Current().Joined })
	a.typed("/part go\n")
	until("out of the room", func() bool { return !a.st.Room("go").Joined })
	kept()
}

// TestEditedRoomIsCachedFirst matters because a killed client would show the old text at its next start.
func TestEditedRoomIsCachedFirst(t *testing.T) {
	a, _ := newOfflineApp(t, "go", "nowhere:1")
	a.probe().OpenProfile("nowhere:1", "ada")
	a.st = a.st.Take("busy").Open("go").Take("go")
	edit, deletion := testMessage("go", "bob", "edited #1", 2), testMessage("go", "bob", "deleted #1", 3)
	edit.Fields, deletion.Fields = comms.ChangeOf(1, "a secret").Fields(), comms.DeletionOf(1).Fields()
	for _, step := range []struct {
		event client.Event
		want  string
	}{{testMessage("go", "bob", "a password", 1), "a password"}, {edit, "a secret"}, {deletion, comms.DeletedWords}} {
		a.applySessionEvent(testMessage("busy", "eve", "and on", a.st.Room("busy").Last+1))
		a.applySessionEvent(step.event)
		*a.probe().SavedAt = time.Now().Add(-saveEvery)
		a.probe().SetCachedAt("busy", time.Now().Add(-time.Hour))
		if err := a.probe().Save(false); err != nil {
			t.Fatal(err)
		}
		if records, _, err := a.probe().Profile.LoadRoom("go"); err != nil || len(records) == 0 || records[0].Content != step.want {
			t.Errorf("the disk has %+v, %v; want %q", records, err, step.want)
		}
	}
}
