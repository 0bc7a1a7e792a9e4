package room

import (
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// botRemovals returns the records that end the roles of a user's bots, if the validated change q removes that user from a
// private room. They share its batch, so that no crash leaves the user a bot to read through.
func (r *Room) botRemovals(q *queued) (removals []queued) {
	f := &r.facts
	if !comms.IsPrivate(f.Room) || q.from.Standing == nil {
		return nil
	}
	fact, _ := q.message.Record.Fact()
	user, isRole := roles.UserOf(fact.Key)
	stays := fact.Value == comms.RoleOwner || fact.Value == comms.RoleMember
	if !isRole || stays || f.statusOf(user).role == "" {
		return nil
	}
	for _, name := range roles.Settings(f.Set).Users(comms.RoleOwner, comms.RoleMember, comms.RoleBanned) {
		status := f.statusOf(name)
		if owner, _ := q.from.Standing.BotOwner(name); owner != user || status.role == "" {
			continue
		}
		status.role, status.delegated = "", false
		content := status.toRoleChange(name).Content("removed the bot {} together with its owner")
		removal := r.systemRecord(new(bool), nil)
		removal.message.Record.Content = fillUser(content, name)
		removals = append(removals, removal)
	}
	return removals
}
