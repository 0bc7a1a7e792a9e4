package command

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestCompletion(t *testing.T) {
	s := stateInRoom("general").WithRooms([]comms.Room{{Name: "go"}, {Name: "games"}})
	s = s.Apply(client.Joined{Room: "rust"}).Open("general")
	s = s.Apply(client.Presence{Room: "general", Joined: []string{"bea"}}).Apply(textMessage("general", "zoe", "bye", 1)).Apply(textMessage("general", "bob", "hi", 2))
	s = s.Update("general", func(r *state.Room) { r.Description = "Tea at four" })
	for text, want := range map[string][]string{
		"b":         {"bob: ", "bea: ", "bob: "},
		"hi b":      {"hi bob ", "hi bea "},
		"hi @be":    {"hi @bea "},
		"/jo":       {"/join "},
		"see #ga":   {"see #games "},
		":wave":     {"👋 "},
		":wave:":    {"👋 "},
		":thanks":   {"🙏 "},
		"/d":        {"/dm ", "/delete "},
		":thumbs":   {"👍 ", "👎 "},
		"hi zo":     {"hi zoe "}, // zoe has left
		"/topic ":   {"/topic Tea at four"},
		"/topic b":  {"/topic bob "},
		"zzz":       {"zzz"},
		"/join g":   {"/join general", "/join games", "/join go"},
		"/notify m": {"/notify mentions"},
		"/msg ru":   {"/msg #rust "},
		"/msg #ru":  {"/msg #rust "},
		"/msg go":   {"/msg go"}, // the user is not in #go
		"/leave r":  {"/leave rust"},
		"/n g":      {"/n general"},
		"/where ga": {"/where games"},
		"/msg go b": {"/msg go bob ", "/msg go bea "},
		"B":         {"bob: ", "bea: "},
		"hi @B":     {"hi @bob ", "hi @bea "},
		"/JO":       {"/join "},
		"see #GA":   {"see #games "},
		"":          {""},
		"thx (b":    {"thx (bob ", "thx (bea "},
		"(@be":      {"(@bea "},
		"\"b":       {"\"bob "},
		"„b":        {"„bob "},
		"'b":        {"'bob "},
		"*be":       {"*bea "},
		"zoe,b":     {"zoe,bob "},
		"(#ga":      {"(#games "},
		"(:wave":    {"(👋 "},
		"don't":     {"don't"},
		"hi (":      {"hi ("},
	} {
		in := lineedit.NewInput(text)
		for i, w := range want {
			if in = Complete(s, in, 1); in.String() != w {
				t.Errorf("%q, Tab %d: %q, want %q", text, i+1, in.String(), w)
			}
		}
	}
}

// The first step backwards selects the last candidate.
func TestCompletionCyclesBackwards(t *testing.T) {
	s := stateInRoom("general").Apply(client.Presence{Room: "general", Joined: []string{"bea", "bill"}})
	in := lineedit.NewInput("hi b")
	for i, step := range []struct {
		by   int
		want string
	}{{1, "bea"}, {1, "bill"}, {1, "bob"}, {-1, "bill"}, {-1, "bea"}, {-1, "bob"}, {1, "bea"}} {
		if in = Complete(s, in, step.by); in.String() != "hi "+step.want+" " {
			t.Errorf("%d: %q, want %s", i, in.String(), step.want)
		}
	}
	if in = Complete(s, lineedit.NewInput("hi b"), -1); in.String() != "hi bob " {
		t.Errorf("back at first: %q", in.String())
	}
}

// The full name is not meant for users to read.
func TestPrivateRoomCompletesToDisplayName(t *testing.T) {
	s := state.State{User: "ada"}.Apply(client.Joined{Room: board}).Apply(client.Joined{Room: "ada+bob"}).Open(board)
	for typed, want := range map[string]string{
		"/part b": "/part board", "/msg #b": "/msg #board ", "see #b": "see #board ", "/part a": "/part ada+bob", "see #a": "see #a",
	} {
		if got := Complete(s, lineedit.NewInput(typed), 1).String(); got != want {
			t.Errorf("%q becomes %q, not %q", typed, got, want)
		}
	}
}

func TestIsPlainWord(t *testing.T) {
	s := office(t)
	for text, want := range map[string]bool{
		"@bo": false, "(＠bo": false, "#g": false, ":ta": false, "/jo": false, "hi @Priya S": false,
		"at 10 :30": true, "score :100": true, ":+1": false,
		"@bob ask al": true, "@bob, al": true, "/dm @bob ask al": true, "/me waves at bo": true, "/dm Priya S": true,
		"@alex m": true, "@Alex m": true, "@alex M": true, "@Alex M": false, "thanks @Alex Wong": false,
	} {
		word, list := Completions(s, text)
		if got := IsPlainWord(s, word, list); got != want || len(list) == 0 {
			t.Errorf("%q with the list %q: got %v for %q, want %v and a list", text, list, got, word, want)
		}
	}
}
