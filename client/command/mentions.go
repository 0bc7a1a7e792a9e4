package command

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/textformat"
)

var (
	// atName matches an @ with the words that may be a display name, and leadingName the words before a colon or comma.
	atName      = regexp.MustCompile(`(?:^|[\s(])(@\pL[\pL\pM\pN'’-]*(?: \pL[\pL\pM\pN'’-]*){0,3})`)
	leadingName = regexp.MustCompile(`^(\pL[\pL\pM\pN'’. -]{0,63})[:,：，](?:\s|$|\pL)`)
)

// describeMentions tells whom a message notifies by name.
func (r Resolver) describeMentions(typed string) state.Intent {
	st := r.State
	if len(typed) > comms.MaxContent || st.Active == "" || state.IsConversation(st.Active) {
		return state.Intent{}
	}
	var notified, outsiders []string
	readers := st.Current().Readers
	for _, user := range slices.Compact(append([]string{attention.Addressee(typed)}, textformat.AtNames(typed)...)) {
		isUser := user != "" && user != st.User && st.KnowsUser(user)
		isOutside := isUser && st.Profiles.Get(user).External
		if comms.IsPrivate(st.Active) {
			isOutside = readers != nil && !readers.Has(user) && !st.Current().Returning.Has(user)
		}
		switch name := r.fullName(user); {
		case !isUser || slices.Contains(notified, name):
		case isOutside:
			outsiders = append(outsiders, name)
		default:
			notified = append(notified, name)
		}
	}
	missed, written := MissedUsers(st, typed)
	if notified == nil && outsiders == nil && missed == nil {
		return state.Intent{}
	}
	intent := state.Intent{Does: "Notifies nobody"}
	if notified != nil {
		intent.Does = "Notifies " + strings.Join(notified, ", ")
	}
	if outsiders != nil {
		intent.Does += ". Not a member: " + strings.Join(outsiders, ", ")
	}
	if len(missed) == 1 {
		intent.Does += ". Tab inserts @" + missed[0]
		intent.Fix = strings.Replace(typed, written, "@"+missed[0], 1)
	} else if missed != nil {
		intent.Does += fmt.Sprintf(". For %s, write @%s", strings.TrimPrefix(written, "@"), strings.Join(missed[:2], " or @"))
	}
	return intent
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
		name, hasSign := strings.CutPrefix(candidate, "@")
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
