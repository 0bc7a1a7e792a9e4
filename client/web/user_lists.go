package web

import (
	"slices"

	"positivity-exchange/client/state"
	"positivity-exchange/resources/contain"
)

// minSharedUsers is the length from which a list is worth sharing.
const minSharedUsers = 30

// userLists lets pages keep one copy of equal lists of users. A page only ever gets a list that equals its own.
type userLists struct {
	mu     contain.Mutex
	newest map[string]state.Names // by room; "" for State.Owned
}

// share returns another page's copy of a list, if there is one that the caller does not use yet.
func (u *userLists) share(room string, own state.Names) (shared state.Names, isNew bool) {
	if len(own) < minSharedUsers {
		return own, false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	shared = u.newest[room]
	switch {
	case len(shared) == len(own) && &shared[0] == &own[0]:
	case slices.Equal(shared, own):
		return shared, true
	default:
		u.newest[room] = own
	}
	return own, false
}

func (s *session) shareUserLists() {
	s.st.Owned, _ = s.handler.userLists.share("", s.st.Owned)
	for _, r := range s.st.Rooms {
		if users, isNew := s.handler.userLists.share(r.Name, r.Users); isNew {
			s.st = s.st.Update(r.Name, func(r *state.Room) { r.Users = users })
		}
	}
}
