package chat

import (
	"context"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// FindBots loads the bots among the members of the active room into st, if the room is private and its members may
// have changed. It passes each new notice about them to announce.
func FindBots(st *state.State, effects *Effects, s *client.Session, announce func(room, notice string)) {
	r := st.Current()
	if !comms.IsPrivate(r.Name) || !r.In() || r.Bots.Asked == r.Bots.Changes {
		return
	}
	room, asked, profiles := r.Name, r.Bots.Changes, st.Profiles
	*st = st.Update(room, func(r *state.Room) { r.Bots.Asked = asked })
	effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		bots, err := loadBots(ctx, s, profiles, room)
		return func() {
			r := st.Room(room)
			if err != nil || r == nil || r.Bots.Asked != asked {
				return
			}
			notices := people.BotNotices(bots)
			for _, notice := range notices {
				if !slices.Contains(r.Bots.Notices, notice) {
					announce(room, notice)
				}
			}
			*st = st.Update(room, func(r *state.Room) { r.Bots.Notices = notices })
		}
	})
}

// loadBots returns the bots among the members of a private room.
func loadBots(ctx context.Context, s *client.Session, profiles *people.Cache, room string) ([]comms.Profile, error) {
	if state.IsConversation(room) {
		return profiles.Bots(ctx, s, comms.RoomTitle(room, s.User()))
	}
	facts, err := s.Facts(ctx, room)
	if err != nil {
		return nil, err
	}
	var members []string
	for _, fact := range facts {
		if user, isRole := strings.CutPrefix(fact.Key, comms.FactRole); isRole && fact.Value != comms.RoleBanned {
			members = append(members, user)
		}
	}
	return profiles.Bots(ctx, s, members...)
}
