package accounts

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// People answers a comms.ListPeople. The caller decides whether the user may request pages. Operators also get blocked
// accounts and the details of each account. The error is a *comms.Error.
func (d *Directory) People(q comms.ListPeople, forOperator bool) (comms.PeopleList, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.loading {
		return comms.PeopleList{}, ErrNotLoaded
	}
	names := slices.Clone(q.Users)
	if len(names) == 0 {
		names = d.matchingNames(q)
	}
	slices.Sort(names)
	list := comms.PeopleList{People: []comms.Profile{}}
	for _, name := range slices.Compact(names) {
		e := d.byFoldedName[Fold(name)]
		if e.Name != name || !e.Claimed || e.Deleted || e.isBlocked() && !forOperator {
			continue
		}
		if len(list.People) == cmp.Or(q.Limit, comms.MaxPage) {
			list.Next = list.People[len(list.People)-1].User
			break
		}
		list.People = append(list.People, e.profile(forOperator))
	}
	return list, nil
}

// matchingNames returns the names that match the filters of a page, in no order. The caller holds d.mu.
func (d *Directory) matchingNames(q comms.ListPeople) (names []string) {
	text := strings.ToLower(strings.TrimPrefix(strings.TrimSpace(q.Query), "@"))
	for _, e := range d.byFoldedName {
		if e.Name > q.After && strings.Contains(e.Name, text) && (q.InvitedBy == "" || e.InvitedBy == q.InvitedBy) {
			names = append(names, e.Name)
		}
	}
	return names
}

// profile returns what other users may know about the account.
func (e *Entry) profile(forOperator bool) comms.Profile {
	p := comms.Profile{User: e.Name, Operator: e.Operator, Bot: e.WebhookOnly}
	if forOperator {
		p.Registered, p.InvitedBy = e.Since, e.InvitedBy
		p.Blocked, p.DeletionRequested = e.isBlocked(), e.DeletionRequested
	}
	return p
}
