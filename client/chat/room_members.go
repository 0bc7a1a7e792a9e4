package chat

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
)

// A list of a public room's members can make a router scan all rooms. This file therefore requests one only for what
// the user does, and never on a timer.

// membersLifetime is short, because the router's own list may be a minute old.
const membersLifetime = 15 * time.Second

// FindMembers returns what is known of a public room's members without waiting, and requests them if that is outdated.
// isAwaited means that the user's next key may depend on the result.
func (c *Controller) FindMembers(q state.MembersQuery, isAwaited bool) state.Members {
	list, now := c.st.Members[q], c.opts.Now()
	isCurrent := list.IsPending || (list.IsLoaded && now.Sub(list.AskedAt) < membersLifetime)
	if isCurrent || !c.st.ListsMembers(q.Room) || !c.CanQuery("") {
		return list
	}
	list.AskedAt, list.IsPending = now, true
	*c.st = c.st.WithMemberList(q, list, now.Add(-membersLifetime))
	s, profiles, timeout := c.session, c.st.Profiles, BackgroundTimeout
	if isAwaited {
		timeout = PageTimeout
	}
	c.effects.RequestWithTimeout(timeout, func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, PageTimeout)
		defer cancel()
		users, page, err := profiles.Members(ctx, s, q.Room, q.Text)
		loaded := state.Members{Users: state.Names{}.With(users...), Size: page.Size, IsPartial: page.Next != "", Err: err, IsLoaded: true}
		return func() {
			if c.session == s {
				loaded.AskedAt = c.opts.Now()
				*c.st = c.st.WithMemberList(q, loaded, time.Time{})
			}
		}
	})
	return list
}

// FindTeams requests what describing and completing the mentions in a draft requires. It reports whether the teams
// among them are still pending.
func (c *Controller) FindTeams(draft string) (isPending bool) {
	if !strings.ContainsAny(draft, "@＠") || !c.st.ListsMembers(state.General) || !c.CanQuery("") {
		return false
	}
	isNew := draft != c.teamsDraft // A draft that the user has left alone needs no newer lists.
	c.teamsDraft = draft
	find := func(room string, isAwaited bool) state.Members {
		if list := c.st.MembersOf(room); list.IsLoaded && !isNew {
			return list
		}
		c.FindMembers(state.MembersQuery{Room: room}, isAwaited)
		return c.st.MembersOf(room)
	}
	if command.MayNameUnknownTeam(*c.st, draft) {
		if isNew || !c.HasRoomList() {
			c.RefreshRooms()
		}
		isPending = !c.HasRoomList() || c.isListingRooms
	}
	for _, team := range command.MentionedTeams(*c.st, draft) {
		isPending = !find(team, true).IsLoaded || isPending
	}
	find(c.st.Active, false)
	return isPending
}

// loadActiveMembers requests the members of a room that the user has just opened, for its header and user list.
func (c *Controller) loadActiveMembers() {
	if c.st.Current().Joined && c.membersRoom != c.st.Active {
		c.membersRoom = c.st.Active
		c.FindMembers(state.MembersQuery{Room: c.membersRoom}, false)
	}
}
