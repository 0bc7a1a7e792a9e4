package chat

import (
	"slices"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// A search that asked one shard after another would take longer with every added machine. This file asks a few at once.

// maxSearchedShards is how many shards a search asks at once.
const maxSearchedShards = 4

// searchRound is a set of concurrent requests, each for another shard.
type searchRound struct {
	Parts []*state.SearchPart // one for each request

	search   *state.Search
	answered map[string]bool // the rooms whose pages were taken
}

// newSearchRound returns a round that asks the shard of first, and other shards that are known to respond.
func newSearchRound(st state.State, search *state.Search, first *state.SearchPart, since int64, timedOut TimedOutShards) *searchRound {
	round := &searchRound{Parts: []*state.SearchPart{first}, search: search, answered: map[string]bool{}}
	isKnown := func(shard string) bool { return shard != "" && shard != shardOfUnjoinedRooms }
	shards := []string{shardOf(st, first.Room)}
	if !isKnown(shards[0]) { // It may be any of the others, and a shard runs one search of a user at a time.
		return round
	}
	for _, part := range search.Companions(first) {
		shard := shardOf(st, part.Room)
		responds := isKnown(shard) && timedOut[shard] == "" && st.IsReachable(part.Room)
		if responds && part.Back >= since && len(shards) < maxSearchedShards && !slices.Contains(shards, shard) {
			shards, round.Parts = append(shards, shard), append(round.Parts, part)
		}
	}
	return round
}

// Take adds a response to the results. If rooms have moved, two responses may cover the same room. It then drops the
// second, whose other rooms the next round searches.
func (r *searchRound) Take(part *state.SearchPart, page comms.SearchPage) {
	rooms := []string{part.Room}
	for _, also := range page.Also {
		rooms = append(rooms, also.Room)
	}
	if slices.ContainsFunc(rooms, func(room string) bool { return r.answered[room] }) {
		return
	}
	for _, room := range rooms {
		r.answered[room] = true
	}
	r.search.Take(part, page)
}
