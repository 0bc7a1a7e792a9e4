package command

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// Only a username notifies. This file replaces a display name after an @ with the username, before a text is sent.

// atSign matches an @ that a name may follow.
var atSign = regexp.MustCompile(`(?:^|[\s(\[*_~"',;]|[^\x00-\x7f\p{Latin}])([@＠])`)

// maxNameLookups limits the names of one text that are looked up. The others are compared only with the known users.
const maxNameLookups = 8

// writtenName is an @ that is followed by the complete display names of one or more users.
type writtenName struct {
	at      int    // where the @ is in the line
	sign    int    // its length in bytes
	text    string // the rest of the line, as it was typed
	matches []state.UserMatch
	other   string // the username or team that the first word is, unless it is one of matches
}

// with returns the line with the username of a match in place of the name.
func (n writtenName) with(line string, m state.UserMatch) string {
	return line[:n.at] + "@" + m.User + line[n.at+n.sign+len(n.text)-len(m.Rest):]
}

// resolveText resolves a line that may carry a text. It replaces the display names that can mean only one user, and asks
// about the others.
func (r Resolver) resolveText(line syntax.Parsed, typed string, sight pending.Sight) pending.Intent {
	start := mentionsStart(line, typed)
	st, lookup := r.withNamedUsers(typed, start)
	r.State = st
	replaced, doubtful := replaceNames(st, typed, start)
	if replaced != typed {
		line, _ = syntax.Parse(replaced)
	}
	intent := r.resolveLine(line, replaced, sight)
	switch {
	case lookup != "":
		return pending.Intent{Lookup: pending.LookUpMention.Of(lookup), Does: intent.Does, Fix: intent.Fix, Named: intent.Named}
	case intent.IsRefused, intent.Lookup.IsNeeded():
		return intent
	case doubtful.matches != nil:
		return r.askAboutName(replaced, doubtful, intent)
	case replaced != typed:
		intent.Line = cmp.Or(intent.Line, replaced)
	}
	return intent
}

// mentionsStart returns where the part of a line begins in which names are mentions. That is its end if there is none.
func mentionsStart(line syntax.Parsed, typed string) int {
	isMessage := line.HasText() && line.Row().Target != syntax.Topic && line.Command != "status"
	switch {
	case !isMessage || len(typed) > comms.MaxContent || !strings.ContainsAny(typed, "@＠"):
		return len(typed)
	case line.Command == "":
		return 0
	}
	start := max(0, strings.LastIndex(typed, line.Args))
	if line.Row().Text == syntax.TextAfterFirst {
		start += strings.IndexFunc(line.Args, unicode.IsSpace)
	}
	return start
}

// namesIn returns each @ of a line from start, outside code and quotations, with the text that follows it. It omits @here
// and @channel.
func namesIn(line string, start int) (names []writtenName) {
	for _, m := range atSign.FindAllStringSubmatchIndex(textformat.WithoutCode(line[start:]), -1) {
		name := writtenName{at: start + m[2], sign: m[3] - m[2], text: line[start+m[3]:]}
		before := line[start:name.at]
		isQuoted := strings.HasPrefix(strings.TrimSpace(before[strings.LastIndex(before, "\n")+1:]), ">")
		if word := state.FirstName(name.text); word != "" && !isQuoted && !textformat.MeansRoom(strings.ToLower(word)) {
			names = append(names, name)
		}
	}
	return names
}

// withNamedUsers returns the state with the users whom the names in a line may mean, and the lookup that is missing.
func (r Resolver) withNamedUsers(line string, start int) (st state.State, missing string) {
	st = r.State
	if r.IsOffline || !st.ListsMembers(state.General) {
		return st, ""
	}
	names := namesIn(line, start)
	for _, name := range names[:min(len(names), maxNameLookups)] {
		words := state.FirstName(name.text)
		rest, hasMore := strings.CutPrefix(name.text[len(words):], " ")
		if second := state.FirstName(rest); hasMore && second != "" {
			words += " " + second
		} else if st.KnowsUser(strings.ToLower(words)) { // No display name can be an account's username.
			continue
		}
		if st, missing = query.WithFoundUsers(st, pending.LookUpMention, words); missing != "" {
			break
		}
	}
	return st, missing
}

// mentionTimeout is how long a message waits for the lookup of one of its names.
const mentionTimeout = 2 * time.Second

// findMentioned returns the users who match a name, and the team that has it. It ignores errors, because the message is
// more important: it is then sent as written, and the user is told afterwards whom it has missed.
func findMentioned(ctx context.Context, s *client.Session, st state.State, name string) (found state.LookupResult, teams []comms.Room) {
	ctx, cancel := context.WithTimeout(ctx, mentionTimeout)
	defer cancel()
	found, _ = query.FindUsers(ctx, s, st, name)
	if name = strings.ToLower(name); comms.CheckRoomName(name) == nil {
		list, _ := s.Rooms(ctx, comms.ListRooms{Prefix: name, Limit: 1})
		teams = slices.DeleteFunc(list.Rooms, func(room comms.Room) bool { return !room.Team })
	}
	return found, teams
}

// replaceNames returns a line with usernames in place of its unambiguous display names, and the first ambiguous one.
func replaceNames(st state.State, line string, start int) (replaced string, doubtful writtenName) {
	replaced = line
	done := 0 // where the last name ends in line; a display name may contain an @
	for _, name := range namesIn(line, start) {
		if name.at < done {
			continue
		}
		name.at += len(replaced) - len(line) // Only earlier text has changed.
		name.matches = st.UsersNamedAt(name.text)
		first := strings.ToLower(state.FirstName(name.text))
		isMatch := slices.ContainsFunc(name.matches, func(m state.UserMatch) bool { return m.User == first })
		if st.IsTeam(first) || (st.KnowsUser(first) && !isMatch) {
			name.other = first
		}
		switch {
		case len(name.matches) == 0:
		case st.IsTeam(first) && len(name.text)-len(name.matches[0].Rest) == len(first): // A display name cannot divert a team.
		case len(name.matches) > 1 || name.other != "":
			if doubtful.matches == nil {
				doubtful = name
			}
			done = len(line) - len(name.matches[0].Rest)
		case isMatch && !strings.HasPrefix(name.text, st.Profiles.Get(first).Name): // The username notifies already.
		case isMatch && strings.HasPrefix(name.text, first): // Otherwise "bob please" could remove a word from a sentence.
		default:
			replaced, done = name.with(replaced, name.matches[0]), len(line)-len(name.matches[0].Rest)
		}
	}
	return replaced, doubtful
}

// askAboutName asks whom a name in a line means. asWritten is what the line does without a change.
func (r Resolver) askAboutName(line string, name writtenName, asWritten pending.Intent) pending.Intent {
	written := strings.TrimSuffix(name.text, name.matches[0].Rest)
	question := pending.Intent{Does: "Whom do you mean by " + quote("@"+written) + "?"}
	for _, m := range name.matches[:min(len(name.matches), maxUserOptions-1)] {
		question.Options = append(question.Options, pending.Option{Label: r.fullName(m.User), Line: name.with(line, m)})
	}
	keep := pending.Option{Label: "Send it as written", Line: cmp.Or(asWritten.Line, line), IsExact: true}
	switch {
	case r.State.IsTeam(name.other):
		keep.Label = "The team #" + name.other
	case name.other != "":
		keep.Label = r.fullName(name.other)
	}
	if asWritten.Options == nil && asWritten.Revises == (pending.Revision{}) {
		question.Options = append(question.Options, keep)
	}
	return question
}
