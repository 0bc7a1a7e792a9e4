package attention

import (
	"reflect"
	"slices"
	"strconv"
	"testing"

	"positivity-exchange/comms"
)

func TestReaderFollowsTheAccountsSettings(t *testing.T) {
	got := NewReader("ada", map[string]string{
		FactKeywords: `["on fire", "a \"b\"", " "]`, "ignore.eve": "yes", "ignore.bob": "",
		"joined.oncall": "2:0", "joined.design": "left", "room.board~k3f9q2x7": "yes",
	}, true)
	want := Reader{
		User: "ada", Words: []string{"on fire", `a "b"`}, Rooms: []string{"oncall"}, Ignored: []string{"eve"}, IsPrivateServer: true,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func FuzzKeywords(f *testing.F) {
	f.Add(`["a", "b`)
	f.Add(`, "\u00e9"]`)
	f.Fuzz(func(t *testing.T, text string) {
		if words := Keywords(text); len(words) > comms.MaxUnreadWords || slices.Contains(words, "") {
			t.Errorf("%q has the keywords %q", text, words)
		}
		want := []string{"x" + text, "y"}
		if got := Keywords("[" + strconv.Quote(want[0]) + `, "y"]`); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestLevels(t *testing.T) {
	toTeam := func(teams comms.Teams) comms.Record {
		rec := message(2, "bob", "@oncall @design")
		rec.Fields = rec.Fields.WithTeams(teams)
		return rec
	}
	everyone := message(2, "bob", "@channel")
	everyone.Fields = everyone.Fields.WithEveryone()
	for name, c := range map[string]struct {
		rec              comms.Record
		notifies, counts string // x at the levels always, all, the default, mentions and none
	}{
		"ordinary message":       {message(2, "bob", "hi"), "x....", "....."},
		"own message":            {message(2, "ada", "hi"), ".....", "....."},
		"reply in a thread":      {inThread(reply(2, "bob", "kim", "hi")), ".....", "....."},
		"mention":                {message(2, "bob", "@ada"), "xxxx.", "xxxxx"},
		"keyword":                {message(2, "bob", "Release!"), "xxxx.", "xxxxx"},
		"team":                   {toTeam(comms.Teams{Small: []string{"design", "oncall"}}), "xxxx.", "xxxxx"},
		"large team":             {toTeam(comms.Teams{Large: []string{"oncall"}}), "xxxx.", "xxxxx"},
		"another team":           {toTeam(comms.Teams{Small: []string{"design"}}), "x....", "....."},
		"a room that is no team": {toTeam(comms.Teams{}), "x....", "....."},
		"@channel":               {everyone, "xxxx.", "xxxx."},
	} {
		ada, marks := Reader{User: "ada", Words: []string{"release"}, Rooms: []string{"oncall"}}, map[bool]string{false: ".", true: "x"}
		notifies, counts := "", ""
		for _, level := range []string{LevelAlways, LevelAll, "", LevelMentions, LevelNone} {
			reason := ada.ReasonAt(level, c.rec, false)
			notifies += marks[Notifies(reason, level)]
			counts += marks[Counts(reason, level)]
		}
		if notifies != c.notifies || counts != c.counts {
			t.Errorf("%s: notifies at %s and counts at %s, want %s and %s", name, notifies, counts, c.notifies, c.counts)
		}
	}
}
