package chat

import (
	"context"
	"slices"

	"positivity-exchange/client/people"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// findBots loads the members of a room and the bots among them into the state, if the room is private and its members
// may have changed. It emits each new notice about the bots.
func (c *core) findBots(room string) {
	st, effects, s := c.st, c.effects, c.session
	r := st.Room(room)
	if r == nil || !comms.IsPrivate(r.Name) || !r.In() || r.Bots.Asked == r.Bots.Changes {
		return
	}
	asked, profiles := r.Bots.Changes, st.Profiles
	*st = st.Update(room, func(r *state.Room) { r.Bots.Asked = asked })
	askAgain := func() {
		if st.Room(room) != nil {
			*st = st.Update(room, func(r *state.Room) { r.Bots.Changes++ })
		}
	}
	noteResponse := func() {
		if st.Room(room) != nil {
			*st = st.Update(room, func(r *state.Room) { r.Bots.Loaded = max(r.Bots.Loaded, asked) })
		}
	}
	effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		readers, err := people.Readers(ctx, s, room)
		if refusal.Is(err) {
			return noteResponse
		}
		if err != nil { // State.ExternalNotice must not stay outdated.
			return func() { effects.After(RequestTimeout, askAgain) }
		}
		others := state.Names(readers)
		if state.IsConversation(room) {
			others = others.Without(s.User())
		}
		bots, err := profiles.Bots(ctx, s, others...)
		return func() {
			noteResponse()
			r := st.Room(room)
			if r == nil || r.Bots.Asked != asked {
				return
			}
			*st = st.Update(room, func(r *state.Room) { r.Readers = readers })
			if err != nil {
				return
			}
			notices := people.BotNotices(bots)
			for _, notice := range notices {
				if !slices.Contains(r.Bots.Notices, notice) {
					c.emit(Output{st.Label(room) + ": " + notice})
				}
			}
			*st = st.Update(room, func(r *state.Room) { r.Bots.Notices = notices })
		}
	})
}
