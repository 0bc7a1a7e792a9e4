package chat

import (
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestSearchByAuthor covers loaded messages and the shard.
func TestSearchByAuthor(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 300
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("loaded", func() bool { return a.st.Current().Has(300) })
	a.display()
	a.Apply(client.Event(testMessage("go", "mia", "message 299 was right", 301)))
	for typed, want := range map[string][]uint64{
		"message 299":           {301, 299},
		"from:mia message 299":  {301},
		"From:@Bob message 299": {299},
		"from:bob message 17":   {179, 178, 177, 176, 175, 174, 173, 172, 171, 170, 17},
		"from:eve message":      nil,
		"from:mia":              {301},
		"RIGHT 299 in:#go":      {301},
		"299 in:nowhere":        nil,
		"299 before:2001":       nil,
	} {
		a.typed("/search " + typed + "\n")
		until(typed, func() bool { return a.Search().Results().Back == 0 })
		var found []uint64
		for _, rec := range a.Search().Results().Found {
			found = append(found, rec.Seq)
		}
		if !slices.Equal(found, want) {
			t.Errorf("%s: found %v, want %v", typed, found, want)
		}
		a.Search().End()
		a.st.Overlay = state.OverlayNone
	}
}

func TestSearchHidesTextDeletedDuringRequest(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 200
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("loaded", func() bool { return a.st.Current().Has(200) })
	a.display()
	a.typed("/search message 50\n")
	news := testMessage("go", "bob", "deleted #50", 201)
	news.Fields = comms.DeletionOf(50).Fields()
	a.Apply(news)
	until("found", func() bool { return a.Search().Results().Back == 0 })
	if found := a.Search().Results().Found; len(found) != 0 {
		t.Errorf("found %+v", found)
	}
}

// searchIsComplete reports whether all rooms have been searched.
func (a *frontEnd) searchIsComplete() bool {
	results := a.Search().Results()
	return results.Back == 0 && !results.Pending
}

func TestSearchRequestsAllRoomsOfAShardTogether(t *testing.T) {
	for _, ignoresAlso := range []bool{false, true} {
		f := chattest.Serve(t, "go", "tea", "art", "ops")
		f.Past, f.IgnoresAlso = 200, ignoresAlso
		a, until := inRooms(t, f, "go", "tea", "art", "ops")
		a.typed("/find message 50\n")
		until("found", a.searchIsComplete)
		if found := a.Search().Results().Found; len(found) != 4 {
			t.Errorf("found %d, want 4", len(found))
		}
		if !ignoresAlso && f.Searches > 2 { // The history has two pages.
			t.Errorf("%d requests, want at most 2", f.Searches)
		}
	}
}

func TestSearchHidesTextDeletedDuringRequestInEveryRoom(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	f.Past = 100
	a, until := inRooms(t, f, "go", "tea")
	a.typed("/find message 50\n")
	for _, room := range f.Rooms {
		news := testMessage(room, "bob", "deleted #50", 101)
		news.Fields = comms.DeletionOf(50).Fields()
		a.Apply(news)
	}
	until("found", a.searchIsComplete)
	for _, m := range a.Search().Results().Found {
		if m.Content == "message 50" {
			t.Errorf("found the deleted text in #%s", m.Room)
		}
	}
}

func TestResolveAuthorWithAndWithoutADirectory(t *testing.T) {
	for _, listsAccounts := range []bool{true, false} {
		f := chattest.Serve(t, "go")
		f.Override = func(c comms.Command) comms.Event {
			q, is := c.(comms.ListPeople)
			switch {
			case !is:
				return nil
			case q.Query != "" && !listsAccounts:
				return comms.Error{Code: comms.CodeNotAllowed, Message: "no directory", Tag: q.Tag}
			}
			return comms.PeopleList{People: []comms.Profile{{User: "jg", Name: "José García"}}, Tag: q.Tag}
		}
		ctx, session := f.Session(t)
		st := state.State{User: "ada"}
		if !listsAccounts {
			st = st.Open("go").Apply(testMessage("go", "jg", "lunch", 1))
		}
		if got, _ := query.ResolveAuthor(ctx, session, st, `from:"jose garcia" lunch`); got != "from:jg lunch" {
			t.Errorf("with a directory: %v; got %q, want from:jg lunch", listsAccounts, got)
		}
	}
}

// TestSearchIsIncompleteWithoutTheRoomList covers a login while the shard of the user's personal room is down.
func TestSearchIsIncompleteWithoutTheRoomList(t *testing.T) {
	a, until := inRooms(t, chattest.Serve(t, "go"), "go")
	a.typed("/find absent\n")
	until("the end of the search", a.searchIsComplete)
	a.st = a.st.WithAccounts(a.st.User)
	for _, isKnown := range []bool{false, true} {
		a.st.Personal.Known = isKnown
		if got := a.searchIsComplete(); got != isKnown {
			t.Errorf("the room list is known: %t, but the search is complete: %t", isKnown, got)
		}
	}
}
