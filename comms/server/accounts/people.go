package accounts

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// People answers a comms.ListPeople. The caller decides whether the user may request pages. Operators also get blocked
// accounts and the details of each account. The error is a *comms.Error.
func (d *Directory) People(q comms.ListPeople, forOperator bool) (comms.PeopleList, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	names := slices.Clone(q.Users)
	if len(names) == 0 {
		names = d.matchingNames(maps.Keys(d.byFoldedName), q)
	}
	return d.page(names, q, forOperator)
}

// PeopleAmong is like People for a page of the given users.
func (d *Directory) PeopleAmong(users []string, q comms.ListPeople, forOperator bool) (comms.PeopleList, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	folded := make([]string, len(users))
	for i, user := range users {
		folded[i] = Fold(user)
	}
	return d.page(d.matchingNames(slices.Values(folded), q), q, forOperator)
}

// FullMembers removes the names from users that have no account, or one that is blocked, deleted or external.
func (d *Directory) FullMembers(users []string) []string {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.DeleteFunc(users, func(user string) bool {
		e := d.byFoldedName[Fold(user)]
		return e.Name != user || !e.Claimed || e.Deleted || e.isBlocked() || e.External
	})
}

// page returns the first page of the accounts with the given names, which it sorts. The caller holds d.mu.
func (d *Directory) page(names []string, q comms.ListPeople, forOperator bool) (comms.PeopleList, error) {
	if d.loading {
		return comms.PeopleList{}, ErrNotLoaded
	}
	slices.Sort(names)
	list := comms.PeopleList{People: []comms.Profile{}}
	for _, name := range slices.Compact(names) {
		e := d.byFoldedName[Fold(name)]
		if e.Name != name || !e.Claimed {
			continue
		}
		if e.Deleted || (e.isBlocked() && !forOperator) {
			if len(q.Users) > 0 {
				list.Inactive = append(list.Inactive, name)
			}
			continue
		}
		if len(list.People) == cmp.Or(q.Limit, comms.MaxPage) {
			list.Next = list.People[len(list.People)-1].User
			break
		}
		list.People = append(list.People, d.profileOf(&e, forOperator))
	}
	return list, nil
}

// matchingNames returns the names that match the filters of a page, in no order. The caller holds d.mu.
func (d *Directory) matchingNames(foldedNames iter.Seq[string], q comms.ListPeople) (names []string) {
	query := displayname.NewQuery(q.Query)
	for folded := range foldedNames {
		e := d.byFoldedName[folded]
		if e.Name > q.After && (q.InvitedBy == "" || e.InvitedBy == q.InvitedBy) && query.Matches(e.Name, e.Profile().Name) {
			names = append(names, e.Name)
		}
	}
	return names
}

// profileOf returns what other users may know about an account. The caller holds d.mu.
func (d *Directory) profileOf(e *Entry, forOperator bool) comms.Profile {
	p := comms.Profile{User: e.Name, Operator: e.Operator, Bot: e.WebhookOnly || e.Owner != "", Owner: e.Owner, Confined: e.Confined}
	p.Stopped, p.External = d.hasStopped(e), e.External
	shown := e.Profile()
	p.Name, p.Picture = shown.Name, shown.Picture
	recovery := e.recentRecovery(time.Now())
	p.RecoveredBy, p.Recovered = recovery.By, recovery.Time
	if forOperator {
		p.Registered, p.InvitedBy = e.Since, e.InvitedBy
		p.ImportedGuest = e.importedGuest
		p.Blocked, p.DeletionRequested = e.isBlocked(), e.DeletionRequested
	}
	return p
}

// IsReachable reports whether messages can reach a user: the name is an account that is not blocked, and does not exist
// only for webhooks.
func (d *Directory) IsReachable(user string) bool {
	e, isAccount := d.Entry(user)
	return isAccount && !e.isBlocked() && !e.WebhookOnly
}

// AccessOf returns the part of a user's comms.AccountAccess that does not depend on rooms.
func (d *Directory) AccessOf(name string, now time.Time) comms.AccountAccess {
	access := comms.AccountAccess{Remaining: d.RemainingWebhooks(name)}
	for _, device := range d.Devices(name, "") {
		device.Passkey, device.PushHost, device.PushFailure = "", "", ""
		access.Devices = append(access.Devices, device)
	}
	for _, e := range d.All() {
		if e.Owner == name && !e.isBlocked() {
			access.Bots = append(access.Bots, e.Name)
		}
	}
	e, _ := d.Entry(name)
	for _, i := range d.Invitations(comms.OperatorUser, now) {
		i.Room = ""
		if i.By == name {
			access.Created = append(access.Created, i)
		} else if slices.ContainsFunc(e.usedInvitations(), func(code string) bool { return invitationID(code) == i.ID }) {
			access.Used = append(access.Used, i)
		}
	}
	return access
}
