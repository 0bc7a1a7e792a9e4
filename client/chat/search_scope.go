package chat

import (
	"context"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file determines the rooms and the author that a search covers.

// publicRoomsAge is how long the queries of a search share one room list. A side pane may stay open for days.
const publicRoomsAge = 5 * time.Second

// publicRooms is the router's room list.
type publicRooms struct {
	rooms   []comms.Room
	pending bool
	at      time.Time // when it arrived
}

// addPublicRooms extends the latest query to the public rooms if it asks for them, as soon as they are listed.
func (s *Search) addPublicRooms() {
	if !s.matches.Public || s.core.session == nil {
		return
	}
	if s.public != nil && (s.public.pending || time.Since(s.public.at) < publicRoomsAge) {
		s.core.st.AddPublicRooms(s.matches.Search, s.public.rooms)
		return
	}
	list, session := &publicRooms{pending: true}, s.core.session
	s.public = list
	s.core.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		rooms, err := command.PublicRooms(ctx, session)
		return func() {
			if s.public != list {
				return
			}
			*list = publicRooms{rooms: rooms, at: time.Now()}
			s.addPublicRooms()
			if err != nil {
				s.public = nil // The next query tries again.
				s.core.Say("cannot list the public rooms, so only yours are searched: %s", s.core.errorText(err))
			}
			if s.isListing(s.matches) {
				s.findMore()
			}
		}
	})
}

// addJoinedRoom extends a listed search of all rooms to a room. A new session can begin a search before it has joined
// all of the user's rooms.
func (s *Search) addJoinedRoom(room string) {
	if m := s.matches; s.isListed() && m.scope != InRoom && m.Query.Rooms == nil {
		s.core.st.AddRooms(m.Search, room)
		if !m.scope.IsList() {
			s.core.st.AddRooms(m.Search, s.core.st.OwnRooms()...) // The closed rooms may have become known too.
		}
		s.refetch(func(ref state.MessageLink) bool { return ref.Room == room }) // The user may have gained access.
		s.findMore()
	}
}

// yourRooms returns the phrase for the scope of a search in all rooms that the user has joined, and perhaps in others.
func yourRooms(st state.State, search *state.Search) string {
	own := len(search.Rooms)
	if search.Public {
		own = len(slices.DeleteFunc(st.OwnRooms(), func(room string) bool { return !slices.Contains(search.Rooms, room) }))
	}
	text := fmt.Sprintf("your %d rooms", own)
	if own == 1 {
		text = "your only room"
	}
	switch others := len(search.Rooms) - own; {
	case search.Bounded:
		return fmt.Sprintf("%s and the first %d other public rooms", text, others)
	case others == 1:
		return text + " and 1 other public room"
	case others > 1:
		return fmt.Sprintf("%s and %d other public rooms", text, others)
	}
	return text
}

// OpenMatch calls show for a search result. It first opens and joins the result's room if the user is not in it.
func (c *Controller) OpenMatch(match state.Match, show ShowFunc) {
	search := c.st.Search // Opening a room would end the search.
	mark, d := c.search.Mark(match, ""), c.input.depart(c.st.Label(match.Room))
	d.AsksForThread = mark.Thread != 0
	c.travel(d, match.Room, mark.Target, show)
	c.st.Search = search
}
