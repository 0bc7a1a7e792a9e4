package chatimport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/server/accounts"
)

// choices applies a plan to an export. It adds the lines that the plan lacks, and marks as undecided those that would
// expose data or that cannot be carried out. It does no I/O.
type choices struct {
	export  *source.Export
	cluster *cluster
	plan    *plan.Plan

	firstIDs    firstIDs          // nil if the source's IDs never change
	users       map[string]*user  // by source ID
	newUsers    []*user           // those that no earlier import has stored
	blocks      []string          // the existing accounts to block
	publicRooms map[string]string // room names by source ID
	wantedUsers map[string]bool   // the usernames that the export's users get unless they collide
	wantedRooms map[string]bool   // the room names that the export's channels get unless they collide
	lines       []*plan.Line      // the lines that concern this export
	added       int               // how many of them are new

	isPrivateServer bool // after the import
}

// user is the account that a user of the source becomes.
type user struct {
	name    string
	from    *source.User
	origin  string
	line    *plan.Line
	entry   comms.Fact // the new account; zero if it exists, or is another user's
	merged  bool
	blocked bool
	deleted bool
	guest   bool // the export lists the user as a guest
}

// canOwn reports whether the user can manage a room.
func (u *user) canOwn() bool { return !u.blocked && !u.guest }

func newChoices(export *source.Export, c *cluster, p *plan.Plan) *choices {
	return &choices{
		export: export, cluster: c, plan: p, users: map[string]*user{}, publicRooms: map[string]string{},
		wantedUsers: map[string]bool{}, wantedRooms: map[string]bool{},
	}
}

// line returns the plan's line for a user or channel, without its note. It adds a line if necessary.
func (c *choices) line(kind, id string) (l *plan.Line, isNew bool) {
	id = c.firstIDs.of(kind, id)
	if l = c.plan.Find(kind, id); l == nil {
		l, isNew = c.plan.Add(kind, id), true
		c.added++
	}
	l.Note = ""
	c.lines = append(c.lines, l)
	return l, isNew
}

// origin returns the ID of the origin of a user or channel.
func (c *choices) origin(kind, id string) string {
	return originID(c.export.Format, kind, c.firstIDs.of(kind, id))
}

// ask marks a line as undecided. The note explains the choices.
func ask(l *plan.Line, format string, args ...any) {
	l.Action.Undecided, l.Note = true, fmt.Sprintf(format, args...)
}

// chooseAccess reports whether the import must make the server private.
func (c *choices) chooseAccess() bool {
	if c.cluster.accounts.Private() {
		return false
	}
	l, _ := c.line(plan.Server, "access")
	if l.Action.Verb == "" || l.Action.Undecided {
		ask(l, "anyone who can reach this server could read the public channels: set the action to private to require an account, or to keep")
	}
	return l.Action.Verb == plan.Private
}

// numbered returns name, or the first of name-2, name-3 and so on that is free. The result has at most limit bytes.
// It skips the numbered names in wanted, which other users or channels of the export have without a number added.
func numbered(name string, limit int, wanted map[string]bool, isFree func(string) bool) string {
	for n := 1; ; n++ {
		suffix := ""
		if n > 1 {
			suffix = "-" + strconv.Itoa(n)
		}
		candidate := strings.TrimRight(name[:min(len(name), limit-len(suffix))], "-") + suffix
		if (n == 1 || !wanted[candidate]) && isFree(candidate) {
			return candidate
		}
	}
}

// nameChange ranks the claim to a px name: 0 if the source's name differs at most in case, and 1 otherwise.
func nameChange(sourceName, name string) int {
	if strings.EqualFold(sourceName, name) {
		return 0
	}
	return 1
}

// chooseUsers assigns an account to every user. isPrivate tells whether the server is private after the import.
func (c *choices) chooseUsers(isPrivate bool) error {
	c.isPrivateServer = isPrivate
	// Full members come first, so that no bot or guest takes a colleague's name. Next come those whose names
	// need no change.
	changes := map[string]int{}
	for _, u := range c.export.Users {
		name := displayname.SuggestUsername(u.Name)
		changes[u.ID], c.wantedUsers[name] = nameChange(u.Name, name), true
	}
	all := slices.SortedFunc(maps.Values(c.export.Users), func(a, b *source.User) int {
		return cmp.Or(min(len(noteOn(a)), 1)-min(len(noteOn(b)), 1), changes[a.ID]-changes[b.ID], cmp.Compare(a.ID, b.ID))
	})
	used := map[string]bool{}
	for _, l := range c.plan.Lines {
		used[accounts.Fold(l.Name)] = used[accounts.Fold(l.Name)] || l.Kind == plan.User
	}
	for _, from := range all {
		used[accounts.Fold(c.cluster.users[c.origin(plan.User, from.ID)])] = true
	}
	for _, from := range all {
		if err := c.chooseUser(from, used); err != nil {
			return err
		}
	}
	created := c.checkNewAccounts()
	for _, u := range c.newUsers {
		if u.merged {
			c.checkMerge(u, created)
		}
	}
	for _, from := range all {
		if u := c.users[from.ID]; created[accounts.Fold(u.name)] == u {
			u.entry = accounts.Imported(accounts.ImportedUser{
				Name: u.name, DisplayName: c.displayName(u, from, created), Blocked: u.blocked, IsGuest: u.guest,
				Email: from.Email,
			}, isPrivate)
			u.blocked = u.blocked || (u.guest && !isPrivate)
		}
	}
	// A merged user may refer to an account that another line creates.
	slices.SortStableFunc(c.newUsers, func(a, b *user) int { return min(len(b.entry.Key), 1) - min(len(a.entry.Key), 1) })
	return nil
}

// noteOn returns why a user does not become a full member, or "".
func noteOn(u *source.User) string {
	if u.IsGuest && !u.IsUnlisted() {
		return strings.TrimSpace(u.Inactive + " guest")
	}
	return u.Inactive
}

// chooseUser reads or adds a user's line. used is the set of folded names that new lines must avoid.
func (c *choices) chooseUser(from *source.User, used map[string]bool) error {
	l, isNew := c.line(plan.User, from.ID)
	l.SourceName, l.Email, l.Note = cmp.Or(from.Name, from.RealName), from.Email, noteOn(from)
	if from.RealName != "" && from.Name != "" && from.RealName != from.Name {
		l.SourceName += " (" + from.RealName + ")"
	}
	u := &user{from: from, origin: c.origin(plan.User, from.ID), line: l, guest: from.IsGuest}
	c.users[from.ID] = u
	imported := c.cluster.users[u.origin]
	if isNew {
		suggestion := cmp.Or(displayname.SuggestUsername(from.Name), displayname.SuggestUsername(from.ID), "user")
		l.Name = cmp.Or(imported, numbered(suggestion, comms.MaxOwnName, c.wantedUsers, func(name string) bool {
			return !used[accounts.Fold(name)] && accounts.CheckNewName(name) == nil
		}))
		used[accounts.Fold(l.Name)] = true
		l.Action.Verb = plan.Import
		if from.Inactive != "" {
			l.Action.Verb = plan.Block
		}
		l.Action.Undecided = c.userDoubt(from) != ""
	}
	u.name = l.Name
	switch {
	case imported == "":
		u.merged, u.blocked = l.Action.Verb == plan.Merge, l.Action.Verb == plan.Block
		c.newUsers = append(c.newUsers, u)
	case imported != l.Name:
		return fmt.Errorf("the plan names user:%s %q, but that user was imported as %s, and accounts cannot be renamed: "+
			"change the name back", l.ID, l.Name, imported)
	default:
		u.blocked, u.deleted = c.cluster.accounts.IsBlocked(u.name), c.cluster.accounts.IsDeleted(u.name)
		l.Action = plan.Action{Verb: cmp.Or(l.Action.Verb, plan.Import)} // Nothing is left to decide.
		c.chooseBlock(u)
	}
	return nil
}

// checkNewAccounts returns the users whose accounts can be created, by folded name.
func (c *choices) checkNewAccounts() map[string]*user {
	created := map[string]*user{}
	for _, u := range c.newUsers {
		holder, taken := c.cluster.accounts.Holder(u.name)
		other, invalid := created[accounts.Fold(u.name)], accounts.CheckNewName(u.name)
		switch {
		case u.merged:
		case invalid != nil:
			ask(u.line, "%s; then set the action to import", comms.AsError(invalid).Message)
		case taken && holder.Claimed && !holder.Deleted:
			ask(u.line, "the account %s exists, and a stranger may have registered it: if it is this user's, set the name to %[1]s "+
				"and the action to merge; otherwise choose another name, and set the action to import", holder.Name)
		case taken:
			ask(u.line, "the name %s is reserved, blocked or deleted: choose another name, and set the action to import", holder.Name)
		case other != nil:
			ask(u.line, "user:%s has the name %s: choose another name, and set the action to import; "+
				"if both are the same person, use that name, and set the action to merge", other.line.ID, other.name)
		default:
			created[accounts.Fold(u.name)] = u
			if u.line.Action.Undecided {
				u.line.Note = cmp.Or(c.userDoubt(u.from), "set the action to import, or to block for a user who must not log in")
			}
		}
	}
	return created
}

// checkMerge checks that the account into which a user is merged exists, or is about to.
func (c *choices) checkMerge(u *user, created map[string]*user) {
	directory := c.cluster.accounts
	switch other := created[accounts.Fold(u.name)]; {
	case other != nil && other.name == u.name:
		u.blocked = other.blocked
	case directory.Claimed(u.name):
		u.blocked, u.deleted = directory.IsBlocked(u.name), directory.IsDeleted(u.name)
	default:
		ask(u.line, "there is no account %s to merge with: correct the name, or set the action to import", u.name)
	}
}

// displayName returns the user's real name, or "" if px does not allow it as a display name.
func (c *choices) displayName(u *user, from *source.User, created map[string]*user) string {
	name, err := c.cluster.accounts.CheckDisplayName(u.name, from.RealName)
	other := created[accounts.Fold(displayname.Fold(name))]
	if err != nil || name == u.name || other != nil && other != u {
		return ""
	}
	return name
}

// userName returns the account of a source ID, or "" if the export has no such user.
func (c *choices) userName(id string) string {
	if u := c.users[id]; u != nil {
		return u.name
	}
	return ""
}

// withNames completes the mentions in a text. The names of private rooms stay out of it.
func (c *choices) withNames(text string) string {
	return source.ReplaceMentions(text, c.userName, func(id string) string { return c.publicRooms[id] })
}
