package state

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// stateWithRoomList returns a state with four joined rooms and two conversations.
func stateWithRoomList() State {
	st := State{User: "ada"}
	for _, room := range []string{"general", "go", "music", "tea", "ada+bob", "ada+mia"} {
		st = st.Apply(client.Joined{Room: room, Users: []string{"ada"}, Count: 1})
	}
	return st.Open("go")
}

func names(l State) string {
	var all []string
	for _, r := range l.Mine() {
		all = append(all, r.Name)
	}
	return strings.Join(all, " ")
}

func TestMoveActiveRoom(t *testing.T) {
	for name, c := range map[string]struct {
		open string
		to   int
		want string
	}{
		"to the top":                    {"tea", 1, "tea general go music ada+bob ada+mia"},
		"down":                          {"general", 3, "go music general tea ada+bob ada+mia"},
		"to where it is":                {"go", 2, "general go music tea ada+bob ada+mia"},
		"below the rooms":               {"go", 99, "general music tea go ada+bob ada+mia"},
		"above the top":                 {"go", -1, "go general music tea ada+bob ada+mia"},
		"a conversation, to the top":    {"ada+mia", 1, "general go music tea ada+mia ada+bob"},
		"a room that one only looks at": {"other", 1, "general go music tea other ada+bob ada+mia"},
	} {
		if got := names(stateWithRoomList().Open(c.open).Move(c.to)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// Rooms with mentions come first, then other unread rooms, each in the user's order. A room keeps its position while
// it is open.
func TestUnreadRoomsSortFirst(t *testing.T) {
	st := stateWithRoomList()
	st.NewFirst = true
	see := func(when, want string) {
		t.Helper()
		if got := names(st); got != want {
			t.Errorf("%s: %s, want %s", when, got, want)
		}
	}
	see("nothing is new", "general go music tea ada+bob ada+mia")
	st = st.Apply(textMessage("music", "bob", "hello", 1)).Apply(textMessage("tea", "bob", "@ada tea?", 1)).Apply(textMessage("ada+mia", "mia", "hi", 1))
	see("a mention", "tea music general go ada+mia ada+bob")
	st = st.Open("music").Shown([]uint64{1})
	see("it is read", "tea music general go ada+mia ada+bob")
	st = st.Open("general")
	see("it is left", "tea general go music ada+mia ada+bob")
}

func TestMoveUsesManualOrderWhileUnreadSortFirst(t *testing.T) {
	st := stateWithRoomList().Apply(textMessage("music", "bob", "hello", 1)).Open("general")
	st.NewFirst = true
	st = st.Move(st.ActivePosition() + 1)
	if st.NewFirst = false; names(st) != "go general music tea ada+bob ada+mia" {
		t.Errorf("the order is %s", names(st))
	}
}

func TestStarsAndAlphabeticalOrder(t *testing.T) {
	star := func(room string) comms.Fact { return comms.Fact{Key: comms.FactStar + room, Value: "yes"} }
	byName := comms.Fact{Key: comms.FactOrder, Value: "name"}
	for name, c := range map[string]struct {
		facts []comms.Fact
		want  string
	}{
		"own order":    {nil, "general go music tea art ada+bob ada+mia abe+ada"},
		"stars":        {[]comms.Fact{star("ada+mia"), star("tea")}, "tea ada+mia general go music art ada+bob abe+ada"},
		"alphabetical": {[]comms.Fact{byName}, "art general go music tea abe+ada ada+bob ada+mia"},
		"both":         {[]comms.Fact{byName, star("ada+mia"), star("tea")}, "ada+mia tea art general go music abe+ada ada+bob"},
	} {
		st := stateWithRoomList().Take("art").Take("abe+ada").WithPersonal(c.facts)
		if got := names(st); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
		st.Personal = st.Personal.Remembered()
		if got := names(st); got != c.want {
			t.Errorf("%s, during a new login: %s, want %s", name, got, c.want)
		}
	}
	st := stateWithRoomList().WithFact(star("tea")).WithFact(star("go"))
	if got, want := names(st.Move(st.ActivePosition()+9)), "tea go general music ada+bob ada+mia"; got != want {
		t.Errorf("after moving a starred room down: %s, want %s", got, want)
	}
}

func TestIdleConversationIsHiddenUntilItMatters(t *testing.T) {
	const room = "ada+bob"
	for name, c := range map[string]struct {
		change func(State) State
		listed bool
	}{
		"nothing happens": {func(s State) State { return s }, false},
		"it is open":      {func(s State) State { return s.Open(room) }, true},
		"a new message":   {func(s State) State { return s.Apply(textMessage(room, "ada", "hi", 2)) }, true},
		"a star":          {func(s State) State { return s.WithFact(comms.Fact{Key: comms.FactStar + room, Value: "yes"}) }, true},
		"a draft in a closed thread": {func(s State) State {
			return s.Update(room, func(r *Room) { r.setOtherDraft(1, r.Draft.Set("dear bob")) })
		}, true},
		"an old unread message": {func(s State) State {
			return s.Apply(textMessage(room, "bob", "hi", 1))
		}, true},
	} {
		st := stateWithRoomList()
		st.Now = time.UnixMilli(17)
		st = c.change(st.WithFact(st.IdleFact(comms.Marks{room: {Read: 1}})))
		if got := strings.Contains(names(st), room); got != c.listed {
			t.Errorf("%s: listed is %t", name, got)
		}
	}
}

func TestCountIsCapped(t *testing.T) {
	for n, want := range map[int]string{1: "1", 99: "99", 100: "99+"} {
		if got := Count(n); got != want {
			t.Errorf("Count(%d) = %q, want %q", n, got, want)
		}
	}
}

func TestRoomsAreInNaturalOrderUntilOneIsMoved(t *testing.T) {
	st := State{User: "ada"}.Restore(Saved{})
	for _, room := range []string{"team-10", "ada+mia", "team-9", "x", "team", "team-08", "ada+bob", "board~k3f9q2x7"} {
		st = st.Take(room)
	}
	st = st.Update("x", func(r *Room) { r.SetTitle("Éclair") })
	see := func(when, want string) {
		t.Helper()
		for _, got := range []string{names(st), names(State{}.Restore(st.Save()))} {
			if got != want {
				t.Errorf("%s: %s, want %s", when, got, want)
			}
		}
	}
	see("at first", "board~k3f9q2x7 x team team-08 team-9 team-10 ada+bob ada+mia")
	st = st.Open("team")
	st = st.Move(st.ActivePosition() - 1).Take("art")
	see("after a move", "board~k3f9q2x7 team x team-08 team-9 team-10 art ada+bob ada+mia")
	st = State{}.Restore(Saved{Rooms: map[string]SavedRoom{"b": {Joined: true, Place: 1}, "a": {Joined: true, Place: 2}}})
	see("as an older version has saved it", "b a")
}
