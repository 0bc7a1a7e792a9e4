package plain

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
)

const (
	// namesTimeout limits how long output waits for display names.
	namesTimeout = time.Second
	// namesPause is how long usernames are printed after that wait has failed.
	namesPause = 5 * time.Second
)

// loadNames fetches the missing display names of users. It waits for them, because a printed line cannot be corrected.
func (p *lineClient) loadNames(users ...string) { p.loadProfiles(p.st.Profiles, users...) }

func (p *lineClient) loadProfiles(profiles *people.Cache, users ...string) {
	missing := slices.DeleteFunc(slices.Clone(users), func(user string) bool { return !profiles.Lacks(user) })
	if len(missing) == 0 || !p.st.Router.Up || time.Since(p.namesFailedAt) < namesPause {
		return
	}
	ctx, cancel := context.WithTimeout(p.effects.Ctx, max(namesTimeout, p.MinTimeout))
	defer cancel()
	if _, err := profiles.Fetch(ctx, p.Session, missing[:min(len(missing), comms.MaxPage)]...); err != nil {
		p.namesFailedAt = time.Now()
	}
}

// loadNamesIn is loadNames for the users whom the output for an event names.
func (p *lineClient) loadNamesIn(e client.Event) {
	switch e := e.(type) {
	case client.Joined:
		p.label(e.Room)
	case client.Presence:
		p.loadNames(slices.Concat(e.Joined, e.Left)...)
	case client.Message:
		fact, _ := e.Fields.Fact()
		if user, isRole := roles.UserOf(fact.Key); isRole {
			p.loadNames(user)
		}
		p.loadNames(e.User)
	}
}

// label is State.Label, after loading the members of a group and their display names. Otherwise the first lines about a
// group would name it differently.
func (p *lineClient) label(room string) string {
	if group.HasName(room) && p.st.Recipients(room) == nil && !p.askedGroups.Has(room) {
		p.askedGroups = p.askedGroups.With(room)
		ctx, cancel := context.WithTimeout(p.effects.Ctx, max(namesTimeout, p.MinTimeout))
		defer cancel()
		if facts, err := p.Session.Facts(ctx, room); err == nil {
			p.st = p.st.WithMembers(room, group.Members(room, roles.In(facts)))
		}
	}
	p.loadNames(p.st.Recipients(room)...)
	return p.st.Label(room)
}

// prefix returns the room's name as it precedes the author of a message. Display names have spaces, so they need
// a delimiter.
func (p *lineClient) prefix(room string) string {
	label := p.label(room)
	for _, user := range p.st.Recipients(room) {
		if p.st.Profiles.Get(user).Name != "" || p.st.Profiles.Get(user).External {
			return "(with " + p.st.ShortTitle(room) + ")"
		}
	}
	return label
}
