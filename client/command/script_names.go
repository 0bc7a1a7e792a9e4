package command

import (
	"context"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/client/people"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file has the rule for names in scripts, which must not change. Interactive clients use Resolver, which replaces
// every name with an @username.

// lookUpTimeout limits how long a script waits for the directory before it accepts only usernames.
const lookUpTimeout = 3 * time.Second

// Script is a Program whose input is not interactive.
type Script interface{ Directory() people.Directory }

// directoryOf returns the directory of a Script, or nil.
func directoryOf(p Program) people.Directory {
	if script, ok := p.(Script); ok {
		return script.Directory()
	}
	return nil
}

// resolveUser is state.State.ResolveUser with the cluster's directory. If the only match is a guess, it returns the
// match and an error that suggests the username.
func resolveUser(p Program, text string, hasRest bool) (state.UserMatch, error) {
	if name, rest, isClosed := strings.Cut(strings.TrimPrefix(text, `"`), `"`); isClosed && text[0] == '"' {
		m, err := resolveWholeName(p, name)
		m.Rest = rest
		return m, err
	}
	st, first := p.State(), state.FirstWord(text)
	// What a script means by a username must not depend on the display names that other users choose.
	isUsername := first == "" || first[0] == '@' || comms.CheckUserName(first) == nil
	isKnown := first == text && st.KnowsUser(state.NormalizeUser(first))
	isLookedUp := false
	if directory := directoryOf(p); directory != nil && !isUsername && !isKnown {
		ctx, cancel := context.WithTimeout(context.Background(), lookUpTimeout)
		defer cancel()
		var err error
		st, err = query.LookUpUsers(ctx, directory, st, text)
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

// resolveWholeName is resolveUser for a text that is only a name.
func resolveWholeName(p Program, text string) (state.UserMatch, error) {
	m, err := resolveUser(p, text, false)
	if err == nil && m.Rest != "" {
		err = errNoUser(text)
	}
	return m, err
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

// namedUserAndTime is like namedUser for a name that a duration may follow.
func namedUserAndTime(p Program, text string) (user, duration string, ok bool) {
	text, duration = cutDuration(text)
	user, ok = namedUser(p, text)
	return user, duration, ok
}

// cutDuration splits a name from the duration that may follow it. Any last word that begins with a digit is the duration,
// so that a display name such as "eve 1h" cannot keep eve from being muted.
func cutDuration(text string) (name, duration string) {
	if i := strings.LastIndexByte(text, ' '); i > 0 && strings.IndexAny(text[i+1:], "0123456789") == 0 {
		return strings.TrimSpace(text[:i]), text[i+1:]
	}
	return text, ""
}
