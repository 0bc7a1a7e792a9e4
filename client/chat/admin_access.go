package chat

import (
	"cmp"
	"fmt"
	"strings"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// When a user leaves, an operator must find everything that the user could still use. This file describes that once for
// the browser, /admin and px user block.

// AccessList is one kind of thing that a user holds.
type AccessList struct {
	Title string
	Items []AccessItem
}

// AccessItem is a device, bot, webhook, invitation or role.
type AccessItem struct {
	Text       string // sanitized
	Invitation string // the ID with which an invitation is revoked
}

// String returns the list as one line.
func (l AccessList) String() string {
	var items []string
	for _, item := range l.Items {
		items = append(items, strings.TrimSpace(textio.OneLine(item.Invitation)+" "+item.Text))
	}
	return l.Title + ": " + strings.Join(items, "; ")
}

// DescribeAccess returns the lists that are not empty. For a blocked user, the titles tell what has ended and what remains.
func DescribeAccess(a comms.AccountAccess, isBlocked bool) (lists []AccessList) {
	add := func(title, titleIfBlocked, text, invitation string) {
		if isBlocked {
			title = cmp.Or(titleIfBlocked, title)
		}
		if len(lists) == 0 || lists[len(lists)-1].Title != title {
			lists = append(lists, AccessList{Title: title})
		}
		last := &lists[len(lists)-1]
		last.Items = append(last.Items, AccessItem{textio.OneLine(text), invitation})
	}
	describe := func(i comms.Invitation) string {
		return fmt.Sprintf("created by %s, %d of %d used", i.By, i.Used, i.Uses)
	}
	for _, d := range a.Devices {
		if d.Room == "" {
			add("Devices", "Devices that are locked out", d.Name, "")
		} else {
			add("Webhooks", "Webhooks that have stopped", d.Name, "")
		}
	}
	for _, bot := range a.Bots {
		add("Bots", "Bots that have stopped", bot, "")
	}
	for _, i := range a.Created {
		add("Invitations by this user", "Invitations that are suspended", describe(i), i.ID)
	}
	for _, i := range a.Used {
		text := describe(i) + inParentheses(i.Suspended)
		add("Invitations that this user has used", "", text, i.ID)
	}
	for _, d := range a.Remaining {
		add("Webhooks of other accounts that this user may know", "Webhooks that keep working", d.Name+" of "+d.Account, "")
	}
	for _, r := range a.Roles {
		add("Roles in public rooms", "Roles that remain", r.Role+" in #"+r.Room, "")
	}
	for _, room := range a.Ownerless {
		add("Private rooms without an active owner", "", room, "")
	}
	if a.Incomplete {
		add("Not checked", "", "the roles in some rooms, which could not be read; try again", "")
	}
	return lists
}
