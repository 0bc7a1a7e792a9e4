package chat

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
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

// ForgetPeople discards the results of FindPeople, so that the next search finds new accounts.
func (c *Controller) ForgetPeople() { c.peopleSearches.results, c.st.Found = nil, nil }

// resetPeople discards what the previous login has learned about users, who may belong to another cluster.
func (c *Controller) resetPeople() {
	c.ForgetPeople()
	c.st.Profiles = c.opts.Profiles
	if c.st.Profiles == nil {
		c.st.Profiles = &people.Cache{}
	}
}

// maintainPeople searches the directory for the name that the user is typing, and fetches the profiles that are due.
func (c *Controller) maintainPeople() {
	if !c.CanQuery("") {
		return
	}
	c.findTypedName()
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
		text = command.TypedUser(c.st.Current().Draft.Before())
	}
	if text == "" {
		return
	}
	c.st.MatchUsers(c.st.KnownUsers(), text) // makes the cache fetch the names that completion compares
	if result := c.FindPeople(text); c.search.isListed() && !result.Pending {
		c.search.resolveAuthor()
	}
}

// ReportNonMembers calls say if e is a message of the user that mentions accounts which cannot read its private room.
func ReportNonMembers(st *state.State, e client.Event, effects *Effects, s *client.Session, say func(format string, args ...any)) {
	m, is := e.(client.Message)
	if !is || !m.Mine || m.Kind != comms.KindMessage || !comms.IsPrivate(m.Room) || state.IsConversation(m.Room) {
		return
	}
	r := st.Room(m.Room)
	absent := atname.Find(m.Content, func(user string) bool {
		return r != nil && !r.Users.Has(user) && user != "here" && comms.CheckOwnName(user) == nil
	})
	if len(absent) == 0 {
		return
	}
	effects.Request(func(ctx context.Context) func() {
		outsiders := nonMembers(ctx, s, r.Name, absent)
		return func() {
			if outsiders != nil {
				say("only members can see your message, so it does not reach %s", strings.Join(outsiders, ", "))
			}
		}
	})
}

// ReportBlocked calls say if e is the user's first message in the active direct conversation or group since the
// client started, and a recipient's account is blocked.
func ReportBlocked(st *state.State, e client.Event, effects *Effects, s *client.Session, say func(format string, args ...any)) {
	m, is := e.(client.Message)
	if !is || !m.Mine || m.Room != st.Active {
		return
	}
	r := st.Room(m.Room)
	if r == nil || r.RecipientsChecked || !(state.Line{Record: m.Record}).IsMessage() {
		return
	}
	recipients := st.Recipients(m.Room)
	if recipients == nil {
		return
	}
	*st = st.Update(m.Room, func(r *state.Room) { r.RecipientsChecked = true })
	effects.Request(func(ctx context.Context) func() {
		warning := people.WarnIfBlocked(ctx, s, recipients)
		return func() {
			if warning != "" {
				say("%s", warning)
			}
		}
	})
}

// nonMembers returns those of users who have an account and cannot read a private room. It returns nil after an error.
func nonMembers(ctx context.Context, s *client.Session, room string, users []string) (outsiders []string) {
	facts, err := s.Facts(ctx, room)
	if err != nil {
		return nil
	}
	accounts, _ := s.People(ctx, comms.ListPeople{Users: users})
	for _, p := range accounts.People {
		hasRole := func(role string) bool {
			return slices.Contains(facts, comms.Fact{Key: comms.FactRole + p.User, Value: role})
		}
		if !hasRole(comms.RoleMember) && !hasRole(comms.RoleOwner) {
			outsiders = append(outsiders, p.User)
		}
	}
	return outsiders
}
