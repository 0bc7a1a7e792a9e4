package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

func stateWithManyUsers() state.State {
	var users []string
	for i := range 54 {
		users = append(users, fmt.Sprintf("user%02d", i))
	}
	return chatState().Apply(client.Presence{Room: "general", Joined: users})
}

func TestListGetsKeysOnlyAfterAnArrowOrAClick(t *testing.T) {
	click := func(a *app) {
		a.handleTerminalEvent(tcell.NewEventMouse(5, a.list.top+1, tcell.Button1, tcell.ModNone))
	}
	key := func(key tcell.Key) func(*app) { return func(a *app) { press(a, key) } }
	for name, c := range map[string]struct {
		act           func(*app)
		draft, filter string
	}{
		"at once":       {act: func(*app) {}, draft: "user4"},
		"after PgUp":    {act: key(tcell.KeyPgUp), draft: "user4"},
		"after Down":    {act: key(tcell.KeyDown), filter: "user4"},
		"after Up":      {act: key(tcell.KeyUp), filter: "user4"},
		"after a click": {act: click, filter: "user4"},
		"in a draft of several lines": {draft: "user4\n", act: func(a *app) {
			a.insert("\n")
			press(a, tcell.KeyUp)
		}},
	} {
		a, s := newTestApp(t, 80, 24, stateWithManyUsers())
		defer s.Fini()
		a.typed("/users\n")
		a.draw()
		c.act(a)
		a.typed("user4")
		a.draw()
		if draft, filter := a.st.Draft().String(), a.list.filter.String(); draft != c.draft || filter != c.filter {
			t.Errorf("%s: got the draft %q and the filter %q, want %q and %q", name, draft, filter, c.draft, c.filter)
		}
		if isFiltered := strings.Contains(dump(s), "\n user40"); isFiltered != (c.filter != "") {
			t.Errorf("%s: the screen is\n%s", name, dump(s))
		}
	}
}

func TestListCoversNoMessageAndFitsAnyScreen(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {160, 45}, {40, 10}, {12, 6}, {3, 5}, {1, 1}} {
		a, s := newTestApp(t, size[0], size[1], stateWithManyUsers())
		defer s.Fini()
		a.typed("/users\n")
		a.applySessionEvent(testMessage("general", "bob", "the newest", a.st.Current().Last+1))
		a.draw()
		if size[0] >= 40 && !strings.Contains(dump(s), "the newest") {
			t.Errorf("%v: the newest message is hidden:\n%s", size, dump(s))
		}
		press(a, tcell.KeyDown)
		for range 60 {
			press(a, tcell.KeyPgDn)
			a.draw()
		}
		if size[0] >= 40 && !strings.Contains(dump(s), "\n user53") {
			t.Errorf("%v: the last row is out of reach:\n%s", size, dump(s))
		}
	}
}

func TestPrintedListIsIndentedAndShownOnceBesideAThread(t *testing.T) {
	a, s := newTestApp(t, 160, 45, chatState())
	defer s.Fini()
	a.typed("/thread #1\n/set clock\n")
	a.draw()
	if screen := dump(s); strings.Count(screen, "/set clock") != 1 {
		t.Errorf("want the item once:\n%s", screen)
	}
	a.chat.Tell(a.st.ListItem(strings.Repeat("word ", 30)))
	rows := a.view().ThreadRows(a.st.Current(), a.drawn.thread)
	if last := rows[len(rows)-1].Cells; last[3].Text != " " || last[4].Text != "w" {
		t.Errorf("an item's further rows are not indented by 4 columns: %v", last)
	}
}
