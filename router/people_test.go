package router

import (
	"context"
	"reflect"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
)

func TestPeopleShowsEachUserWhatTheyMaySee(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		for i, entry := range []comms.Fact{
			{Key: "ada", Value: "KA operator since:5"},
			{Key: "bob", Value: "KB since:6 by:ada leaves:9"},
			{Key: "bot", Value: "claimed tool"},
			{Key: "eve", Value: "KE blocked by:bob"},
			{Key: "gone", Value: "claimed blocked gone"},
			{Key: "reserved", Value: "keyless"},
		} {
			r.opts.Names.Apply(comms.Position{Seq: uint64(i + 1), Epoch: 1}, entry, true)
		}
		login := func(user, key string) *conn {
			return &conn{router: r, ctx: r.ctx, helloDone: true, user: user, key: key}
		}
		page := func(next string, people ...comms.Profile) comms.Event {
			return comms.PeopleList{People: append([]comms.Profile{}, people...), Next: next}
		}
		operator, member, guest := login("ada", "KA"), login("bob", "KB"), login("cy", "")
		ada := comms.Profile{User: "ada", Operator: true, Registered: 5}
		bob := comms.Profile{User: "bob", Registered: 6, InvitedBy: "ada", DeletionRequested: 9}
		bot := comms.Profile{User: "bot", Bot: true}
		eve := comms.Profile{User: "eve", InvitedBy: "bob", Blocked: true}
		names := comms.ListPeople{Users: []string{"eve", "bob", "b0b", "gone", "reserved", "nobody", "ada", "bob"}}
		public := comms.PeopleList{People: []comms.Profile{{User: "ada", Operator: true}, {User: "bob"}}, Inactive: []string{"eve", "gone"}}
		complete := comms.PeopleList{People: []comms.Profile{ada, bob, eve}, Inactive: []string{"gone"}}
		for name, test := range map[string]struct {
			from  *conn
			query comms.ListPeople
			want  comms.Event
		}{
			"names, operator":  {operator, names, complete},
			"names, member":    {member, names, public},
			"names, guest":     {guest, names, public},
			"first page":       {operator, comms.ListPeople{Limit: 2}, page("bob", ada, bob)},
			"last page":        {operator, comms.ListPeople{Limit: 2, After: "bob"}, page("", bot, eve)},
			"query":            {operator, comms.ListPeople{Query: " @BO"}, page("", bob, bot)},
			"no match":         {operator, comms.ListPeople{Query: "z"}, page("")},
			"invited by":       {operator, comms.ListPeople{InvitedBy: "bob"}, page("", eve)},
			"page, member":     {member, comms.ListPeople{}, comms.Error{Code: comms.CodeNotAllowed}},
			"page, guest":      {guest, comms.ListPeople{Query: "a"}, comms.Error{Code: comms.CodeNotAllowed}},
			"names, no log-in": {&conn{router: r, ctx: r.ctx}, names, comms.Error{Code: comms.CodeHelloFirst}},
		} {
			got := test.from.listPeople(test.query)
			if rejection, ok := got.(comms.Error); ok {
				got = comms.Error{Code: rejection.Code}
			}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("%s: got %+v, want %+v", name, got, test.want)
			}
		}
	})
}

func TestOnlyItsMembersGetTheNameOfAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		suggested := func(user, key string, others ...string) string {
			c := &conn{router: r, ctx: r.ctx, helloDone: true, user: user, key: key}
			list, _ := c.listPeople(comms.ListPeople{Users: others, Group: true}).(comms.PeopleList)
			return list.Group
		}
		room := suggested("ada", "KA", "bob", "cy")
		if err := comms.CheckRoomName(room); err != nil || !group.HasName(room) {
			t.Fatalf("the name is %q: %v", room, err)
		}
		if got := suggested("cy", "KC", "cy", "bob", "ada"); got != room {
			t.Errorf("another member gets %q, want %q", got, room)
		}
		if suggested("eve", "KE", "ada", "bob", "cy") == room || suggested("cy", "", "ada", "bob") == room {
			t.Error("an outsider or a guest gets the name")
		}
		r.opts.Keys.Replace([]byte("the secret of another cluster"))
		if suggested("ada", "KA", "bob", "cy") == room {
			t.Error("the name does not depend on the secret")
		}
	})
}

// Clients cache for a minute that a user has no account, and a router learns of a registration only at its next poll.
func TestPeopleIncludesAUserWhoHasJustRegistered(t *testing.T) {
	for _, test := range []struct {
		name, user, key string
		wantReads       int
		wantPeople      int
	}{
		{"the new user", "mia", "KM", 1, 2},
		{"an older user", "ada", "KA", 0, 1},
		{"a guest", "cy", "", 0, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, stop := newPipeRouter()
			defer stop()
			r.opts.Names.Apply(comms.Position{Seq: 1, Epoch: 1}, comms.Fact{Key: "ada", Value: "KA"}, true)
			reads := 0
			r.opts.ReadNames = func(context.Context) error {
				reads++
				r.opts.Names.Apply(comms.Position{Seq: 2, Epoch: 1}, comms.Fact{Key: "mia", Value: "KM"}, true)
				return nil
			}
			r.wg.Go(func() { r.accountsRefresher.serve(r.ctx, r.readAccounts) })
			c := &conn{router: r, ctx: r.ctx, helloDone: true, user: test.user, key: test.key}
			list := c.listPeople(comms.ListPeople{Users: []string{"ada", "mia"}}).(comms.PeopleList)
			if len(list.People) != test.wantPeople || reads != test.wantReads {
				t.Errorf("%s: got %+v after %d reads, want %d people after %d", test.name, list.People, reads, test.wantPeople, test.wantReads)
			}
		})
	}
}
