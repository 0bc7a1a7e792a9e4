package query

import (
	"context"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// This file fetches the users whom a typed name can mean.

// LookUpUsers returns st with the users whom the start of text may name, for state.State.ResolveUser.
func LookUpUsers(ctx context.Context, directory people.Directory, st state.State, text string) (state.State, error) {
	if st.Profiles == nil {
		st.Profiles = &people.Cache{}
	}
	st.Lookups = map[pending.Lookup]state.LookupResult{}
	for {
		withUsers, query := WithFoundUsers(st, pending.LookUpUsers, text)
		if query == "" {
			return withUsers, nil
		}
		found, err := FindUsers(ctx, directory, st, query)
		if err != nil {
			return withUsers, err
		}
		st.Lookups[pending.LookUpUsers.Of(query)] = found
	}
}

// WithFoundUsers adds the users whom the lookups for the start of text have found, or returns the lookup that is missing.
func WithFoundUsers(st state.State, kind pending.LookupKind, text string) (_ state.State, missing string) {
	query := state.FirstWord(text)
	found, isDone := st.Lookups[kind.Of(query)]
	st.Found = st.Found.With(found.Users...)
	if words := strings.Fields(text); found.More && len(words) > 1 { // The first name is too common.
		query += " " + state.FirstWord(words[1])
		found, isDone = st.Lookups[kind.Of(query)]
		st.Found = st.Found.With(found.Users...)
	}
	if isDone {
		return st, ""
	}
	return st, query
}

// FindUsers returns the users who match a name, and stores their profiles.
func FindUsers(ctx context.Context, directory people.Directory, st state.State, name string) (state.LookupResult, error) {
	matches, err := st.Profiles.Search(ctx, directory, name)
	found := state.LookupResult{Users: state.Names{}.With(matches.Users...), More: matches.More}
	// A search omits some accounts. Text for a blocked or deleted user must not go to a colleague with that first name.
	if user := state.NormalizeUser(name); err == nil && comms.CheckOwnName(user) == nil && !found.Users.Has(user) {
		var list comms.PeopleList
		list, err = directory.People(ctx, comms.ListPeople{Users: []string{user}})
		if len(list.People)+len(list.Inactive) > 0 {
			found.Users = found.Users.With(user)
		}
	}
	if err != nil || !matches.ExactOnly {
		return found, err
	}
	// The server does not list its accounts, so compare the users of the rooms.
	users := append([]string{st.User}, st.KnownUsers()...)
	users = slices.DeleteFunc(users, func(user string) bool { return comms.CheckOwnName(user) != nil })
	if len(users) > 0 {
		_, err = st.Profiles.Fetch(ctx, directory, users[:min(len(users), comms.MaxPage)]...)
	}
	return found, err
}

// ResolveAuthor is state.State.ResolveAuthor for a program that keeps no profiles. It waits for the directory, and
// treats the name as a username if the directory cannot be searched.
func ResolveAuthor(ctx context.Context, s *client.Session, st state.State, query string) (string, error) {
	for _, name := range wordsearch.AuthorFilters(query) {
		if name[0] == '@' || strings.EqualFold(name, "me") {
			continue
		}
		var err error
		if st, err = LookUpUsers(ctx, s, st, name); err != nil {
			return query, nil
		}
	}
	return st.ResolveAuthor(query)
}
