package chat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestOnlyJoinedRoomsAreCached matters because the client does not learn of deletions in other rooms.
func TestOnlyJoinedRoomsAreCached(t *testing.T) {
	f := chattest.Serve(t, "general", "go")
	f.Name = "A"
	a, until := newOfflineFrontEnd(t, "go", "")
	chattest.SaveProfile(t, f.Addr(), "A")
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
	a.persist.name, a.opts.Routers = "", []string{f.Addr()}
	a.restoreAndLogIn(f.Addr(), "ada")
	kept := func(want ...string) {
		t.Helper()
		if err := a.persist.save(true); err != nil {
			t.Fatal(err)
		}
		rooms := a.persist.profile.Rooms()
		if !slices.Equal(rooms, want) {
			t.Errorf("kept are %v, want %v", rooms, want)
		}
	}
	kept("go")
	until("in the room", func() bool { return a.Session() != nil && a.st.Current().Joined })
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
	a, _ := newOfflineFrontEnd(t, "go", "nowhere:1")
	a.persist.openProfile("nowhere:1", "ada")
	a.st = a.st.Take("busy").Open("go").Take("go")
	edit, deletion := testMessage("go", "bob", "edited #1", 2), testMessage("go", "bob", "deleted #1", 3)
	edit.Fields, deletion.Fields = comms.ChangeOf(1, "a secret").Fields(), comms.DeletionOf(1).Fields()
	for _, step := range []struct {
		event client.Event
		want  string
	}{{testMessage("go", "bob", "a password", 1), "a password"}, {edit, "a secret"}, {deletion, comms.DeletedWords}} {
		a.Apply(testMessage("busy", "eve", "and on", a.st.Room("busy").Last+1))
		a.Apply(step.event)
		a.persist.savedAt = time.Now().Add(-saveEvery)
		a.persist.cached["busy"] = cachedRoom{at: time.Now().Add(-time.Hour)}
		if err := a.persist.save(false); err != nil {
			t.Fatal(err)
		}
		if records, _, err := a.persist.profile.LoadRoom("go"); err != nil || len(records) == 0 || records[0].Content != step.want {
			t.Errorf("the disk has %+v, %v; want %q", records, err, step.want)
		}
		records, head, _ := a.persist.profile.LoadRoom("go")
		if step.want == comms.DeletedWords && strings.Contains(fmt.Sprintf("%+v", records), "secret") {
			t.Errorf("the disk has the edited text of a deleted message: %+v", records)
		}
		restored := state.State{}.Open("go").WithHistory("go", comms.HistoryPage{Room: "go", Records: records, Head: head})
		if got := restored.Room("go").Lines[0].Content; got != step.want {
			t.Errorf("the next start shows %q, want %q", got, step.want)
		}
	}
}

// TestAnotherNameOpensAnotherProfile checks that ada's messages are not sent under another name.
func TestAnotherNameOpensAnotherProfile(t *testing.T) {
	tempHome(t)
	a := newFrontEnd(t, state.State{})
	if a.persist.openProfile("r:1", "ada") {
		t.Error("there was a visit before the first")
	}
	a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("ada's secret") })
	if a.persist.openProfile("r:1", "bob") || len(a.st.Rooms) != 0 || a.st.User != "bob" {
		t.Errorf("bob has %d rooms, as %s", len(a.st.Rooms), a.st.User)
	}
	if !a.persist.openProfile("r:1", "ada") || a.st.Room("go").Draft.String() != "ada's secret" {
		t.Error("ada's draft is gone")
	}
	if err := a.persist.profile.Close(); err != nil {
		t.Fatal(err)
	}
}
