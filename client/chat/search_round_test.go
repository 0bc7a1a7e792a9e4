package chat

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// searchOnShards returns a search in the rooms r0, r1 and so on, which the named shards serve.
func searchOnShards(shards ...string) (st state.State, search *state.Search) {
	for i, shard := range shards {
		room := fmt.Sprint("r", i)
		st = st.Take(room).Apply(client.Joined{Room: room}).Apply(client.RoomLink{Room: room, State: client.LinkUp, Shard: shard})
	}
	return st, st.Find(state.Query{Text: "tea"}, st.InRooms())
}

func TestSearchAsksAFewShardsAtOnce(t *testing.T) {
	for shards, want := range map[string]string{
		"a,a,a":       "r0",
		"a,b,a,c,b":   "r0 r1 r3",
		"a,b,c,d,e,f": "r0 r1 r2 r3",
		"a,silent,b":  "r0 r2",
		"a,,b":        "r0 r2",
		",a,b":        "r0",
	} {
		st, search := searchOnShards(strings.Split(shards, ",")...)
		var rooms []string
		for _, part := range newSearchRound(st, search, search.Next(), 0, TimedOutShards{"silent": "timeout"}).Parts {
			rooms = append(rooms, part.Room)
		}
		if got := strings.Join(rooms, " "); got != want {
			t.Errorf("shards %s: got requests for %s, want %s", shards, got, want)
		}
	}
}

func TestSearchListsAMatchOnceIfItsRoomHasMoved(t *testing.T) {
	st, search := searchOnShards("a", "b")
	round := newSearchRound(st, search, search.Next(), 0, nil)
	pageOf := func(room string, also ...comms.SearchPage) comms.SearchPage {
		match := comms.Record{Kind: comms.KindMessage, Seq: 2, User: "bob", Content: "tea"}
		return comms.SearchPage{Room: room, From: 1, Records: []comms.Record{match}, Also: also}
	}
	round.Take(round.Parts[0], pageOf("r0", pageOf("r1")))
	round.Take(round.Parts[1], pageOf("r1", pageOf("r0")))
	if len(search.Found) != 2 || search.Next() != nil {
		t.Errorf("got %d matches and the open part %v, want 2 and none", len(search.Found), search.Next())
	}
}
