package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/people"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/comms/wordsearch"
)

const (
	// peopleSearchLifetime is how long the results of directory searches are kept after their last use.
	peopleSearchLifetime = 30 * time.Second
	maxPeopleSearches    = 32
)

// PeopleResult is the result of Controller.FindPeople.
type PeopleResult struct {
	people.Found
	Pending bool  // the result will arrive with a later effect
	Err     error // why the directory could not be searched
}

// peopleSearches holds the results of recent directory searches.
type peopleSearches struct {
	results map[string]PeopleResult // by query
	running bool                    // one search at a time, so that fast typing skips queries
	usedAt  time.Time
}

// FindPeople searches the directory for text without waiting. Call it again while the result is pending. It also puts
// the users in State.Found, where completion and the palette find them.
func (c *Controller) FindPeople(text string) PeopleResult {
	p := &c.peopleSearches
	p.usedAt = c.opts.Now()
	if result, done := p.results[text]; done {
		c.st.Found = result.Users
		return result
	}
	if !c.CanQuery("") {
		return PeopleResult{Err: errors.New("not connected, so only the users of your rooms are listed")}
	}
	if !p.running {
		p.running = true
		s, profiles := c.session, c.st.Profiles
		c.effects.Request(func(ctx context.Context) func() {
			found, err := profiles.Search(ctx, s, text)
			return func() {
				p.running = false
				if c.session != s {
					return
				}
				if p.results == nil || len(p.results) >= maxPeopleSearches {
					p.results = map[string]PeopleResult{}
				}
				p.results[text], c.st.Found = PeopleResult{Found: found, Err: err}, found.Users
			}
		})
	}
	return PeopleResult{Pending: true}
}

// AwaitsNames reports whether the name at the end of a text may complete differently once the cluster has responded. It
// repeats a search that has timed out.
func (c *Controller) AwaitsNames(text string) bool {
	typed, results := command.TypedUser(text), c.peopleSearches.results
	if typed == "" {
		return false
	}
	if errors.Is(results[typed].Err, context.DeadlineExceeded) {
		delete(results, typed)
	}
	return !c.CanQuery("") || c.FindPeople(typed).Pending || c.FindTeams(c.st.Draft().String())
}

// FindLater handles Enter in the palette if the directory may still find a better match than the selected one, and
// reports whether it did. It opens an exact match, or else the selected room, or else the result of command.Find.
func (c *Controller) FindLater() bool {
	query, anyRoom := strings.TrimSpace(c.st.Palette.Query.String()), func(string) bool { return true }
	selected := command.RoomOf(*c.st, c.st.Palette.Chosen)
	isCommand := selected == "" && c.st.Palette.Chosen.Name != ""
	_, isExact, _ := command.Find(*c.st, query, anyRoom)
	isFinal := isExact || isCommand || c.st.Palette.IsMoved || query == "" || strings.ContainsAny(query, "#/")
	needsRooms := c.isListingRooms && c.CanQuery("")
	if isFinal || (!needsRooms && !c.FindPeople(query).Pending) {
		return false
	}
	d := c.input.depart(query)
	d.IsBusy = true
	open := func(error) { // After an error, the known rooms and users count.
		st := *c.st
		st.Found = st.Lookups[pending.LookUpUsers.Of(query)].Users
		room, isExact, err := command.Find(st, query, anyRoom)
		switch {
		case c.st.Pending.HasEnded(d):
		case !isExact && selected != "":
			c.travel(d, selected, 0, nil)
		case err != nil:
			c.Fail("%v", err)
			c.input.fail(d, c.st.Notice)
		default:
			c.travel(d, room, 0, nil)
		}
	}
	c.input.lookUp(*c.st, pending.LookUpUsers.Of(query), func(err error) {
		if err == nil && c.isListingRooms {
			c.input.lookUp(*c.st, pending.LookUpRooms.Of(""), open)
		} else {
			open(err)
		}
	})
	return true
}

// ForgetPeople discards the results of FindPeople, so that the next search finds new accounts.
func (c *Controller) ForgetPeople() {
	c.peopleSearches.results, c.st.Found, c.st.Lookups = nil, nil, nil
}

// resetPeople discards what the previous login has learned about users, who may belong to another cluster.
func (c *Controller) resetPeople() {
	c.ForgetPeople()
	c.st.Members, c.st.Statuses, c.membersRoom = nil, nil, ""
	c.st.Profiles = c.opts.Profiles
	if c.st.Profiles == nil || c.st.Server.External { // In a shared cache, a name's form reveals its namesakes.
		c.st.Profiles = &people.Cache{}
	}
	c.input.profiles = c.st.Profiles
	if c.opts.UsernamesOnly {
		c.st.Profiles = nil
	}
}

// maintainPeople searches the directory for the name that the user is typing, and fetches the profiles that are due.
func (c *Controller) maintainPeople() {
	if !c.CanQuery("") {
		return
	}
	c.FindTeams(c.st.Draft().String())
	c.findTypedName()
	c.loadActiveMembers()
	intent := c.input.Intent()
	c.input.lookAhead(intent)
	c.findStatuses(intent.Named)
	if users := c.st.Current().Users; !c.opts.Browser { // A terminal omits usernames, so it must know which names are alike.
		for _, user := range users[:min(len(users), comms.MaxPage)] {
			c.st.Profiles.Name(user)
		}
	}
	c.findBots(c.st.Active)
	if c.opts.Now().Sub(c.peopleSearches.usedAt) > peopleSearchLifetime {
		c.ForgetPeople()
	}
	s, profiles := c.session, c.st.Profiles
	if users := profiles.Due(c.opts.Now()); users != nil {
		c.effects.Request(func(ctx context.Context) func() {
			if _, err := profiles.Fetch(ctx, s, users...); err != nil {
				c.opts.Logger.Debug("cannot fetch profiles", "err", err)
			}
			return func() {} // the front end draws again
		})
	}
}

// findTypedName searches the directory for the name in the palette, in a search's from: filter, or in the draft.
func (c *Controller) findTypedName() {
	var text string
	switch {
	case c.st.Overlay == state.OverlayPalette:
		if text = strings.TrimSpace(c.st.Palette.Query.String()); strings.ContainsAny(text, "#/") {
			return
		}
	case c.search.isListed():
		text = wordsearch.AuthorFilter(c.search.query.String())
	default:
		text = command.TypedUser(c.st.Draft().Before())
	}
	if text == "" {
		return
	}
	c.st.MatchUsers(c.st.KnownUsers(), text) // makes the cache fetch the names that completion compares
	if result := c.FindPeople(text); c.search.isListed() && !result.Pending {
		c.search.resolveAuthor()
	}
}

// reportUnreached shows a notice if e is a message of the user with a mention that reaches nobody, or that misses
// the user whose display name it has.
func (c *core) reportUnreached(e client.Event) {
	m, _ := e.(client.Message)
	r := c.st.Room(m.Room)
	if !m.Mine || m.Kind != comms.KindMessage || r == nil || state.IsConversation(m.Room) {
		return
	}
	isNote := slices.Equal(r.Group.Members, []string{c.st.User}) // It may be the text of a scheduled message.
	if _, hasFile := m.Fields.File(); hasFile || isNote {
		return
	}
	if comms.MentionsEveryone(m.Content) && !m.Fields.Everyone() && !r.IsDirect() {
		c.Say("@channel was sent as text, and notifies nobody")
	}
	_, text, _ := m.Answer()
	if notice := cmp.Or(m.Fields.Unnotified(), atname.LimitNotice(text)); notice != "" {
		c.Say("%s", textio.OneLine(notice))
		return
	}
	teams := m.Fields.Teams().All()
	absent := slices.DeleteFunc(textformat.AtUsers(text, c.st.KnowsUser), func(name string) bool {
		return name == c.st.User || r.Users.Has(name) || textformat.MeansRoom(name) || slices.Contains(teams, name)
	})
	written := command.WrittenNames(text)
	if len(absent)+len(written) == 0 {
		return
	}
	slices.Sort(absent)
	absent = slices.Compact(absent)
	s, atSending := c.session, *c.st
	c.effects.Request(func(ctx context.Context) func() {
		notice := describeMissed(ctx, s, atSending, text, written)
		if notice == "" && len(absent) > 0 {
			notice = describeUnreached(ctx, s, atSending.Profiles, m.Room, absent[:min(len(absent), atname.Max)])
		}
		return func() {
			if notice != "" {
				c.Say("%s", notice)
			}
		}
	})
}

// describeMissed returns a notice about a user whom a message addresses by display name in vain, or "".
func describeMissed(ctx context.Context, s *client.Session, st state.State, text string, written []string) string {
	for _, name := range written {
		if bare := strings.TrimLeft(name, "@＠"); bare != name || strings.HasPrefix(text, name+":") {
			st, _ = query.LookUpUsers(ctx, s, st, bare) // After an error, the known users count.
		}
	}
	users, name := command.MissedUsers(st, text)
	if users == nil {
		return ""
	}
	return fmt.Sprintf("%s was not notified; write @%s", strings.TrimLeft(name, "@＠"), strings.Join(users[:min(len(users), 3)], " or @"))
}

// reportBlocked shows a notice if e is the user's first message in the active direct conversation or group since the
// client started, and a recipient cannot read it. A conversation with a bot is checked at each message, because its user
// awaits an immediate answer.
func (c *core) reportBlocked(e client.Event) {
	m, is := e.(client.Message)
	if !is || !m.Mine || m.Room != c.st.Active {
		return
	}
	r := c.st.Room(m.Room)
	if r == nil || !(state.Line{Record: m.Record}).IsMessage() {
		return
	}
	recipients := c.st.Recipients(m.Room)
	isWithBot := len(recipients) == 1 && len(r.Bots.Notices) > 0
	if recipients == nil || (r.RecipientsChecked && !isWithBot) {
		return
	}
	*c.st = c.st.Update(m.Room, func(r *state.Room) { r.RecipientsChecked = true })
	s := c.session
	c.effects.Request(func(ctx context.Context) func() {
		warning := people.WarnIfUnreachable(ctx, s, m.Room, recipients)
		return func() {
			if warning != "" {
				c.Say("%s", warning)
			}
		}
	})
}

// describeUnreached returns a notice about the names that have no account or cannot read a room. It returns "" if there are
// none, and after an error.
func describeUnreached(ctx context.Context, s *client.Session, profiles *people.Cache, room string, names []string) string {
	valid := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return comms.CheckUserName(name) != nil })
	var accounts []comms.Profile
	var facts []comms.Fact
	var err error
	if len(valid) > 0 {
		accounts, err = profiles.Fetch(ctx, s, valid...)
	}
	if err == nil && comms.IsPrivate(room) {
		facts, err = s.Facts(ctx, room)
	}
	if err != nil {
		return ""
	}
	settings := roles.In(facts)
	members := settings.Users(comms.RoleMember, comms.RoleOwner)
	var unknown, unreachable, outsiders, externals, notices []string
	for _, name := range names {
		switch i := slices.IndexFunc(accounts, func(p comms.Profile) bool { return p.User == name }); {
		case profiles.Get(name).Unreachable:
			unreachable = append(unreachable, name)
		case i < 0:
			unknown = append(unknown, "@"+name)
		case comms.IsPrivate(room) && !slices.Contains(members, name):
			outsiders = append(outsiders, name)
		case !comms.IsPrivate(room) && accounts[i].External:
			externals = append(externals, name)
		}
	}
	if unknown != nil {
		notices = append(notices, "no account is named "+strings.Join(unknown, " or ")+", so that mention reaches nobody")
	}
	if unreachable != nil {
		notices = append(notices, "your mention does not reach "+strings.Join(unreachable, ", ")+", who cannot read messages")
	}
	if outsiders != nil {
		notices = append(notices, "only members can see your message, so it does not reach "+strings.Join(outsiders, ", "))
	}
	if externals != nil {
		notices = append(notices, "external users cannot see public rooms, so your message does not reach "+strings.Join(externals, ", "))
	}
	return strings.Join(notices, "; ")
}
