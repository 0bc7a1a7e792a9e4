package accounts

import (
	"cmp"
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
		matches := pageFilter(q)
		for _, e := range d.byFoldedName {
			if matches(e) {
				names = append(names, e.Name)
			}
		}
	}
	slices.Sort(names)
	return d.page(slices.Compact(names), q, forOperator)
}

// PeopleAmong is like People for a page of the given users, which are sorted.
func (d *Directory) PeopleAmong(users []string, q comms.ListPeople, forOperator bool) (comms.PeopleList, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	from, _ := slices.BinarySearch(users, q.After)
	return d.page(users[from:], q, forOperator)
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

// page returns the first page of the matching accounts among names, which are sorted. The caller holds d.mu.
func (d *Directory) page(names []string, q comms.ListPeople, forOperator bool) (comms.PeopleList, error) {
	if d.loading {
		return comms.PeopleList{}, ErrNotLoaded
	}
	matches := pageFilter(q)
	list := comms.PeopleList{People: []comms.Profile{}}
	for _, name := range names {
		e := d.byFoldedName[Fold(name)]
		if e.Name != name || !e.Claimed || !matches(e) {
			continue
		}
		if e.Deleted || e.isRetired() || (e.isBlocked() && !forOperator) {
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

// pageFilter returns a function that reports whether an account matches the filters of a page.
func pageFilter(q comms.ListPeople) func(Entry) bool {
	query := displayname.NewQuery(q.Query)
	return func(e Entry) bool {
		return e.Name > q.After && (q.InvitedBy == "" || e.InvitedBy == q.InvitedBy) && query.Matches(e.Name, e.Profile().Name)
	}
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
