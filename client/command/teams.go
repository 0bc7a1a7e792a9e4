package command

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// The shard decides which teams a message mentions; see comms.FactTeam. This file completes their names, and predicts
// the result.

// maxTeams limits the teams that one draft is described with, each of which costs a request for its members.
const maxTeams = 4

// MayNameUnknownTeam reports whether a draft has an @name that is neither a known username nor a known team.
func MayNameUnknownTeam(st state.State, draft string) bool {
	return len(draft) <= comms.MaxContent && slices.ContainsFunc(textformat.AtNames(draft), func(name string) bool {
		return !textformat.MeansRoom(name) && !st.KnowsUser(name) && !st.IsListedMember(name) && !st.IsTeam(name)
	})
}

// MentionedTeams returns the first known teams that a draft mentions.
func MentionedTeams(st state.State, draft string) (teams []string) {
	if len(draft) > comms.MaxContent || st.Current().IsDirect() {
		return nil
	}
	for _, name := range comms.UnquotedAtNames(draft) {
		if len(teams) < maxTeams && st.IsTeam(name) && !slices.Contains(teams, name) {
			teams = append(teams, name)
		}
	}
	return teams
}

// matchTeams returns the teams of which a text starts the name, one of its words or the title.
func matchTeams(st state.State, text string) (teams []string) {
	query, laterWord := state.NewRoomQuery(text), "-"+strings.ToLower(text)
	for _, r := range st.Rooms {
		if r.Team && st.IsTeam(r.Name) && (query.Match(r) != state.NoMatch || strings.Contains(r.Name, laterWord)) {
			teams = append(teams, r.Name)
		}
	}
	return teams
}

// describeTeam tells whom the mention of a team notifies, and returns those of them who are known.
func describeTeam(st state.State, team string) (whom string, users []string) {
	members, label := st.MembersOf(team), "#"+team
	if !members.IsLoaded || members.Err != nil {
		return "the members of " + label, nil
	}
	all := members.Users.With(st.Room(team).Users...) // The list may be older than the users who are present.
	users = slices.DeleteFunc(slices.Clone(all), func(user string) bool {
		return user == st.User || (comms.IsPrivate(st.Active) && !st.Current().Readers.Has(user))
	})
	count, size := len(users), max(members.Size, len(all))
	if !comms.IsPrivate(st.Active) {
		count += size - len(all)
	}
	switch count {
	case 0: // The list of a new team may be outdated.
		whom = "any members of " + label
	case 1:
		whom = "1 member of " + label
	default:
		whom = fmt.Sprintf("%d members of %s", count, label)
	}
	if size > comms.MaxSmallTeam {
		whom += ", with the limits of @channel"
	}
	return whom, users
}
