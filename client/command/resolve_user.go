package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// lookUpTimeout limits how long a command waits for the directory before it accepts only usernames.
const lookUpTimeout = 3 * time.Second

// LookUpUsers returns st with the users whom the start of text may name, for state.State.ResolveUser.
func LookUpUsers(ctx context.Context, directory people.Directory, st state.State, text string) (state.State, error) {
	if st.Profiles == nil {
		st.Profiles = &people.Cache{}
	}
	first, words := state.FirstWord(text), strings.Fields(text)
	found, err := st.Profiles.Search(ctx, directory, first)
	st.Found = st.Found.With(found.Users...)
	if err == nil && found.More && len(words) > 1 { // The first name is too common.
		found, err = st.Profiles.Search(ctx, directory, words[0]+" "+state.FirstWord(words[1]))
		st.Found = st.Found.With(found.Users...)
	}
	// A search omits some accounts. Text for a blocked or deleted user must not go to a colleague with that first name.
	if user := state.NormalizeUser(first); err == nil && comms.CheckOwnName(user) == nil && !st.Found.Has(user) {
		var list comms.PeopleList
		list, err = directory.People(ctx, comms.ListPeople{Users: []string{user}})
		if len(list.People)+len(list.Inactive) > 0 {
			st.Found = st.Found.With(user)
		}
	}
	if err != nil || !found.ExactOnly {
		return st, err
	}
	// The server does not list its accounts, so compare the users of the rooms.
	users := append([]string{st.User}, st.KnownUsers()...)
	users = slices.DeleteFunc(users, func(user string) bool { return comms.CheckOwnName(user) != nil })
	if len(users) > 0 {
		_, err = st.Profiles.Fetch(ctx, directory, users[:min(len(users), comms.MaxPage)]...)
	}
	return st, err
}

// resolveUser is state.State.ResolveUser with the cluster's directory. It waits for the directory instead of using
// Program.Query, because the user's next line would otherwise overtake "/dm NAME" and be posted in the previous room.
//
// If the only match is a guess, it returns the match and an error that suggests the username.
func resolveUser(p Program, text string, hasRest bool) (state.UserMatch, error) {
	if name, rest, isClosed := strings.Cut(strings.TrimPrefix(text, `"`), `"`); isClosed && text[0] == '"' {
		m, err := resolveWholeName(p, name)
		m.Rest = rest
		return m, err
	}
	st, first := p.State(), state.FirstWord(text)
	isKnown := first == text && st.KnowsUser(state.NormalizeUser(first))
	// What a script means by a username must not depend on the display names that other users choose.
	isInScript := isScript(st) && comms.CheckUserName(first) == nil
	isUsername := first == "" || first[0] == '@' || isKnown || isInScript
	isLookedUp := false
	if directory := p.Directory(); directory != nil && !isUsername {
		ctx, cancel := context.WithTimeout(context.Background(), lookUpTimeout)
		defer cancel()
		var err error
		st, err = LookUpUsers(ctx, directory, st, text)
		isLookedUp = err == nil
	}
	m, err := st.ResolveUser(text, hasRest)
	if err != nil || m.IsUsername || m.User == state.NormalizeUser(first) {
		return m, err
	}
	// On a public server, the name may belong to a guest or a stranger whom the client has not seen.
	typed := strings.TrimSuffix(text, m.Rest)
	isDistinct := !m.IsPartial && comms.CheckUserName(typed) != nil
	// The word after a first name may be a mistyped surname, and then the name is another user's.
	mayContinue := m.IsPartial && strings.HasPrefix(m.Rest, " ")
	if isLookedUp && !mayContinue && (st.Server.Private || isDistinct) {
		return m, nil
	}
	return m, fmt.Errorf("%s is not a known username; did you mean @%s?", typed, st.Profiles.FullName(m.User))
}

// isScript reports whether st belongs to line mode with piped input.
func isScript(st state.State) bool { return st.LineMode && st.Profiles == nil }

// resolveWholeName is resolveUser for a text that is only a name.
func resolveWholeName(p Program, text string) (state.UserMatch, error) {
	m, err := resolveUser(p, text, false)
	if err == nil && m.Rest != "" {
		err = errNoUser(text)
	}
	return m, err
}

// checkAccounts returns an error if one of several typed users has no account. That word may be a mistyped surname, and
// then the user before it is the wrong one. If the directory does not answer, the server rejects each name separately.
func checkAccounts(p Program, users []string) error {
	directory := p.Directory()
	if len(users) < 2 || directory == nil || isScript(p.State()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookUpTimeout)
	defer cancel()
	list, err := directory.People(ctx, comms.ListPeople{Users: users})
	for _, user := range users {
		if err == nil && !slices.ContainsFunc(list.People, func(account comms.Profile) bool { return account.User == user }) {
			return errNoUser(user)
		}
	}
	return nil
}

// namedUser returns the user whom all of text names, or "" if text is empty. On failure it shows the reason.
func namedUser(p Program, text string) (user string, ok bool) {
	m, err := resolveWholeName(p, text)
	if err != nil {
		p.Say("%v", err)
	}
	return m.User, err == nil
}

func errNoUser(name string) error {
	return fmt.Errorf("no user is named %s; /people TEXT finds users", name)
}

// namedUserAndTime is like namedUser for a name that a duration may follow. Any last word that begins with a digit is
// the duration, so that a display name such as "eve 1h" cannot keep eve from being muted.
func namedUserAndTime(p Program, text string) (user, duration string, ok bool) {
	if i := strings.LastIndexByte(text, ' '); i > 0 && strings.IndexAny(text[i+1:], "0123456789") == 0 {
		text, duration = strings.TrimSpace(text[:i]), text[i+1:]
	}
	user, ok = namedUser(p, text)
	return user, duration, ok
}
