package chat

import (
	"errors"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// An account is either a full member or external, which means that it has no access to public rooms. An operator can
// make it external (demote it) or a full member (promote it) while its user is connected. The router then sends
// client.ServerChanged, and this file removes or restores the public rooms without a new login.

// changeAccountKind announces a demotion or a promotion. A demotion closes the public rooms. A promotion reloads the
// account's room list, which joins them again.
func (c *Controller) changeAccountKind() {
	c.resetPeople()
	if c.st.Server.External {
		c.Say("your account is now external, so you have only your private rooms and conversations")
		for _, r := range c.st.Rooms { // The stored room list keeps them.
			if !c.st.MayOpen(r.Name) && (r.Joined || r.Joining) {
				_ = c.session.Leave(c.effects.Ctx, r.Name) // The shard may have removed the user already.
			}
		}
		c.dropPublicRooms()
		return
	}
	c.Say("you are now a full member, and can open public rooms")
	if d := c.st.Pending.Destination(); d.Phase() == pending.PhaseFailed { // A room failed to open, and that error may be outdated.
		c.input.fail(d, c.st.Notice)
	}
	c.loadPersonalRoom()
	if !c.opts.Browser {
		c.listRooms("", false)
	}
}

// dropPublicRooms removes the public rooms from an external user's room list, search results and link previews. Text
// that the user has typed for them is listed as not sent. For a full member, it does nothing.
func (c *Controller) dropPublicRooms() {
	if !c.st.Server.External {
		return
	}
	before := *c.st
	c.dropRoom(c.st.WithoutLostRooms())
	for _, r := range before.Rooms {
		if !c.st.MayOpen(r.Name) {
			c.search.forgetRoom(r.Name)
		}
	}
	for _, d := range slices.Clone(c.st.Pending.Destinations()) { // the rooms that the user has asked to open
		if d.Room != "" && !c.st.MayOpen(d.Room) && !d.IsElsewhere() {
			c.input.fail(d, state.NoPublicRooms)
		}
	}
	c.links.reset()
	if c.st.Active != before.Active {
		c.search.End()
		// Omit the lost room's draft, which WithoutLostRooms has already listed as not sent.
		withoutDraft := state.State{RoomList: state.RoomList{Active: before.Active}}
		c.failIfRoomChanged(withoutDraft, before.Active)
	}
}

// isRejectedAsExternal reports whether a shard has rejected a public room because the account is external.
func isRejectedAsExternal(err error) bool {
	refused, isRefused := errors.AsType[*client.RefusedError](err)
	return isRefused && refused.Reason == comms.ReasonExternal
}

// openIfNoRoom opens a room if the chat displays none, as when an external user is added to a first room. Any text in
// the input becomes that room's draft.
func (c *Controller) openIfNoRoom(room string) {
	if c.st.Active != "" || c.st.Page != state.PageChat || room == "" {
		return
	}
	if d := c.st.Pending.Destination(); d.Phase() == pending.PhaseFailed && d.Draft.Empty() {
		c.input.Return()
	}
	draft := c.st.Current().Draft
	c.openRoom(room)
	if !draft.Empty() && c.st.Current().Draft.Empty() {
		*c.st = c.st.Update(room, func(r *state.Room) { r.Draft = draft })
	}
}
