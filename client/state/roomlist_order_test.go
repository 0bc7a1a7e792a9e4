package state

import (
	"strings"
	"testing"

	"positivity-exchange/client"
)

// stateWithRoomList returns a state with four joined rooms and two conversations.
func stateWithRoomList() State {
	st := State{User: "ada"}
	for _, room := range []string{"general", "go", "music", "tea", "ada+bob", "ada+mia"} {
		st = st.Apply(client.Joined{Room: room, Users: []string{"ada"}, Count: 1})
	}
	return st.Open("go")
}

func names(l RoomList) string {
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
		if got := names(stateWithRoomList().Open(c.open).Move(c.to).RoomList); got != c.want {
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
		if got := names(st.RoomList); got != want {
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
	if st.NewFirst = false; names(st.RoomList) != "go general music tea ada+bob ada+mia" {
		t.Errorf("the order is %s", names(st.RoomList))
	}
}
