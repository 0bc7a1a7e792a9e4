package state

import (
	"errors"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestPresenceLineFollowsReconnects(t *testing.T) {
	left := func(user string) client.Event { return client.Presence{Room: "go", Left: []string{user}} }
	joined := func(user string) client.Event { return client.Presence{Room: "go", Joined: []string{user}} }
	list := func(users ...string) client.Event { return client.People{Room: "go", Users: users, Count: len(users)} }
	for name, c := range map[string]struct {
		events []client.Event
		want   string
	}{
		"left twice":         {[]client.Event{left("ada"), list("ada", "bob"), left("ada")}, "ada left"},
		"joined twice":       {[]client.Event{joined("mia"), list("ada", "bob"), joined("mia")}, "mia joined"},
		"back":               {[]client.Event{left("ada"), list("ada", "bob")}, ""},
		"back at a new join": {[]client.Event{left("ada"), client.Joined{Room: "go", Users: []string{"ada", "bob"}, Count: 2}}, ""},
		"partial list":       {[]client.Event{joined("mia"), client.People{Room: "go", Count: 2000}, joined("mia")}, "mia joined"},
	} {
		s := State{User: "bob"}.Open("go").Apply(client.Joined{Room: "go", Users: []string{"ada", "bob"}, Count: 2})
		for _, e := range c.events {
			s = s.Apply(e)
		}
		got := ""
		for _, l := range s.Current().Lines {
			got += l.DisplayText()
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestInputHistoryForgetsTextThatTheRoomHasLost(t *testing.T) {
	for name, c := range map[string]struct {
		event client.Event
		want  []string
	}{
		"room closed":           {client.Left{Room: "go", Err: errors.New("closed")}, []string{"elsewhere"}},
		"expired":               {client.Cut{Room: "go", At: 1, Removed: true}, []string{"elsewhere", "second"}},
		"expired while offline": {client.Joined{Room: "go", Head: comms.Position{Seq: 2}, First: 2}, []string{"elsewhere", "second"}},
	} {
		s := State{User: "ada"}.Open("tea").Remember("elsewhere").Open("go").Apply(client.Joined{Room: "go"})
		for i, text := range []string{"first", "second"} {
			s = s.Remember(text).Apply(client.Message{Room: "go", Mine: true, Record: comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), User: "ada", Content: text}})
		}
		if got := s.Apply(c.event).Save().Inputs; !slices.Equal(got, c.want) {
			t.Errorf("%s: saved %q, want %q", name, got, c.want)
		}
	}
}
