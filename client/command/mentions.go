package command

import (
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
	team, withTeam := describeTeam(st, typed)
	if notified == nil && outsiders == nil && unreachable == nil && missed == nil && team == "" {
		return intent
	}
	switch {
	case notified == nil:
		intent.Does = "Notifies nobody"
	case len(notified) > atname.Max:
		intent.Does = fmt.Sprintf("Names %d users, but px notifies only the first %d", len(notified), atname.Max)
		notified = notified[:atname.Max]
	case len(notified) > maxDescribedUsers:
		intent.Does = fmt.Sprintf("Notifies %d users", len(notified))
	default:
		intent.Does, intent.Named = "Notifies "+r.fullNames(notified), notified
	}
	if outsiders != nil {
		intent.Does += ". Not a member: " + r.fullNames(outsiders)
	}
	if unreachable != nil {
		intent.Does += ". Cannot read messages: " + r.fullNames(unreachable)
	}
	intent.Does += r.describeAdditions(typed, notified)
	switch {
	case team != "" && (missed == nil || withTeam != ""):
		intent.Does, intent.Fix = intent.Does+". "+team, withTeam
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
	for _, user := range append([]string{attention.Addressee(text)}, textformat.AtNames(text)...) {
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

// describeAdditions returns the sentence that tells which of the notified users a message adds to a public room, or "".
func (r Resolver) describeAdditions(text string, notified []string) string {
	st := r.State
	members, withSign := st.MembersOf(st.Active), textformat.AtNames(text)
	added := slices.DeleteFunc(slices.Clone(notified), func(user string) bool {
		return members.Users.Has(user) || st.Current().Users.Has(user) || !slices.Contains(withSign, user)
	})
	switch {
	case !members.IsLoaded || members.Err != nil || len(added) == 0:
		return ""
	case members.IsPartial:
		return ". Adds those who are not in the room yet"
	}
	return ". Adds to the room: " + r.fullNames(added)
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
		if len(matches) == 0 || slices.ContainsFunc(matches, isNotified) {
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
