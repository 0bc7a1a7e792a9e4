package web

import (
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// This file has the dialog "people", which tells who is in the active room.

// peoplePanel lists the users who are present, followed by the absent members and users with a role.
type peoplePanel struct {
	Present, Absent []person
	Bots            []string // see state.Bots.Notices
	CanAdd          bool
	Size            string // of a public room whose members are known
	HasMore         bool   // a longer query finds users who are not listed
	Pending         bool
	Failure         string
}

// panelMembers returns the members of the active public room who match the dialog's query.
func (s *session) panelMembers() state.Members {
	query := state.MembersQuery{Room: s.st.Active, Text: s.panel.Text}
	if all := s.st.MembersOf(query.Room); all.IsLoaded && len(all.Users) <= maxListed {
		query.Text = "" // The profiles of all members are loaded.
	}
	if !s.st.Members[query].IsLoaded || !s.panel.hasAskedForMembers { // An open dialog does not poll.
		s.panel.hasAskedForMembers = true
		s.chat.FindMembers(query, true)
	}
	return s.st.Members[query]
}

func (s *session) peoplePanel() peoplePanel {
	r, members := s.st.Current(), s.panelMembers()
	p := peoplePanel{
		Bots: r.Bots.Notices, CanAdd: s.canAdd() && s.panel.Text == "", HasMore: members.IsPartial,
		Pending: members.IsPending && !members.IsLoaded,
	}
	if size := members.Size; size > 0 {
		if size == len(members.Users) { // The list may be older than the users who are present.
			size = len(members.Users.With(r.Users...))
		}
		p.Size = state.Plural(size, "member")
	}
	if members.Err != nil {
		p.Failure = errorText(members.Err)
	}
	list := func(names []string) (people []person) {
		names = s.st.MatchUsers(names, s.panel.Text)
		p.HasMore = p.HasMore || len(names) > maxListed
		for _, name := range names[:min(len(names), maxListed)] {
			people = append(people, s.person(oneLine(name)))
		}
		return people
	}
	absent := members.Users
	for _, fact := range s.panel.facts {
		// Only those who can lift a ban need to find the banned users.
		if name, isRole := roles.UserOf(fact.Key); isRole && fact.Value == comms.RoleBanned && members.Size > 0 && !s.isOwner() {
			absent = absent.Without(name)
		} else if isRole && (members.Size == 0 || s.isOwner()) {
			absent = absent.With(name)
		}
	}
	p.Present, p.Absent = list(r.Users), list(absent.Without(r.Users...))
	return p
}
