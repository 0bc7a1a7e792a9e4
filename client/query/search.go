package query

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// The clients' search is state.Search, which their controller advances between key presses. This file advances the same
// search for programs, which wait for each response.

// ParseSearch parses a program's query, with its dates in the zone of now. A from: filter that can be a username is
// never taken for a display name, so that a changed profile cannot change what the program finds.
func ParseSearch(ctx context.Context, s *client.Session, text string, now time.Time) wordsearch.Query {
	for _, value := range wordsearch.AuthorFilters(text) {
		if user, isValid := wordsearch.Username(value); isValid && !strings.EqualFold(value, "me") {
			text = wordsearch.WithAuthor(text, value, "@"+user)
		}
	}
	text, _ = ResolveAuthor(ctx, s, state.State{User: s.User()}, text) // An ambiguous name is a username.
	return wordsearch.Parse(text, now)
}

// RoomsInFilters returns the rooms that the values of in: filters name, and the values that name none. For
// wordsearch.AllRooms, it returns the user's rooms and the public ones.
func RoomsInFilters(ctx context.Context, s *client.Session, names []string) (rooms, unknown []string, err error) {
	st, err := LoadRooms(ctx, s)
	if !slices.Contains(names, wordsearch.AllRooms) {
		rooms, unknown = st.RoomsInFilters(names)
		return rooms, unknown, err
	}
	for _, r := range st.Rooms {
		rooms = append(rooms, r.Name)
	}
	return rooms, nil, err
}

// NewSearch returns a search of some rooms.
func NewSearch(words wordsearch.Query, rooms ...string) *state.Search {
	search := state.NewSearch(words)
	state.State{}.AddRooms(search, rooms...)
	return search
}

// NextPage continues a search with at most limit matches of one room. A room's first request also covers the other rooms
// of its shard, which suffices for a rare word. Later ones do not, so that the other rooms' matches do not pile up.
func NextPage(ctx context.Context, s *client.Session, search *state.Search, part *state.SearchPart, limit int) error {
	q := part.Request(limit, 0)
	if part.Back == math.MaxInt64 {
		q = search.Request(part, limit, 0)
	}
	page, err := s.Search(ctx, q)
	if err == nil {
		search.Take(part, page)
	}
	return err
}

// Newest continues a search until it has the newest matches for which keep is true, at most limit. It skips the rooms
// that the user cannot read.
func Newest(ctx context.Context, s *client.Session, search *state.Search, limit int, keep func(comms.Record) bool) ([]state.Match, error) {
	for part := search.Next(); part != nil && search.Final() < limit; part = search.Next() {
		var since int64
		if len(search.Found) == limit {
			since = search.Found[limit-1].Time
		}
		page, err := s.Search(ctx, search.Request(part, min(limit, comms.MaxPage), min(since, part.Back)))
		switch code := refusal.Code(err); {
		case code == comms.CodeNoRoom, code == comms.CodeNotAllowed:
			search.Fail(part.Room, err.Error())
		case err != nil:
			return nil, err
		default:
			search.Take(part, page)
		}
		found := slices.DeleteFunc(search.Found, func(m state.Match) bool { return !keep(m.Record) })
		search.Found = slices.Delete(found, min(limit, len(found)), len(found))
	}
	return search.Found, nil
}
