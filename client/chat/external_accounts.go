package chat

import (
	"errors"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// AccountKindNotice tells a user that an operator has just demoted or promoted the account.
func AccountKindNotice(server comms.ServerInfo) string {
	if server.External {
		return "your account is now external, so you have only your private rooms and conversations"
	}
	return "you are now a full member, and can open public rooms"
}

// LeavePublicRooms ends a demoted user's subscriptions. The stored room list keeps the rooms, for a later promotion.
func LeavePublicRooms(st state.State, effects *Effects, s *client.Session) {
	for _, r := range st.Rooms {
		if !st.MayOpen(r.Name) && (r.Joined || r.Joining) {
			_ = s.Leave(effects.Ctx, r.Name) // The shard may have removed the user already.
		}
	}
}

// changeAccountKind follows a demotion or a promotion during the session.
func (c *Controller) changeAccountKind() {
	c.resetPeople()
	c.Say("%s", AccountKindNotice(c.st.Server))
	if c.st.Server.External {
		LeavePublicRooms(*c.st, c.effects, c.session)
		c.dropPublicRooms()
		return
	}
	if d := c.st.Destination; d.Phase() == state.PhaseFailed { // Its reason may be the demotion.
		d.Fail(d.Label, c.st.Notice)
	}
	c.loadPersonalRoom()
	if !c.opts.Browser {
		c.listRooms("", false)
	}
}

// dropPublicRooms removes what an external user's client still has of public rooms.
func (c *Controller) dropPublicRooms() {
	if !c.st.Server.External {
		return
	}
	before := *c.st
	*c.st = c.st.WithoutLostRooms()
	for _, r := range before.Rooms {
		if !c.st.MayOpen(r.Name) {
			c.search.forgetRoom(r.Name)
		}
	}
	for _, d := range slices.Clone(c.st.Destinations) {
		if d.Room != "" && !c.st.MayOpen(d.Room) && !d.IsElsewhere() {
			c.fail(d, state.NoPublicRooms)
		}
	}
	c.links.reset()
	if c.st.Active != before.Active {
		c.search.End()
		c.failIfRoomChanged(state.State{RoomList: state.RoomList{Active: before.Active}}, before.Active) // Its text is listed already.
		c.join(c.st.Active)
	}
}

// awaitsDemotion reports whether dropPublicRooms handles the loss of a room. A shard can reject the room before a router
// reports the demotion.
func (c *Controller) awaitsDemotion(room string, err error) bool {
	if !c.st.MayOpen(room) {
		return true
	}
	refused, isRefused := errors.AsType[*client.RefusedError](err)
	if !isRefused || refused.Reason != comms.ReasonExternal {
		return false
	}
	*c.st = c.st.Apply(client.Left{Room: room, Err: err})
	return true
}

// openIfNoRoom opens a room for a user who has none, and takes the text that is being typed along.
func (c *Controller) openIfNoRoom(room string) {
	if c.st.Active != "" || c.st.Page != state.PageChat || room == "" {
		return
	}
	if d := c.st.Destination; d.Phase() == state.PhaseFailed && d.Draft.Empty() {
		c.Return()
	}
	draft := c.st.Current().Draft
	c.openRoom(room)
	if !draft.Empty() && c.st.Current().Draft.Empty() {
		*c.st = c.st.Update(room, func(r *state.Room) { r.Draft = draft })
	}
}
