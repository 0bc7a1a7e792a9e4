package query

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
	"positivity-exchange/resources/contain"
)

// This file lets a program see a user's rooms as a chat client does.

// LoadRooms returns a state that has the public rooms and, for an account, its settings and its own rooms. It joins no
// room, so the user does not appear online.
func LoadRooms(ctx context.Context, s *client.Session) (st state.State, err error) {
	st.User, st.Server, st.Since = s.User(), s.Server(), time.Now()
	st.Profiles, st.ByName = &people.Cache{}, true
	if s.Own() {
		if st, err = withOwnRooms(ctx, s, st); err != nil {
			return st, err
		}
	}
	if st.Server.External {
		return st, nil
	}
	public, err := Rooms(ctx, s.Rooms, "")
	return st.WithRooms(public), err
}

// withOwnRooms adds the account's settings and rooms to st, with the titles of the private rooms.
func withOwnRooms(ctx context.Context, s *client.Session, st state.State) (state.State, error) {
	facts, err := s.Facts(ctx, comms.PersonalRoom(s.User()))
	if err != nil && refusal.Code(err) != comms.CodeNoRoom { // A new account has no personal room.
		return st, err
	}
	st = st.WithPersonal(facts)
	closed := st.Rooms
	st.Rooms = nil
	names := slices.Sorted(maps.Keys(st.Personal.ListedRooms()))
	failures := make([]error, len(names))
	var requests sync.WaitGroup
	for i, name := range names {
		r := &state.Room{Name: name, Place: i + 1, Level: st.Personal.Level(name)}
		st.Rooms = append(st.Rooms, r)
		if comms.IsPrivate(name) && !state.IsConversation(name) {
			requests.Go(func() {
				defer contain.Guard(ctx)
				failures[i] = loadPrivateRoom(ctx, s, r)
			})
		}
	}
	requests.Wait()
	if err := cmp.Or(failures...); err != nil {
		return st, err
	}
	st.Rooms = append(st.Rooms, closed...)
	var recipients state.Names
	for _, r := range st.Rooms {
		recipients = recipients.With(st.Recipients(r.Name)...)
	}
	for users := range slices.Chunk(recipients, comms.MaxPage) {
		if _, err := st.Profiles.Fetch(ctx, s, users...); !IsAnswered(err) {
			return st, err
		}
	}
	return st, nil
}

// loadPrivateRoom sets a room's title, or a group's members. A room that rejects the user gets neither.
func loadPrivateRoom(ctx context.Context, s *client.Session, r *state.Room) error {
	facts, err := s.Facts(ctx, r.Name)
	if !IsAnswered(err) {
		return err
	}
	members := group.Members(r.Name, roles.In(facts))
	r.Group = state.Group{Members: members, Owned: members == nil}
	for _, fact := range facts {
		switch fact.Key {
		case comms.FactTitle:
			r.SetTitle(fact.Value)
		case comms.FactArchived:
			r.Archived = fact.Value != ""
		}
	}
	return nil
}
