package command

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sahilm/fuzzy"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// OpenPalette shows the palette with an empty query.
func OpenPalette(s state.State) state.State {
	s.Overlay, s.Palette = state.OverlayPalette, state.Palette{News: map[string]bool{}}
	for _, r := range s.Rooms {
		s.Palette.News[r.Name] = r.Badge() != ""
	}
	return Choose(s, 0)
}

// Choices returns the matches for the palette's query, best first. An empty query lists the rooms, unread ones first.
// "#" lists the rooms in list order, and "/" the commands in help order.
func Choices(s state.State) []state.Choice {
	switch query := strings.TrimSpace(s.Palette.Query.String()); {
	case query == "":
		return unreadFirstChoices(s)
	case s.Palette.IsDirectory && strings.HasPrefix(query, "#"):
		return directoryChoices(s, query)
	case query == "#":
		return roomChoices(s)
	case query == "/":
		return commandChoices(s)
	case strings.HasPrefix(query, "#"):
		return ranked(s, query, withNamedRooms(s, query, matchingChoices(query, roomChoices(s), "")))
	case strings.HasPrefix(query, "/"):
		if c, ok := syntax.Lookup(query[1:]); ok && len(query) > len("/xx") { // a shorter alias is more likely the start of a name
			query = "/" + c.Name
		}
		return matchingChoices(query, append(commandChoices(s), userChoices(s)...), "")
	default:
		all := append(roomChoices(s), commandChoices(s)...)
		found := withNamedRooms(s, query, matchingChoices(query, append(all, userChoices(s)...), "#/"))
		return ranked(s, query, withNamedUsers(s, query, found))
	}
}

// withNamedRooms adds the further rooms that query names, as when it omits the accents of a title.
func withNamedRooms(s state.State, query string, choices []state.Choice) []state.Choice {
	named, isListed := state.NewRoomQuery(query), map[string]bool{}
	for _, c := range choices {
		isListed[c.Room] = true
	}
	for _, r := range s.Rooms {
		if !isListed[r.Name] && !r.IsDirect() && named.Match(r) != state.NoMatch {
			choices = append(choices, roomChoice(s, r))
		}
	}
	return choices
}

// directoryChoices returns the Directory.
func directoryChoices(s state.State, query string) (all []state.Choice) {
	for _, r := range Directory(s, query) {
		choice, joined := roomChoice(s, r), ""
		if r.Place > 0 {
			joined = "joined"
		}
		choice.About = textio.JoinParts(joined, DescribeUsage(r.Usage, s.Now), choice.About)
		all = append(all, choice)
	}
	return all
}

// withNamedUsers adds the further users whose username or display name matches query, and describes all users by their
// display names.
func withNamedUsers(s state.State, query string, choices []state.Choice) []state.Choice {
	users := slices.DeleteFunc(s.MatchUsers(s.KnownUsers(), query), func(user string) bool { return !mayWriteTo(s, user) })
	users = users[:min(len(users), people.MaxFound)]
	for _, user := range users {
		i := slices.IndexFunc(choices, func(c state.Choice) bool { return c.Room == "" && c.Name == user })
		if i < 0 {
			i, choices = len(choices), append(choices, state.Choice{Name: user})
		}
		choices[i].About = cmp.Or(s.Profiles.Get(user).Label(), choices[i].About)
		if r := s.Room(comms.Conversation(s.User, user)); r != nil && s.Profiles.Get(user).Name != "" { // one entry for both
			choices[i].Badge = r.Badge()
			choices = slices.DeleteFunc(choices, func(c state.Choice) bool { return c.Room == r.Name })
		}
	}
	return choices
}

// matchingChoices returns the choices that fuzzily match query, best first. Leading characters that are in
// ignoredPrefixes are skipped in the choices' names.
func matchingChoices(query string, all []state.Choice, ignoredPrefixes string) (found []state.Choice) {
	names := make([]string, len(all))
	for i, c := range all {
		names[i] = strings.TrimLeft(strings.Replace(c.Name, "[", "#", 1), ignoredPrefixes) // The private room [board] is typed as #board.
	}
	for _, m := range fuzzy.Find(query, names) {
		c := all[m.Index]
		for _, at := range m.MatchedIndexes {
			c.Marks = append(c.Marks, at+len(c.Name)-len(names[m.Index]))
		}
		found = append(found, c)
	}
	return found
}

// roomChoices returns all rooms in list order.
func roomChoices(s state.State) (all []state.Choice) {
	for _, r := range s.InListOrder() {
		all = append(all, roomChoice(s, r))
	}
	return all
}

func roomChoice(s state.State, r *state.Room) state.Choice {
	choice := state.Choice{Name: s.DisplayName(r.Name), Room: r.Name, Badge: r.Badge()}
	choice.About = DescribeRoom(comms.Room{Description: r.Description, Archived: r.Archived})
	if mark := s.RoomMark(r); mark != "" {
		choice.About = strings.TrimSpace(mark + " " + choice.About)
	}
	if r.Title != "" { // The query may be the title or the name.
		choice.Name = withRoomName(s, r, choice.Name)
	}
	if state.IsConversation(r.Name) { // The query may be either name.
		user := s.Recipients(r.Name)[0]
		choice.Name = s.Profiles.FullName(user)
		if s.Profiles.Get(user).Bot {
			choice.About = strings.TrimSpace(people.BotMark + " " + choice.About)
		}
	}
	return choice
}

// withRoomName completes the displayed name of a room that has a title, so that it has both.
func withRoomName(s state.State, r *state.Room, displayed string) string {
	switch name := s.ShortName(r.Name); {
	case s.RoomTitle(r.Name) == name:
		return displayed + " (" + r.Title + ")"
	case !strings.EqualFold(r.Title, name):
		return displayed + " (" + name + ")"
	}
	return displayed
}

// unreadFirstChoices returns all rooms, starting with those that were unread when the palette was opened.
func unreadFirstChoices(s state.State) (all []state.Choice) {
	var others []state.Choice
	for _, c := range roomChoices(s) {
		if s.Palette.News[c.Room] {
			all = append(all, c)
		} else {
			others = append(others, c)
		}
	}
	return append(all, others...)
}

// commandChoices returns all commands in help order.
func commandChoices(s state.State) (all []state.Choice) {
	for _, c := range s.Commands() {
		all = append(all, state.Choice{Name: "/" + c.Name, About: c.Does})
	}
	return all
}

// userChoices returns everyone who shares a room with the user, with the shared rooms.
func userChoices(s state.State) (all []state.Choice) {
	rooms := map[string][]string{}
	var names []string
	for _, r := range s.Rooms {
		for _, u := range r.Users.Without(s.User) {
			if rooms[u] == nil {
				names = append(names, u)
			}
			rooms[u] = append(rooms[u], s.DisplayName(r.Name))
		}
	}
	for _, u := range names {
		if mayWriteTo(s, u) {
			all = append(all, state.Choice{Name: u, About: "in " + strings.Join(rooms[u], ", ")})
		}
	}
	return all
}

// mayWriteTo reports whether to offer a conversation with a user. An external user cannot start one.
func mayWriteTo(s state.State, user string) bool {
	return !s.Server.External || s.Room(comms.Conversation(s.User, user)) != nil
}

// Choose moves the palette's selection by the given number of lines, wrapping around.
func Choose(s state.State, by int) state.State {
	choices := Choices(s)
	if !s.Palette.IsMoved && by > 0 && IsTie(s, choices) {
		by-- // Nothing is selected yet.
		s.Palette.IsMoved = true
	}
	s.Palette.IsMoved = s.Palette.IsMoved || by != 0
	s.Palette = s.Palette.Choose(choices, by)
	s.Palette = Highlight(s, choices)
	return s
}

// Highlight returns the palette with its selection among choices. Until the user moves that, it is the user whose exact
// name the query is, who may arrive late from the directory, and nothing if several users have that name.
func Highlight(s state.State, choices []state.Choice) state.Palette {
	switch {
	case s.Palette.IsMoved:
	case IsTie(s, choices):
		s.Palette.Chosen = state.Choice{}
		return s.Palette
	case len(choices) > 0 && rank(s, s.Palette.Query.String(), choices[0]) == rankPerson:
		s.Palette.Chosen = choices[0]
	}
	return s.Palette.Choose(choices, 0)
}

// IsTie reports whether the best choices are different users with exactly the name in the palette's query.
func IsTie(s state.State, choices []state.Choice) bool {
	for _, c := range choices {
		if rank(s, s.Palette.Query.String(), c) != rankPerson {
			return false
		}
		if userOf(s, c) != userOf(s, choices[0]) {
			return true
		}
	}
	return false
}
