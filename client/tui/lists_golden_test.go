package tui

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// manyRoomsState returns a state with rooms of all kinds whose messages mention the ring.
func manyRoomsState() state.State {
	st := chatState()
	for i, said := range []struct{ room, user, text string }{
		{"go", "bob", "the ring is broken since your last commit, ada: it moves all partitions when a single shard joins"},
		{"build-frontend-east", "eve", "deployed, with the new ring"},
		{"build-frontend-west", "eve", "deployed, with the old ring, @ada"},
		{"board~k3f9q2x7", "margaret", "who pays for the ring?"},
		{"ada+bob", "bob", "/me calls, but nobody hears the ring"},
		{"music", "a-name-that-is-longer-than-its-pl", strings.Repeat("la ", 60) + "ring " + strings.Repeat("la ", 20)},
		{"general", "zoe", "ada, one\ntwo\nring\nfour"},
	} {
		if st.Room(said.room) == nil || !st.Room(said.room).Joined {
			st = st.Apply(client.Joined{Room: said.room, Users: []string{"ada"}, Count: 1})
		}
		m := client.Message{Room: said.room, Record: comms.Record{Kind: comms.KindMessage, Seq: st.Room(said.room).Last + 1, User: said.user, ID: fmt.Sprint("r", i), Time: noon.AddDate(0, -i/3, 0).UnixMilli() + int64(i), Content: said.text}}
		st = st.Apply(m)
	}
	return st
}

// TestLists compares the list overlays with golden files, at several window sizes.
func TestLists(t *testing.T) {
	far := manyRoomsState()
	for i := range 20 { // rooms without loaded messages
		far = far.Apply(client.Joined{Room: fmt.Sprint("team-", i), Head: comms.Position{Seq: 9}})
	}
	for name, list := range map[string]struct {
		st    state.State
		typed string
	}{
		"find": {manyRoomsState(), "/find ring\n"}, "unsearched": {far, "/find ring\n"}, "mentions": {manyRoomsState(), "/mentions\n"}, "help": {manyRoomsState(), "?"},
	} {
		var screens strings.Builder
		for _, size := range [][2]int{{44, 22}, {80, 24}, {120, 35}, {200, 35}} {
			a, s := newTestApp(t, size[0], size[1], list.st)
			a.draw()
			a.typed(list.typed)
			a.draw()
			fmt.Fprintf(&screens, "%d x %d\n%s\n", size[0], size[1], dump(s))
			s.Fini()
		}
		golden(t, "testdata/list-"+name+".txt", screens.String())
	}
}
