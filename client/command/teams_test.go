package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
)

// withTeams returns the office with the members of its room, of #design, and of #all, which is too large for a team.
func withTeams(t *testing.T) state.State {
	s := office(t).WithRooms([]comms.Room{{Name: "design", Title: "Gestaltung"}, {Name: "all"}, {Name: "bob"}})
	var crowd []string
	for i := range atname.Max + 2 {
		crowd = append(crowd, fmt.Sprintf("u%02d", i))
	}
	for room, users := range map[string][]string{"go": {"ada", "bob"}, "design": {"ada", "bob", "zoe"}, "all": crowd, "bob": {"zoe"}} {
		list := state.Members{Users: users, Size: len(users), IsLoaded: true}
		s = s.WithMemberList(state.MembersQuery{Room: room}, list, time.Time{})
	}
	return s
}

func TestTeamsCompleteToMentions(t *testing.T) {
	public, onPublicServer := withTeams(t), withTeams(t)
	onPublicServer.Server.Private = false
	private := public.Apply(client.Joined{Room: board}).Open(board).Update(board, func(r *state.Room) { r.Readers = state.Names{"ada", "zoe"} })
	withNewcomer := public.Apply(client.Joined{Room: "design"}).Apply(client.People{Room: "design", Users: []string{"cy"}, Count: 1})
	for name, c := range map[string]struct {
		st   state.State
		text string
		want []string
	}{
		"by name":            {public, "hi @design", []string{"@bob @zoe "}},
		"by part of a name":  {public, "@des", []string{"@bob @zoe "}},
		"by part of a title": {public, "@gest", []string{"@bob @zoe "}},
		"too short a part":   {public, "@ge", nil},
		"by title":           {public, "＠gestaltung", []string{"@bob @zoe "}},
		"with a newcomer":    {withNewcomer, "@design", []string{"@bob @cy @zoe "}},
		"a username wins":    {public, "@bob", []string{"@bob "}},
		"too many members":   {public, "@all", nil},
		"in a private room":  {private, "@design", []string{"@zoe "}},
		"as an argument":     {public, "/dm @design", nil},
		"on a public server": {onPublicServer, "@design", nil},
	} {
		if _, got := Completions(c.st, c.text); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestInputTellsWhomAMessageAddsAndMisses(t *testing.T) {
	s := withTeams(t)
	for text, want := range map[string]pending.Intent{
		"@design: look":  {Does: "Notifies nobody. Tab inserts @bob @zoe", Fix: "@bob @zoe: look"},
		"ask @design":    {Does: "Notifies nobody. Tab inserts @bob @zoe", Fix: "ask @bob @zoe "},
		"@bob @zoe look": {Does: "Notifies bob, zoe. Adds to the room: zoe"},
		"@all look":      {Does: "Notifies nobody. #all has more than 20 members, so mention them by name"},
		"`@design` look": {},
	} {
		if got := resolved(t, s, text, pending.Sight{}); got.Does != want.Does || got.Fix != want.Fix {
			t.Errorf("%q: got %q and the fix %q, want %q and %q", text, got.Does, got.Fix, want.Does, want.Fix)
		}
	}
	crowd := "@" + strings.Join(s.MembersOf("all").Users, " @")
	if got := resolved(t, s, crowd, pending.Sight{}).Does; !strings.HasPrefix(got, "Names 22 users, but px notifies only the first 20") {
		t.Errorf("22 mentions: got %q", got)
	}
}

// fixedDirectory gives the same response to every lookup.
type fixedDirectory struct{ list comms.PeopleList }

func (d fixedDirectory) People(context.Context, comms.ListPeople) (comms.PeopleList, error) {
	return d.list, nil
}

func TestInputPromisesNoNotificationToUnreachableAccounts(t *testing.T) {
	for name, eve := range map[string]comms.PeopleList{
		"blocked or deleted":       {Inactive: []string{"eve"}},
		"blocked, for an operator": {People: []comms.Profile{{User: "eve", Blocked: true}}},
		"a stopped bot":            {People: []comms.Profile{{User: "eve", Bot: true, Owner: "bob", Stopped: true}}},
		"only for webhooks":        {People: []comms.Profile{{User: "eve", Bot: true}}},
	} {
		s := stateInRoom("go").Apply(client.People{Room: "go", Users: []string{"eve"}, Count: 1})
		s.Profiles = &people.Cache{}
		if _, err := s.Profiles.Fetch(t.Context(), fixedDirectory{eve}, "eve"); err != nil {
			t.Fatal(err)
		}
		const want = "Notifies nobody. Cannot read messages: eve"
		if got := resolved(t, s, "@eve look", pending.Sight{}).Does; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestWhatCompletesAlsoNotifies(t *testing.T) {
	s := stateInRoom("go").Apply(client.People{Room: "go", Users: []string{"tanaka"}, Count: 1})
	s.Profiles = &people.Cache{}
	if _, err := s.Profiles.Fetch(t.Context(), namedAccounts{"tanaka": "田中 太郎"}, "tanaka"); err != nil {
		t.Fatal(err)
	}
	for _, before := range []string{"", "hi ", "お疲れ様です", "はい。", "はい\u3000", "(", "a=", "مرحبا", "https://example.org/あ", "*"} {
		for _, name := range []string{"@tana", "＠tana", "＠田", "@田中太", "＠田中 太"} {
			word, list := Completions(s, before+name)
			if len(list) != 1 {
				t.Errorf("%q completes to %q, want one name", before+name, list)
			} else if text := strings.TrimSuffix(before+name, word) + list[0]; !atname.Mentions(text, "tanaka") {
				t.Errorf("%q completes to %q, which notifies nobody", before+name, text)
			}
		}
	}
	if _, list := Completions(s, "mail@tana"); list != nil {
		t.Errorf("an email address completes to %q", list)
	}
	if got := resolved(t, s, "/dm 田中太郎 hi", pending.Sight{}).Line; got != "/dm @tanaka hi" {
		t.Errorf("a name without its space: got %q", got)
	}
}

func TestListsOfRoomsAcceptTitles(t *testing.T) {
	s := state.State{}.WithRooms([]comms.Room{{Name: "news"}, {Name: "tea"}, {Name: "c1", Title: "News Tea"}})
	for typed, want := range map[string]string{
		"news tea": "news tea", "#news,#Tea": "news tea", "tea, News Tea": "tea c1", "news-tea other": "c1 other",
	} {
		if got, err := s.FindRooms(typed); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, %v, want %q", typed, got, err, want)
		}
	}
}
