package state

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func settingRecord(room string, seq uint64, key, value string) client.Message {
	fields := comms.Fact{Key: key, Value: value}.Fields()
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: "ada", Fields: fields}}
}

func TestTitleCannotImitateAnotherRoom(t *testing.T) {
	for title, want := range map[string]string{
		"営業":           "#営業",
		"Sales":        "#Sales",
		"General":      "#sales",
		"g\u0435neral": "#sales", // with a Cyrillic letter
		"Board":        "#sales",
		"town square":  "#sales",
		"[secret]":     "#sales",
		"\u200b#ops":   "#sales",
		"a\u202eb":     "#sales",
	} {
		s := State{User: "ada"}.Apply(client.Joined{Room: "general", Title: "Town Square"}).Apply(client.Joined{Room: board})
		s = s.Apply(client.Joined{Room: "sales"}).Apply(settingRecord("sales", 1, comms.FactTitle, title))
		if got := s.Label("sales"); got != want {
			t.Errorf("%q: got %q, want %q", title, got, want)
		}
	}
}

func TestNameTakesPrecedenceOverTitle(t *testing.T) {
	s := State{User: "ada"}.Apply(client.Joined{Room: "a", Title: "Ops"}).Apply(client.Joined{Room: "b", Title: "Café Talk"})
	s = s.WithRooms([]comms.Room{{Name: "ops"}, {Name: "c", Title: "Twin"}, {Name: "d", Title: "twin"}})
	for typed, want := range map[string]string{"ops": "ops", "cafe talk": "b", "twin": "twin", "": ""} {
		if got := s.ResolveRoom(typed); got != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}

func TestArchivedRoomIsListedUntilItIsRead(t *testing.T) {
	s := State{User: "ada"}.Apply(client.Joined{Room: "general"}).Apply(client.Joined{Room: "old"}).Open("general")
	isListed := func(s State) bool { return slices.Contains(s.Mine(), s.Room("old")) }
	mention := client.Message{Room: "old", Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "@ada hi"}}
	if !isListed(s.Apply(mention).Apply(settingRecord("old", 2, comms.FactArchived, "yes"))) {
		t.Error("an archived room with an unread mention is hidden")
	}
	s = s.Apply(settingRecord("old", 1, comms.FactArchived, "yes"))
	if isListed(s) || isListed(State{}.Restore(s.Save())) {
		t.Error("an archived room without unread messages is listed")
	}
	if !isListed(s.Apply(settingRecord("old", 2, comms.FactArchived, ""))) {
		t.Error("an unarchived room is hidden")
	}
}

func TestWhenPostingIsCheckedAgain(t *testing.T) {
	open := State{User: "ada", Now: time.Unix(1, 0)}.Open("go").Apply(client.Joined{Room: "go"})
	muted := open.Apply(client.Joined{Room: "go", ReadOnly: "you are muted"})
	later := func(s State) State {
		s.Now = s.Now.Add(postingCheckInterval)
		return s
	}
	rejection := client.SendFailed{Room: "go", Err: &client.RefusedError{Code: comms.CodeNotAllowed}}
	for name, test := range map[string]struct {
		state State
		want  bool
	}{
		"no restriction":    {later(open), false},
		"a new restriction": {muted, false},
		"an old one":        {later(muted), true},
		"the user's role":   {open.Apply(settingRecord("go", 1, "role.ada", comms.RoleMuted)), true},
		"another's role":    {open.Apply(settingRecord("go", 1, "role.bob", comms.RoleMuted)), false},
		"who can post":      {open.Apply(settingRecord("go", 1, comms.FactGuests, comms.SpeakMembers)), true},
		"a rejected post":   {open.Apply(rejection), true},
	} {
		if got := test.state.PostingIsOutdated(); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
