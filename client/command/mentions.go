package command

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/textformat"
)

var (
	// atName matches an @ with the words that may be a display name, and leadingName the words before a colon or comma.
	atName      = regexp.MustCompile(`(?:^|[\s(]|[^\x00-\x7f\p{Latin}])([@＠]\pL[\pL\pM\pN'’-]*(?: \pL[\pL\pM\pN'’-]*){0,3})`)
	leadingName = regexp.MustCompile(`^(\pL[\pL\pM\pN'’. -]{0,63})[:,：，](?:\s|$|\pL)`)
	// atWord matches a mention whose name may be in any script.
	atWord = regexp.MustCompile(`(?:^|[^\p{Latin}\d/\\&#@_=])([@＠][\pL\pM\pN](?:[\pL\pM\pN_-]*[\pL\pM\pN])?)`)
)

// maxDescribedUsers is how many notified users a description names.
const maxDescribedUsers = 4

// cutMention removes the @ from the start of a word, also in the full-width form of East Asian keyboards.
func cutMention(word string) (name string, hasSign bool) {
	if name, hasSign = strings.CutPrefix(word, "＠"); hasSign {
		return name, true
	}
	return strings.CutPrefix(word, "@")
}

func isMention(word string) bool {
	_, hasSign := cutMention(word)
	return hasSign
}

// describeMentions tells whom a message notifies by name, and whom it adds to the room.
func (r Resolver) describeMentions(typed string) (intent pending.Intent) {
	st := r.State
	if len(typed) > comms.MaxContent || st.Active == "" || state.IsConversation(st.Active) {
		return intent
	}
	notified, outsiders, unreachable := mentionedUsers(st, typed)
	missed, written := MissedUsers(st, typed)
	teams := MentionedTeams(st, typed)
	if notified == nil && outsiders == nil && unreachable == nil && missed == nil && teams == nil {
		return intent
	}
	var whom []string
	if len(notified) > maxDescribedUsers {
		whom = append(whom, fmt.Sprintf("%d users", len(notified)))
	} else if notified != nil {
		whom, intent.Named = append(whom, r.fullNames(notified)), notified
	}
	withSign := textformat.AtUsers(typed, st.KnowsUser)
	mayBeAdded := slices.DeleteFunc(slices.Clone(notified), func(user string) bool { return !slices.Contains(withSign, user) })
	for _, team := range teams {
		text, users := describeTeam(st, team)
		whom, mayBeAdded = append(whom, text), append(mayBeAdded, users...)
	}
	intent.Does = "Notifies " + cmp.Or(strings.Join(whom, " and "), "nobody")
	if notice := atname.LimitNotice(typed); notice != "" {
		intent.Does += ", but " + notice
	}
	if outsiders != nil {
		intent.Does += ". Not a member: " + r.fullNames(outsiders)
	}
	if unreachable != nil {
		intent.Does += ". Cannot read messages: " + r.fullNames(unreachable)
	}
	intent.Does += r.describeAdditions(mayBeAdded)
	switch {
	case len(missed) == 1:
		intent.Does += ". Tab inserts @" + missed[0]
		intent.Fix = strings.Replace(typed, written, "@"+missed[0], 1)
	case missed != nil:
		name, _ := cutMention(written)
		intent.Does += fmt.Sprintf(". For %s, write @%s", name, strings.Join(missed[:2], " or @"))
	}
	for _, user := range intent.Named { // Statuses come last, because a narrow screen cuts off the end.
		if status := st.Statuses[user].Text; status != "" {
			intent.Does += ". " + user + ": “" + status + "”"
		}
	}
	if completesLastWord(typed, intent.Fix) {
		intent.Fix += " " // as after any completion, or the next word would become a part of the username
	}
	return intent
}

// completesLastWord reports whether a correction ends with a mention that the typed text does not end with.
func completesLastWord(typed, fix string) bool {
	mentions := atWord.FindAllStringSubmatch(fix, -1)
	if mentions == nil {
		return false
	}
	last := mentions[len(mentions)-1][1]
	return strings.HasSuffix(fix, last) && !strings.HasSuffix(typed, last)
}

// mentionedUsers returns the known users whom a message mentions, by whether they can read the active room.
func mentionedUsers(st state.State, text string) (notified, outsiders, unreachable []string) {
	readers := st.Current().Readers
	for _, user := range append([]string{attention.Addressee(text)}, textformat.AtUsers(text, st.KnowsUser)...) {
		isUser := user != "" && user != st.User && (st.KnowsUser(user) || st.IsListedMember(user))
		isOutside := isUser && st.Profiles.Get(user).External
		if comms.IsPrivate(st.Active) {
			isOutside = readers != nil && !readers.Has(user)
		}
		switch {
		case !isUser || slices.Contains(slices.Concat(notified, outsiders, unreachable), user):
		case st.Profiles.Get(user).Unreachable:
			unreachable = append(unreachable, user)
		case isOutside:
			outsiders = append(outsiders, user)
		default:
			notified = append(notified, user)
		}
	}
	return notified, outsiders, unreachable
}

// describeAdditions returns the sentence that tells which of the mentioned users a message adds to a public room, or "".
func (r Resolver) describeAdditions(mentioned []string) string {
	st := r.State
	members, place := st.MembersOf(st.Active), "room"
	if st.IsTeam(st.Active) {
		place = "team @" + st.Active
	}
	var added []string
	for _, user := range mentioned {
		if !members.Users.Has(user) && !st.Current().Users.Has(user) && !slices.Contains(added, user) {
			added = append(added, user)
		}
	}
	isKnown := members.IsLoaded && members.Err == nil
	switch {
	case len(added) == 0, !isKnown && !st.IsTeam(st.Active):
		return ""
	case members.IsPartial, !isKnown:
		return ". Adds those who are not in the " + place + " yet"
	case len(added) > maxDescribedUsers:
		return fmt.Sprintf(". Adds %d users to the %s", len(added), place)
	}
	return ". Adds to the " + place + ": " + r.fullNames(added)
}

func (r Resolver) fullNames(users []string) string {
	names := make([]string, len(users))
	for i, user := range users {
		names[i] = r.fullName(user)
	}
	return strings.Join(names, ", ")
}

// WrittenNames returns the parts of a message that may address a user by display name.
func WrittenNames(text string) (names []string) {
	text = textformat.WithoutCode(text)
	if m := leadingName.FindStringSubmatch(text); m != nil {
		names = append(names, m[1])
	}
	for _, m := range atName.FindAllStringSubmatch(text, maxUserOptions) {
		names = append(names, m[1])
	}
	return names
}

// MissedUsers returns the first display name in a message that notifies none of the users whom it may mean, and those users.
func MissedUsers(st state.State, text string) (users []string, written string) {
	isNotified := func(m state.UserMatch) bool {
		return m.User == st.User || attention.Reader{User: m.User, IsPrivateServer: st.Server.Private}.IsMentionedIn(text)
	}
	for _, candidate := range WrittenNames(text) {
		name, hasSign := cutMention(candidate)
		matches := st.UsersByDisplayName(name, hasSign)
		isTeam := hasSign && st.IsTeam(strings.ToLower(state.FirstWord(name)))
		if len(matches) == 0 || isTeam || slices.ContainsFunc(matches, isNotified) {
			continue
		}
		offered := st.UsersToMention()
		matches = slices.DeleteFunc(matches, func(m state.UserMatch) bool { return !slices.Contains(offered, m.User) })
		if len(matches) == 0 {
			continue
		}
		for _, m := range matches {
			users = append(users, m.User)
		}
		return users, strings.TrimSuffix(candidate, matches[0].Rest)
	}
	return nil, ""
}
