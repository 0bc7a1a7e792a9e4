package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// maxUserOptions is how many users a question lists. With Cancel, each option has one digit.
const maxUserOptions = 8

// separators match at the start of a further name.
var separators = map[syntax.Target]*regexp.Regexp{
	syntax.Recipients: regexp.MustCompile(`^ ?,\S`), // Completion adds a space before a comma.
	syntax.Users:      regexp.MustCompile(`^[ ,]+[^ ,]`),
}

// resolveUsers replaces the names in a command with usernames.
func (r Resolver) resolveUsers(line syntax.Parsed) pending.Intent {
	row := line.Row()
	if line.Command == "member" && comms.IsPrivate(r.State.Active) { // see runMember
		row, _ = syntax.Lookup("invite")
	}
	separator := separators[row.Target]
	place, end, isShortForPrivate := r.place(), "", false
	switch {
	case line.Room == "":
	case row.Target == syntax.Recipients:
		return r.resolvePost(line.Room, line.Text)
	default:
		room, refused := shareRoom(r.State, "#"+line.Room)
		if refused != "" {
			return refusal("%s", refused)
		}
		place, end, line.Args = r.State.MarkedLabel(room), " #"+room, line.Text
		if comms.IsPrivate(room) {
			place, isShortForPrivate = "the private room "+place, room != line.Room
		}
	}
	if state.FirstWord(line.Args) == "" {
		return pending.Intent{}
	}
	done, text := "/"+line.Command+" ", line.Args
	if strings.Contains(state.FirstWord(text), "\n") { // A text may start in the line below the name.
		text = strings.Replace(text, "\n", " ", 1)
	}
	if name, duration := cutDuration(text); row.Target == syntax.UserAndTime && duration != "" {
		text, end = name, " "+duration
	}
	var users []string
	for {
		m, undecided := r.resolveName(text, separator != nil, func(m state.UserMatch) string {
			return done + "@" + m.User + m.Rest + end
		})
		if m.User == "" {
			return undecided
		}
		done, text = done+"@"+m.User, m.Rest
		users = append(users, r.fullName(m.User))
		if separator == nil || !separator.MatchString(text) {
			break
		}
		done, text = done+",", strings.TrimLeft(text, " ,")
	}
	if done == "/dm @"+r.State.User {
		row.Shows = "Note to yourself"
	}
	args := []any{strings.Join(users, ", "), place}[:strings.Count(row.Shows, "%s")]
	intent := pending.Intent{Line: done + text + end, Does: fmt.Sprintf(row.Shows, args...)}
	if isShortForPrivate {
		return r.askIfPublicNamesake(line.Room, intent)
	}
	return intent
}

// askIfPublicNamesake asks before a line grants access to a private room whose short name may mean a public room. The
// state's list of public rooms may be outdated, so a router is asked.
func (r Resolver) askIfPublicNamesake(name string, intent pending.Intent) pending.Intent {
	found, isLookedUp := r.State.Lookups[pending.LookUpRoom.Of(name)]
	switch {
	case !isLookedUp && !r.IsOffline:
		return pending.Intent{Lookup: pending.LookUpRoom.Of(name)}
	case isLookedUp && !found.HasRoom:
		return intent
	}
	return pending.Intent{
		Does:    "#" + name + " may also mean a public room; to add users there, open it with the finder.",
		Options: []pending.Option{{Label: intent.Does, Line: intent.Line}},
	}
}

// resolveName returns the user whom text names, or else the lookup, question or refusal. isListed means that more may
// follow the name, and that the user must have an account. lineWith returns the line for an answer.
func (r Resolver) resolveName(text string, isListed bool, lineWith func(state.UserMatch) string) (state.UserMatch, pending.Intent) {
	name, hasRest, rest := text, isListed, ""
	if quoted, after, isClosed := strings.Cut(strings.TrimPrefix(text, `"`), `"`); isClosed && text[0] == '"' {
		name, hasRest, rest = quoted, false, after
		if state.FirstWord(after) != "" {
			rest = " " + after
		}
	}
	first := state.FirstWord(name)
	asUsername := state.UserMatch{User: state.NormalizeUser(first), Rest: name[len(first):] + rest}
	if strings.HasPrefix(first, "@") || first == "" {
		return asUsername, pending.Intent{}
	}
	st, lookup := query.WithFoundUsers(r.State, pending.LookUpUsers, name)
	isKnownUsername := name == first && st.KnowsUser(asUsername.User) // No display name can be an account's username.
	if lookup != "" && !r.IsOffline && !isKnownUsername {
		return state.UserMatch{}, pending.Intent{Lookup: pending.LookUpUsers.Of(lookup)}
	}
	matches, isExact := st.NamedUsers(name, hasRest)
	for i := range matches {
		matches[i].Rest += rest
	}
	mayBeUnseen := !isListed || r.IsOffline // such as a guest
	switch {
	case isExact && len(matches) == 1:
		return matches[0], pending.Intent{}
	case len(matches) == 0 && mayBeUnseen && (hasRest || name == first):
		return asUsername, pending.Intent{}
	case len(matches) == 0 && hasRest:
		return state.UserMatch{}, refusal("%v", errNoUser(first))
	case len(matches) == 0:
		return state.UserMatch{}, refusal("%v", errNoUser(name))
	}
	question := pending.Intent{Does: "Which user do you mean by " + quote(first) + "?"}
	if more := len(matches) - maxUserOptions; more > 0 {
		question.Does += fmt.Sprintf(" %d more match.", more)
	}
	for _, m := range matches[:min(len(matches), maxUserOptions)] {
		label := r.fullName(m.User)
		if !comms.IsBlank(m.Rest) {
			label += ": " + quote(m.Rest)
		}
		question.Options = append(question.Options, pending.Option{Label: label, Line: lineWith(m)})
	}
	return state.UserMatch{}, question
}

// fullName returns a user's display name and username. The username comes first if the display name could mislead.
func (r Resolver) fullName(user string) string {
	name := r.State.Profiles.Name(user)
	bare, mark := people.CutMark(name)
	if strings.EqualFold(bare, user) || name == r.State.Profiles.FullName(user) {
		return name
	}
	return bare + " (" + user + ")" + mark
}

// LookUp fetches what Intent.Lookup names: a message, public rooms, the users who match a name, or State.Web. It returns
// the function that adds the result to the state.
func LookUp(ctx context.Context, s *client.Session, st state.State, lookup pending.Lookup) (func(state.State) state.State, error) {
	var found state.LookupResult
	var page comms.HistoryPage
	var err error
	name := lookup.Name
	room, seq, _ := linktext.ParsePermalink(name)
	var web string
	var rooms []comms.Room
	switch lookup.Kind {
	case pending.LookUpWeb:
		web = FetchWebURL(ctx, s)
	case pending.LookUpRoom:
		var list comms.RoomList
		list, err = s.Rooms(ctx, comms.ListRooms{Prefix: name, Limit: 1})
		found.HasRoom = len(list.Rooms) > 0 && list.Rooms[0].Name == name
	case pending.LookUpRooms:
		rooms, err = PublicRooms(ctx, s)
	case pending.LookUpTitle:
		rooms, err = findRooms(ctx, s, name)
	case pending.LookUpMessage:
		page, err = s.History(ctx, comms.History{Room: room, From: seq, Limit: 1})
	case pending.LookUpMention:
		found, rooms = findMentioned(ctx, s, st, name)
	default:
		found, err = query.FindUsers(ctx, s, st, name)
	}
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && !comms.Retryable(refused.Code) {
		err = nil // There is no such message, or the server has no directory and checks the name later.
		found.Users = found.Users.With(state.NormalizeUser(name))
	}
	return func(now state.State) state.State {
		if len(page.Records) == 1 && page.Records[0].Seq == seq && now.Room(room) != nil {
			now = now.WithOriginal(room, now.UpToDate(st, room, page.Records)[0])
		}
		if len(rooms) > 0 {
			now = now.WithRooms(rooms)
		}
		lookups := map[pending.Lookup]state.LookupResult{lookup: found}
		maps.Copy(lookups, now.Lookups)
		now.Lookups, now.Web = lookups, cmp.Or(now.Web, web)
		return now
	}, err
}
