package accounts

import (
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
)

// Audience combines a room's settings with the accounts that they name. A user whose block has a time limit
// counts as a reader, because that user will read what is written meanwhile.
func (d *Directory) Audience(room string, settings roles.Settings, now time.Time) (a comms.Audience) {
	if !comms.IsPrivate(room) || comms.IsPersonal(room) {
		return a
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	owners := settings.Users(comms.RoleOwner)
	canManage := func(user string) bool {
		e := d.byFoldedName[Fold(user)]
		return !e.Blocked && !e.External
	}
	a.Ownerless = len(owners) > 0 && !slices.ContainsFunc(owners, canManage) && !group.IsDirect(room, settings)
	a.Invited = slices.ContainsFunc(d.invitationsTo[room], func(code string) bool { return d.checkInvitation(code, now) == nil })
	if !d.hasExternals.Load() {
		return a
	}
	var outsiders []string
	for _, user := range slices.Concat(comms.RoomPeople(room), owners, settings.Users(comms.RoleMember)) {
		if e := d.byFoldedName[Fold(user)]; e.External && !e.Blocked {
			outsiders = append(outsiders, user)
		}
	}
	slices.Sort(outsiders)
	a.External = strings.Join(slices.Compact(outsiders), " ")
	return a
}
