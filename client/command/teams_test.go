package command

import (
	"context"
	"fmt"
	"maps"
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
	"positivity-exchange/resources/contain"
)

// withTeams returns the office with the members of its room, of the teams #design, #all and #bob, and of #desk.
func withTeams(t *testing.T) state.State {
	s := office(t).WithRooms([]comms.Room{
		{Name: "design", Title: "Gestaltung", Team: true}, {Name: "all", Team: true}, {Name: "bob", Team: true}, {Name: "desk"},
	})
	var crowd []string
	for i := range atname.Max + 2 {
		crowd = append(crowd, fmt.Sprintf("u%03d", i))
	}
	for room, users := range map[string][]string{"go": {"ada", "bob"}, "design": {"ada", "bob", "zoe"}, "all": crowd, "bob": {"zoe"}} {
		list := state.Members{Users: users, Size: len(users), IsLoaded: true}
		s = s.WithMemberList(state.MembersQuery{Room: room}, list, time.Time{})
	}
	return s
}

func TestTeamsComplete(t *testing.T) {
	public, onPublicServer := withTeams(t), withTeams(t)
	onPublicServer.Server.Private = false
	for name, c := range map[string]struct {
		st   state.State
		text string
		want []string
	}{
		"by name":            {public, "hi @design", []string{"@design "}},
		"by part of a name":  {public, "@des", []string{"@design "}},
		"by part of a title": {public, "＠gest", []string{"@design "}},
		"also a username":    {public, "@bob", []string{"@bob "}},
		"no team":            {public, "@desk", nil},
		"as an argument":     {public, "/dm @design", nil},
		"on a public server": {onPublicServer, "@design", nil},
	} {
		if _, got := Completions(c.st, c.text); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestInputTellsWhomAMessageNotifiesAndAdds(t *testing.T) {
	public := withTeams(t)
	private := public.Apply(client.Joined{Room: board}).Open(board).Update(board, func(r *state.Room) { r.Readers = state.Names{"ada", "zoe"} })
	inTeam := public.Apply(client.Joined{Room: "design", Team: true}).Open("design")
	withNewcomer := inTeam.Apply(client.People{Room: "design", Users: []string{"cy"}, Count: 1}).Open("go")
	for _, c := range []struct {
		st         state.State
		text, want string
	}{
		{public, "@design: look", "Notifies 2 members of #design. Adds to the room: zoe"},
		{withNewcomer, "@design", "Notifies 3 members of #design. Adds to the room: cy, zoe"},
		{private, "@design", "Notifies 1 member of #design"},
		{public, "@bob-", "Notifies bob and 1 member of #bob. Adds to the room: zoe"},
		{public, "@all look", "Notifies 102 members of #all, with the limits of @channel. Adds 102 users to the room"},
		{inTeam, "@ps42 look", "Notifies Priya Sharma (ps42). Adds to the team @design: Priya Sharma (ps42)"},
		{public, "`@design` look", ""},
		{public, "> @design look", ""},
		{public, "@desk", ""},
	} {
		if got := resolved(t, c.st, c.text, pending.Sight{}).Does; got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
	crowd := "@" + strings.Join(public.MembersOf("all").Users, " @")
	if got := resolved(t, public, crowd, pending.Sight{}).Does; !strings.Contains(got, "of 102 names, those after the first 100") {
		t.Errorf("102 mentions: got %q", got)
	}
}

// withNamesakes returns a room of the office with display names that resemble other names.
func withNamesakes(tb testing.TB) state.State {
	accounts := namedAccounts{
		"priya": "Priya Patel", "psharma": "Priya Sharma", "s1": "Sam Lee", "s2": "Sam Lee", "jg": "José García", "bob": "bob please",
		"ob": "Pat O'Brien", "jr": "J. R. Smith", "tanaka": "田中 太郎", "eve": "Design", "mal": "design please", "iv": "Иван",
	}
	users := slices.Sorted(maps.Keys(accounts))
	s := office(tb).Apply(client.People{Room: "go", Users: users, Count: len(users)}).WithRooms([]comms.Room{{Name: "design", Team: true}})
	s.Profiles = &people.Cache{}
	if _, err := s.Profiles.Fetch(tb.Context(), accounts, users...); err != nil {
		tb.Fatal(err)
	}
	return s
}

func TestEnterReplacesDisplayNamesOrAsks(t *testing.T) {
	r := Resolver{State: withNamesakes(t), Zone: time.UTC, IsOffline: true}
	for typed, want := range map[string]string{ // A question is written as its options.
		"ask @José García about it":        "ask @jg about it",
		"@jose garcia, (@Pat O'Brien)!":    "@jg, (@ob)!",
		"*@José García's* plan":            "*@jg's* plan",
		"@José García- and @J. R. Smith.":  "@jg- and @jr.",
		"＠田中太郎さん":                          "@tanakaさん",
		"@Иван @Иванов":                    "@iv @Иванов",
		"@Priya Patel knows":               "@priya knows",
		"/reply #6 @José García knows":     "/reply #6 @jg knows",
		"/topic ask @José García":          "/topic ask @José García",
		"`@José García` x@José García":     "`@José García` x@José García",
		"@José García-López @José\nGarcía": "@José García-López @José\nGarcía",
		"> @José García\n@José García":     "> @José García\n@jg",
		"@bob please look":                 "@bob please look",
		"@Design, look":                    "@Design, look",
		"@Priya Sharma: hi @José García":   "@psharma: hi @jg | @Priya Sharma: hi @jg",
		"@José García @Sam Lee?":           "@jg @s1? | @jg @s2? | @jg @Sam Lee?",
		"@design please look":              "@mal look | @eve please look | @design please look",
	} {
		intent := r.Resolve(typed, pending.Sight{})
		got := intent.Line
		if intent.Options != nil {
			var lines []string
			for _, option := range intent.Options[:len(intent.Options)-1] {
				lines = append(lines, option.Line)
			}
			got = strings.Join(lines, " | ")
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}

func FuzzAnswersAboutNamesEnd(f *testing.F) {
	f.Add("@Sam Lee @Priya Sharma ＠田中 太郎@José García")
	f.Add("/reply @Sam Lee's `@Sam Lee`")
	r := Resolver{State: withNamesakes(f), Zone: time.UTC, IsOffline: true}
	f.Fuzz(func(t *testing.T, typed string) {
		intent := r.Resolve(typed, pending.Sight{})
		for asked := 0; strings.HasPrefix(intent.Does, "Whom do you mean"); asked++ {
			if asked > len(typed) {
				t.Fatalf("%q: the questions do not end", typed)
			}
			intent = r.Continue(intent, intent.Options[0])
		}
		if intent.Does == contain.ErrPanic.Error() {
			t.Errorf("%q: %s", typed, intent.Does)
		}
	})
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
