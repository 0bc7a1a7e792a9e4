package command

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// titledRooms returns a state with the user's own and other rooms, most of which are displayed under another name.
func titledRooms() state.State {
	s := stateInRoom("general").WithRooms([]comms.Room{
		{Name: "board"}, {Name: "room-1"}, {Name: "devops"}, {Name: "buero", Title: "Büro München"},
		{Name: "a1", Title: "Twins"}, {Name: "a2", Title: "twins"}, {Name: "old", Title: "Attic", Archived: true},
	})
	for _, room := range [][2]string{
		{"updates", "news"}, {"dev", "開発"}, {"dev-ops", "dev_ops"}, {"square", "Town Square"}, {"room-11", ""}, {board, ""},
		{"jury~aaaaaaaa", ""}, {"jury~bbbbbbbb", ""}, {"mimic", "general"}, {"sales", "مبيعات"},
	} {
		s = s.Apply(client.Joined{Room: room[0]}).Update(room[0], func(r *state.Room) { r.SetTitle(room[1]) })
	}
	return s
}

func TestEveryRouteMatchesARoomsNameAlike(t *testing.T) {
	s := titledRooms()
	for typed, want := range map[string]string{
		"updates": "updates", "開発": "dev", "DEV_OPS": "dev-ops", "devops": "devops", "مبيعات": "sales",
		"town square": "square", "town-square": "square", "TownSquare": "square", "buro munchen": "buero", "room-1": "room-1",
		"news": "updates", "board": board,
	} {
		if got, err := s.FindRoom(typed); got != want || err != nil {
			t.Errorf("a command takes %q for %q, %v; want %s", typed, got, err, want)
		}
		if got, _, err := Find(s, "#"+typed, func(string) bool { return true }); got != want {
			t.Errorf("the finder takes %q for %q, %v; want %s", typed, got, err, want)
		}
		if got := s.Find(state.Query{Text: `x in:"` + typed + `"`}, nil).Rooms; !slices.Equal(got, []string{want}) {
			t.Errorf("in: takes %q for %q, want %s", typed, got, want)
		}
		if _, list := Completions(s, "#"+strings.ReplaceAll(typed, " ", "-")); len(list) == 0 || s.ResolveRoom(list[0]) != want {
			t.Errorf("%q completes to %q, want a name of %s first", typed, list, want)
		}
	}
	if got, _ := s.FindRoom("general"); got != "general" {
		t.Errorf("another room's title displaces #general: got %s", got)
	}
}

func TestTiedRoomNamesAreReported(t *testing.T) {
	s := titledRooms()
	for line, want := range map[string]string{
		"/dm #jury hi":        "use #jury~aaaaaaaa or #jury~bbbbbbbb",
		"/invite @bob #jury":  "several rooms are called #jury",
		"/dm #twins good day": "use #a1 or #a2",
	} {
		if got := resolved(t, s, line, pending.Sight{}); !got.IsRefused || !strings.Contains(got.Does, want) {
			t.Errorf("%s: got %+v, want a refusal with %q", line, got, want)
		}
	}
}

func TestTitlesCompleteToPermanentNames(t *testing.T) {
	for text, want := range map[string]string{"see #開": "#dev ", "これは＃開": "#dev ", "#tow": "#square ", "#dev_": "#dev-ops ", "#new": "#updates "} {
		if _, list := Completions(titledRooms(), text); len(list) == 0 || list[0] != want {
			t.Errorf("%q completes to %q, want %q first", text, list, want)
		}
	}
}

func TestTextWithTwoReadingsAsksForItsRoom(t *testing.T) {
	s := titledRooms().Apply(client.Joined{Room: "board"}).Apply(client.Joined{Room: "town"})
	for line, want := range map[string][]string{
		"/dm #Town Square at noon": {"/dm #town Square at noon", "/dm #square at noon", ""},
		"/dm #board layoffs":       {"/dm #" + board + " layoffs", "/dm #board layoffs", ""},
		"/join board":              {"/join " + board, "/join board", ""},
		"/dm #town hall":           nil,
	} {
		var got []string
		for _, option := range resolved(t, s, line, pending.Sight{}).Options {
			got = append(got, option.Line)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got the options %q, want %q", line, got, want)
		}
	}
	got := resolved(t, titledRooms(), "/dm #board hi", pending.Sight{})
	if len(got.Options) != 3 || slices.ContainsFunc(got.Options, func(o pending.Option) bool { return o.Line == "/dm #board hi" }) {
		t.Errorf("with an unjoined public namesake: got %+v, want a question in which only the full name posts", got)
	}
	if got := resolved(t, titledRooms(), "/dm #Town Square at noon", pending.Sight{}).Line; got != "/dm #square at noon" {
		t.Errorf("a title of two words: got %q", got)
	}
}

func TestStrangersRoomNeverDecidesWhatANameMeans(t *testing.T) {
	const exec = "exec-team~aaaaaaaa"
	for _, c := range []struct {
		own, title, public, line string
		want                     []string // the options, sorted and without Cancel
	}{
		{exec, "Exec Team", "execteam", "/join execteam", []string{"/join " + exec, "/join execteam"}},
		{exec, "", "execteam", "/join execteam", []string{"/join " + exec, "/join execteam"}},
		{board, "Exec Team", "e-xecteam", "/dm #e-xecteam hi", []string{"/dm #" + board + " hi", "/dm #e-xecteam hi"}},
		{exec, "", "exec", "/dm #exec team hi", []string{"/dm #exec team hi", "/dm #" + exec + " hi"}},
		{"square", "Town Square", "town", "/dm #town square is closed", []string{"/dm #square is closed", "/dm #town square is closed"}},
		{"updates", "News", "news", "/join news", []string{"/join news", "/join updates"}},
		{"square", "Town Square", "town", "/dm #town hall is closed", nil},
		{"town", "Town Square", "town-square", "/dm #town square is closed", nil},
		{exec, "Exec Team", "execteam", "/join " + exec, nil},
	} {
		s := stateInRoom("general").Apply(client.Joined{Room: c.own, Title: c.title})
		if got := (Resolver{State: s}).Resolve(c.line, pending.Sight{}); got.Waits() != (c.want != nil) {
			t.Errorf("%s, without the list of rooms: got %+v, want a lookup only before a question", c.line, got)
		}
		s = s.WithRooms([]comms.Room{{Name: c.public}})
		intent := resolved(t, s, c.line, pending.Sight{})
		var got []string
		for _, option := range intent.Options {
			if option.Line != "" {
				got = append(got, option.Line)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, c.want) || intent.Line != c.line {
			t.Errorf("%s: got %q with the options %q, want the same line with %q", c.line, intent.Line, got, c.want)
		}
		if got := s.ResolveRoom(c.public); got != c.public {
			t.Errorf("a script takes %s for %s", c.public, got)
		}
	}
}

func TestUnopenedRoomOfTheAccountIsNotDisplacedByAPrivateOne(t *testing.T) {
	s := stateInRoom("general").Apply(client.Joined{Room: board}).WithPersonal([]comms.Fact{roomlist.Entry{Room: "board", IsListed: true}.Fact()})
	if got := (Resolver{State: s}).resolvePost("board", "hi"); got.Lookup != pending.LookUpRooms.Of("") {
		t.Errorf("without the list of rooms: got %+v, want a lookup", got)
	}
	s = s.WithRooms([]comms.Room{{Name: "board"}})
	if got := resolved(t, s, "/dm #board hi", pending.Sight{}); len(got.Options) != 3 {
		t.Errorf("got %+v, want a question about two rooms", got)
	}
	if got, _ := s.FindRoom("board"); got != "board" {
		t.Errorf("a command takes board for %s", got)
	}
}

func TestVoicingMarksDistinguishTitles(t *testing.T) {
	s := stateInRoom("general").WithRooms([]comms.Room{{Name: "bus", Title: "バス"}, {Name: "pass", Title: "パス"}})
	for typed, want := range map[string]string{"バス": "bus", "パス": "pass", "ﾊﾟｽ": "pass"} {
		if got, err := s.FindRoom(typed); got != want {
			t.Errorf("%s: got %q, %v; want %s", typed, got, err, want)
		}
	}
}

func TestDirectoryBeginsWithRoomsToJoin(t *testing.T) {
	var names []string
	for _, r := range Directory(titledRooms(), "") {
		names = append(names, r.Name)
	}
	const want = "board buero devops room-1 a1 a2 dev-ops general mimic updates room-11 square sales dev old"
	if got := strings.Join(names, " "); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestTitleThatMovesWhileTheUserTypesAsks(t *testing.T) {
	s := stateInRoom("general").Apply(client.Joined{Room: board, Title: "Alpha"}).Apply(client.Joined{Room: "misc"})
	for _, change := range [][2]string{{board, "Omega"}, {"misc", "Alpha"}} {
		fact := comms.Fact{Key: comms.FactTitle, Value: change[1]}
		s = s.Apply(client.Message{Room: change[0], Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Fields: fact.Fields()}})
	}
	if got := resolved(t, s, "/dm #Alpha layoffs", pending.Sight{}); s.ResolveRoom("Alpha") != "misc" || len(got.Options) != 3 {
		t.Errorf("got %+v, want a question about two rooms", got)
	}
}

func TestTextForAnotherRoomIsConfirmedWhileOffline(t *testing.T) {
	offline := Resolver{State: stateInRoom("general").Apply(client.Joined{Room: "tea"}).Apply(client.Joined{Room: board}), IsOffline: true}
	for name, options := range map[string]int{"tea": 1, "board": 1, board: 0} {
		if got := offline.resolvePost(name, "hi"); len(got.Options) != options {
			t.Errorf("#%s: got %+v, want %d options", name, got, options)
		}
	}
}
