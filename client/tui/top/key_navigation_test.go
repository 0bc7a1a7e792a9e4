package top

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestKeys(t *testing.T) {
	for name, c := range map[string]struct {
		keys string
		open comms.Focus
		wish action
		last string // begins the last line
	}{
		"Enter opens a shard":                 {keys: "Tab Tab Down Down Down Enter", open: comms.Focus{Shard: "s2"}},
		"the slowest room comes first":        {keys: "Tab Tab Tab Enter", open: comms.Focus{Room: "general"}},
		"a reader opens the person":           {keys: "Tab Tab Tab Tab Enter", open: comms.Focus{User: "bob"}},
		"a person's row opens the room":       {keys: "@bob Enter Down Enter", open: comms.Focus{Room: "general"}},
		"a private room does not open":        {keys: "@bob Enter Down Down Enter", open: comms.Focus{User: "bob"}},
		"Esc goes back to the chosen row":     {keys: "Tab Tab Down Down Down Enter Esc Enter", open: comms.Focus{Shard: "s2"}},
		"a room that is not listed is found":  {keys: "/Quiet Enter", open: comms.Focus{Room: "quiet"}},
		"@ finds a person with a room's name": {keys: "/@go Enter", open: comms.Focus{User: "go"}},
		"a typed q does not quit":             {keys: "/q Backspace s1 Enter", open: comms.Focus{Shard: "s1"}},
		"a private room is refused":           {keys: "#a+b Enter", last: "private rooms cannot be looked up"},
		"d asks":                              {keys: "Tab Tab Down Down d", last: "Drain s1 (y/N)?"},
		"y drains":                            {keys: "Tab Tab Down Down d y", wish: action{drain: "s1"}},
		"Enter does not":                      {keys: "Tab Tab Down Down d Enter", last: "Cancelled."},
		"y alone does not":                    {keys: "Tab Tab Down Down y"},
		"d needs a shard":                     {keys: "d", last: "Select a running shard"},
		"d needs one that runs":               {keys: "Tab Tab d", last: "Select a running shard"},
		"q quits":                             {keys: "q", wish: action{quit: true}},
		"Ctrl-C quits while a name is typed":  {keys: "/a Ctrl-C", wish: action{quit: true}},
	} {
		v, _ := badDay(80, 24)
		if got := press(v, c.keys); got != c.wish || v.open != c.open || !strings.HasPrefix(v.lastLine().String(), c.last) {
			t.Errorf("%s: wish %+v on page %+v, above %q", name, got, v.open, v.lastLine())
		}
	}
}

func TestQuestionWarnsOfTheLastShard(t *testing.T) {
	v := &view{width: 80, height: 24, mayDrain: true}
	newScene(1).show(v)
	if press(v, "Down d"); !strings.Contains(v.lastLine().String(), "chat stops") {
		t.Errorf("got %q", v.lastLine())
	}
}

func TestChosenRowStaysWhenTheOrderChanges(t *testing.T) {
	v, s := &view{width: 80, height: 24}, newScene(3)
	s.show(v)
	press(v, "Tab Tab Down")
	s.change = func(r *comms.StatusReport) { roomIn(r, "cats").Behind = 1 }
	s.remove(v.report.Activity.Rooms[1].Shard)
	s.show(v)
	if press(v, "Enter"); v.open.Room != "builds" {
		t.Errorf("%+v is open", v.open)
	}
}
