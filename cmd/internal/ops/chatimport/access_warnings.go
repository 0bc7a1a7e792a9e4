package chatimport

import (
	"fmt"
	"maps"
	"slices"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
)

// accessWarnings describes the users who have more access in px than in the export. The plan asks about those who have lost
// access since an earlier import; see former_members.go.
func (i *Import) accessWarnings() (warnings []string) {
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	for _, id := range slices.Sorted(maps.Keys(i.choices.users)) {
		u := i.choices.users[id]
		if u.guest && u.entry.Key == "" && i.isFullMember(u.name) {
			warn("user:%s is a guest in the export, but %s is a full member; to change that, run px user demote %[2]s", u.line.ID, u.name)
		}
		switch {
		case u.guest && u.entry.Key != "" && u.blocked && u.line.Action.Verb == plan.Import:
			warn("the guest %s is blocked, because external accounts require a private server", u.name)
		case i.cluster.users[u.origin] == "" || u.blocked || u.deleted || u.from.IsDeactivated():
		case u.line.Action.Verb == plan.Block:
			warn("the action block does not apply to the existing account %s; to block it, run px user block %[1]s", u.name)
		}
	}
	for _, r := range i.rooms {
		if r.counts.Imported == 0 || r.channel.Access == source.Public || r.channel.Access == source.Unknown {
			continue
		}
		if !comms.IsPrivate(r.name) && !r.line.Action.Undecided {
			warn("channel:%s is private, but the plan puts its messages in the public room #%s", r.line.ID, r.name)
		}
	}
	return warnings
}

// isFullMember reports whether an existing or new account can read the public rooms once it can log in.
func (i *Import) isFullMember(name string) bool {
	if list, _ := i.cluster.accounts.People(comms.ListPeople{Users: []string{name}}, true); len(list.People) == 1 {
		return !list.People[0].External && !list.People[0].ImportedGuest
	}
	return slices.ContainsFunc(i.choices.newUsers, func(u *user) bool { return u.entry.Key == name && !u.guest })
}
