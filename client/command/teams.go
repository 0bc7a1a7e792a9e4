package command

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/textformat"
)

// px has no managed groups. Instead, @design can be replaced in the draft with the members of the public room #design,
// so that the message has only ordinary mentions.

// maxTeams limits the names in one draft that are compared with rooms, and the teams that one name completes to.
const maxTeams = 4

// minTeamPrefix is how many bytes of a name complete to teams. Each team costs a request for its members.
const minTeamPrefix = 3

// atWord matches a mention whose name may be in any script.
var atWord = regexp.MustCompile(`(?:^|[^\p{Latin}\d/\\&#@_=])([@＠]([\pL\pM\pN](?:[\pL\pM\pN_-]*[\pL\pM\pN])?))`)

// Team is the users whom a room's name can be completed to.
type Team struct {
	Room     string   // "" if the name is not that of one public room
	Users    []string // nil until they are loaded, and if there are none or too many
	IsTooBig bool
}

func (t Team) mentions() string { return "@" + strings.Join(t.Users, " @") }

// mayBeTeam reports whether @name has no other meaning.
func mayBeTeam(st state.State, name string) bool {
	name = strings.ToLower(name)
	return name != "" && !textformat.MeansRoom(name) && !st.KnowsUser(name) && !st.IsListedMember(name)
}

// TeamNames returns the first names after an @ in a draft that are not known to be usernames.
func TeamNames(st state.State, draft string) (names []string) {
	if len(draft) > comms.MaxContent {
		return nil
	}
	for _, m := range atWord.FindAllStringSubmatch(textformat.WithoutCode(draft), 2*atname.Max) {
		if len(names) < maxTeams && mayBeTeam(st, m[2]) {
			names = append(names, m[2])
		}
	}
	return names
}

// FindTeam returns the other users of the public room with a name or title, except bots. In a private room, it returns
// only those who can read it.
func FindTeam(st state.State, name string) (team Team) {
	if !st.ListsMembers(state.General) || !mayBeTeam(st, name) {
		return team
	}
	public := st
	public.Rooms = slices.DeleteFunc(slices.Clone(st.Rooms), func(r *state.Room) bool { return comms.IsPrivate(r.Name) })
	rooms := public.MatchRooms(name)
	if len(rooms) != 1 {
		return team
	}
	return teamOf(st, rooms[0])
}

// MatchTeams returns the team with a name, or else the first teams of which it starts the title or a word of the name.
func MatchTeams(st state.State, name string) (teams []Team) {
	if team := FindTeam(st, name); team.Room != "" {
		return []Team{team}
	}
	if len(name) < minTeamPrefix || !st.ListsMembers(state.General) || !mayBeTeam(st, name) {
		return nil
	}
	query, laterWord := state.NewRoomQuery(name), "-"+strings.ToLower(name)
	for _, r := range st.Rooms {
		matches := query.Match(r) != state.NoMatch || strings.Contains(r.Name, laterWord)
		if matches && st.ListsMembers(r.Name) && !r.Archived && len(teams) < maxTeams {
			teams = append(teams, teamOf(st, r))
		}
	}
	return teams
}

func teamOf(st state.State, r *state.Room) Team {
	members := st.MembersOf(r.Name)
	if members.IsLoaded && members.Err == nil { // The list may be older than the users who are present.
		members.Users = members.Users.With(r.Users...)
	}
	team := Team{Room: r.Name, IsTooBig: max(members.Size, len(members.Users)) > atname.Max}
	for _, user := range members.Users {
		canRead := !comms.IsPrivate(st.Active) || st.Current().Readers.Has(user)
		if !team.IsTooBig && canRead && user != st.User && !st.Profiles.Get(user).Bot {
			team.Users = append(team.Users, user)
		}
	}
	return team
}

// describeTeam describes the first team in a message, and returns the message with its members instead.
func describeTeam(st state.State, text string) (does, fix string) {
	for _, m := range atWord.FindAllStringSubmatchIndex(textformat.WithoutCode(text), 2*atname.Max) {
		team := FindTeam(st, text[m[4]:m[5]])
		switch label := st.Label(team.Room); {
		case team.IsTooBig:
			return fmt.Sprintf("%s has more than %d members, so mention them by name", label, atname.Max), ""
		case team.Users != nil:
			return "Tab inserts " + team.mentions(), text[:m[2]] + team.mentions() + text[m[3]:]
		case team.Room != "" && st.MembersOf(team.Room).IsLoaded:
			return label + " has nobody to mention here; its list of members can be a minute old", ""
		}
	}
	return "", ""
}
