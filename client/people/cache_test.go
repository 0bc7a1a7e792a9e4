package people

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// directoryFunc implements Directory.
type directoryFunc func(comms.ListPeople) (comms.PeopleList, error)

func (f directoryFunc) People(_ context.Context, q comms.ListPeople) (comms.PeopleList, error) {
	return f(q)
}

func TestCacheFetchesEachUserOncePerMinute(t *testing.T) {
	var c Cache
	var failure error
	now := time.Now()
	accounts := []comms.Profile{{User: "ada", Name: "Ada King"}, {User: "eve", Name: "Eve", Blocked: true}}
	step := func(after time.Duration, wantDue int, wantName string, wantVersion uint64) {
		t.Helper()
		now = now.Add(after)
		for _, user := range []string{"ada", "eve", "guest", "Not a name"} {
			c.Get(user)
		}
		due := c.Due(now)
		if len(due) != wantDue || c.Due(now) != nil {
			t.Fatalf("due: %q, want %d users for one caller", due, wantDue)
		}
		if due != nil {
			directory := func(comms.ListPeople) (comms.PeopleList, error) { return comms.PeopleList{People: accounts}, failure }
			if _, err := c.Fetch(t.Context(), directoryFunc(directory), due...); !errors.Is(err, failure) {
				t.Fatal(err)
			}
		}
		if got := c.Get("ada").Name + c.Get("eve").Name; got != wantName || c.Version() != wantVersion {
			t.Fatalf("got %q at version %d, want %q at %d", got, c.Version(), wantName, wantVersion)
		}
	}
	step(0, 3, "Ada King", 2)
	step(refreshInterval-time.Second, 0, "Ada King", 2)
	step(time.Second, 3, "Ada King", 2)
	accounts, failure = nil, context.DeadlineExceeded
	step(refreshInterval, 3, "Ada King", 2)
	failure = nil
	step(time.Second, 0, "Ada King", 2)
	step(retryDelay, 3, "", 4)
}

func TestSearchFindsOnlyCompleteUsernamesOnAPublicServer(t *testing.T) {
	public := directoryFunc(func(q comms.ListPeople) (list comms.PeopleList, err error) {
		if q.Users == nil {
			return list, &client.RefusedError{Code: comms.CodeNotAllowed}
		}
		if q.Users[0] == "ada" {
			list.People = []comms.Profile{{User: "ada"}}
		}
		return list, nil
	})
	for text, want := range map[string][]string{" @Ada": {"ada"}, "ad": nil, "李": nil, "": nil} {
		found, err := new(Cache).Search(t.Context(), public, text)
		if err != nil || !found.ExactOnly || !slices.Equal(found.Users, want) {
			t.Errorf("Search(%q) = %+v, %v; want %q", text, found, err, want)
		}
	}
}

func TestWarningNamesBotsThatCannotRead(t *testing.T) {
	const direct = "ada+helper"
	for _, tc := range []struct {
		room    string
		account comms.Profile
		want    string
	}{
		{direct, comms.Profile{Owner: "bob"}, ""},
		{direct, comms.Profile{Owner: "bob", Confined: true}, "helper cannot read messages here, because the bot was adopted"},
		{"general", comms.Profile{Owner: "bob", Confined: true}, ""},
		{direct, comms.Profile{Owner: "bob", Stopped: true}, "helper cannot read messages, because the bot has stopped"},
		{direct, comms.Profile{Confined: true, Blocked: true}, "helper cannot read messages, because the account is blocked or deleted"},
	} {
		tc.account.User = "helper"
		directory := func(comms.ListPeople) (comms.PeopleList, error) {
			return comms.PeopleList{People: []comms.Profile{tc.account}}, nil
		}
		if got := WarnIfUnreachable(t.Context(), directoryFunc(directory), tc.room, []string{"helper"}); got != tc.want {
			t.Errorf("%+v in %s: got %q, want %q", tc.account, tc.room, got, tc.want)
		}
	}
}

func TestNoticeAboutSeveralBotsBeginsWithAllOwners(t *testing.T) {
	adopted := comms.Profile{User: "a", Owner: "olga", Confined: true}
	got := BotNotices([]comms.Profile{adopted, {User: "b", Owner: "bob"}, {User: "c", Owner: "ada"}, {User: "d", Owner: "bob"}})
	if want := []string{"@bob, @ada can read what their bots b, c, d read", BotNotice(adopted)}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
