package shard

import (
	"errors"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// invite stores an invitation to a private room in the invited user's personal room. An invitation is the only entry
// that other users can store there. The response is the same whether or not the invitation is stored, so that senders
// cannot tell whether the invited user ignores them.
func (req request) invite(c comms.SetFact) {
	a, invited := req.actor, comms.RoomPeople(c.Room)[0]
	name, isInvitation := strings.CutPrefix(c.Key, comms.FactInvited)
	othersConversation := comms.RoomPeople(name) != nil && name != comms.Conversation(a.User, invited)
	switch {
	case a.Key == "" || !isInvitation:
		req.reject(comms.NoRoom(c.Room), c.Room)
		return
	case c.Value != a.User || othersConversation:
		req.reject(&comms.Error{Code: comms.CodeBadField, Message: "invalid invitation: the sender must be your own username, and the room must not be a direct conversation with a third user"}, c.Room)
		return
	case a.IsExternal() && comms.RoomPeople(name) == nil: // An external user only calls the other back to a conversation.
		req.reject(accounts.ErrExternal, c.Room)
		return
	case !req.session.server.isRegistered(req.session.ctx, invited):
		req.replyToChange(nil, c.Room)
		return
	}
	err := req.session.checkConversationStarted(a.User, name)
	if err == nil && errors.Is(req.session.checkConversationStarted(invited, name), accounts.ErrNotStarted) {
		// The invited user's client could not join yet, and would drop the invitation. The first message sends another.
		req.replyToChange(nil, c.Room)
		return
	}
	if err == nil {
		err = a.markAccountUsed()
	}
	if err == nil {
		err = req.session.server.markAccountUsed(req.session.ctx, invited, "")
	}
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	p, r, _, err := a.enterRoom(c.Room, room.ActInvite)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	defer p.mu.Unlock()
	known := req.session.server.opts.Accounts
	p.queueChange(a, r, roomlog.KindSet, &room.Change{
		Decide: func(record *roomlog.Record) (bool, error) {
			_, displaced := r.Facts().AcceptsInvitation(a.User, name, known)
			record.Content = roomlog.SetContent("takes the place of an older invitation", comms.Fact{Key: comms.FactInvited + displaced})
			return displaced != "", nil
		},
		Answer: func(error) {}, // The change that is queued next, the invitation itself, sends the response.
	})
	p.queueChange(a, r, roomlog.KindSet, &room.Change{
		Decide: func(record *roomlog.Record) (bool, error) {
			record.Content = roomlog.SetContent("invites "+invited+" to #"+comms.RoomTitle(name, invited), comms.Fact{Key: c.Key, Value: c.Value})
			takes, displaced := r.Facts().AcceptsInvitation(a.User, name, known)
			return takes && displaced == "", nil
		},
		Answer: func(err error) { req.replyToChange(err, c.Room) },
	})
}
