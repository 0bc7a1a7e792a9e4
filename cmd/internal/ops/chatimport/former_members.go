package chatimport

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// Users can lose access in the exported chat after an earlier import has given them access in px. They would then read
// the messages that a later import adds. But px may also have granted that access on purpose, so the plan asks about each.

// chooseBlock asks whether to block the account of a user whom the export has deactivated since an earlier import.
func (c *choices) chooseBlock(u *user) {
	if !u.from.IsDeactivated() || u.blocked || u.deleted {
		return
	}
	l, _ := c.line(plan.Deactivated, c.firstIDs.of(plan.User, u.from.ID))
	l.SourceName, l.Name = u.line.SourceName, u.name
	switch {
	case l.Action.Verb == "" || l.Action.Undecided:
		ask(l, "this user is deactivated in the export, but can log in and read the new messages: set the action to block, or to keep")
	case l.Action.Verb == plan.Block:
		u.blocked = true
		c.blocks = append(c.blocks, u.name)
	}
}

// chooseRemovals asks whether to remove the users who can read a private room, and whom its channel does not list. If that
// would leave the room without an owner, the channel's owners take over.
func (c *choices) chooseRemovals(r *room) {
	for _, name := range r.usersWith(comms.RoleOwner, comms.RoleMember, comms.RoleMuted) {
		if slices.Contains(r.members, name) || c.cluster.accounts.IsDeleted(name) {
			continue
		}
		l, isNew := c.line(plan.Member, c.firstIDs.of(plan.Channel, r.channel.ID)+"/"+name)
		l.SourceName, l.Name = r.line.SourceName, name
		if isNew && c.cluster.accounts.IsBlocked(name) { // A block can end.
			l.Action.Verb = plan.Remove
		}
		switch {
		case l.Action.Verb == "" || l.Action.Undecided:
			ask(l, "this user is not in the channel %s, but can read its new messages in px: set the action to remove, or to keep", l.SourceName)
		case l.Action.Verb == plan.Remove:
			r.removed = append(r.removed, name)
		}
	}
	if len(r.removed) > 0 && len(r.finalOwners()) == 0 {
		r.promoted = slices.DeleteFunc(slices.Clone(r.owners), func(name string) bool { return !r.admits(name) })
	}
}

// usersWith returns the sorted users who have one of the roles in the room.
func (r *room) usersWith(wanted ...string) (names []string) {
	for _, key := range slices.Sorted(maps.Keys(r.stored.facts)) {
		if name, isRole := roles.UserOf(key); isRole && slices.Contains(wanted, r.stored.facts[key]) {
			names = append(names, name)
		}
	}
	return names
}

// finalOwners returns the room's owners after the import.
func (r *room) finalOwners() []string {
	staying := slices.DeleteFunc(r.usersWith(comms.RoleOwner), func(name string) bool { return slices.Contains(r.removed, name) })
	return append(staying, r.promoted...)
}

// noteOwners names a private room's owners in its line.
func (r *room) noteOwners() {
	if !r.line.Action.Undecided {
		r.line.Note += "; owners: " + cmp.Or(strings.Join(r.finalOwners(), ", "), "none")
	}
}

// changeRoles stores the removals. They precede the messages, because an interrupted import can be kept.
func (c *converter) changeRoles() {
	change := func(user, role, text string) {
		c.set(comms.NoticeUser, c.room.stored.newestRecord, text, comms.Fact{Key: comms.FactRole + user, Value: role})
	}
	for _, name := range c.room.removed {
		change(name, "", "removed "+name+" from the room")
	}
	for _, name := range c.room.promoted {
		change(name, comms.RoleOwner, "made "+name+" an owner of the room")
	}
}
