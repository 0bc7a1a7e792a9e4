package room

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// TestFactsPerRoomAreLimited checks that, at the limit, existing facts can still be changed or removed, and the room
// can still be restricted or closed.
func TestFactsPerRoomAreLimited(t *testing.T) {
	f, operator := Facts{Set: map[string]string{}}, &Person{Operator: true}
	for i := range maxFacts {
		f.Set[fmt.Sprint("role.u", i)] = comms.RoleBanned
	}
	for fact, want := range map[comms.Fact]string{
		{Key: "role.eve", Value: comms.RoleBanned}: comms.CodeTooMany,
		{Key: "role.u5", Value: comms.RoleOwner}:   "",
		{Key: "role.u5"}:                           "",
		{Key: comms.FactGuests, Value: "no"}:       "",
		{Key: comms.FactClosed, Value: "yes"}:      "",
	} {
		got := ""
		if err := f.allowedToSet(operator, fact, true); err != nil {
			got = comms.AsError(err).Code
		}
		if got != want {
			t.Errorf("%+v: got %q, want %q", fact, got, want)
		}
	}
}

// TestGuestCannotOwnRoom matters because anyone can use an unregistered name. Earlier versions granted the owner role
// to such names, and those roles are still stored.
func TestGuestCannotOwnRoom(t *testing.T) {
	f := Facts{Room: "go", Set: map[string]string{"role.ada": comms.RoleOwner, "role.bob": comms.RoleOwner, "role.meg": comms.RoleMember, comms.FactGuests: "no"}}
	operator, guest, ada, meg := &Person{User: "operator", Operator: true}, &Person{User: "ada"}, &Person{User: "ada", Key: "A"}, &Person{User: "meg"}
	for _, act := range []struct {
		who         *Person
		fact        comms.Fact
		claimed, ok bool
	}{
		{guest, comms.Fact{Key: comms.FactClosed, Value: "yes"}, false, false},
		{guest, comms.Fact{Key: "role.eve", Value: comms.RoleBanned}, false, false},
		{guest, comms.Fact{Key: "role.ada"}, false, false}, // dropping the name's own role
		{meg, comms.Fact{Key: "role.meg"}, false, false},
		{ada, comms.Fact{Key: comms.FactClosed, Value: "yes"}, false, true},
		{ada, comms.Fact{Key: "role.ada"}, false, true},
		{ada, comms.Fact{Key: "role.eve", Value: comms.RoleOwner}, false, false},
		{ada, comms.Fact{Key: "role.eve", Value: comms.RoleOwner}, true, true},
		{ada, comms.Fact{Key: "role.eve", Value: comms.RoleMember}, false, true},
		{operator, comms.Fact{Key: "role.eve", Value: comms.RoleOwner}, false, false},
		{operator, comms.Fact{Key: "role.eve", Value: comms.RoleOwner}, true, true},
	} {
		if err := f.allowedToSet(act.who, act.fact, act.claimed); (err == nil) != act.ok {
			t.Errorf("%s with the key %q sets %+v, claimed: %t: got %v", act.who.User, act.who.Key, act.fact, act.claimed, err)
		}
	}
	for who, want := range map[*Person]bool{guest: false, ada: true, meg: true} {
		if err := f.Allowed(who, actMessage); (err == nil) != want {
			t.Errorf("%s with the key %q speaks where guests may not: got %v", who.User, who.Key, err)
		}
	}
}

// TestNobodyBansThemselves covers owners and appointed operators, for whom a self-ban is always a mistake. The holder
// of the cluster secret can ban a user who happens to have the same name.
func TestNobodyBansThemselves(t *testing.T) {
	f := Facts{Room: "go", Set: map[string]string{"role.ada": comms.RoleOwner, "role.bob": comms.RoleOwner}}
	ada, inCharge, secret := &Person{User: "ada", Key: "A"}, &Person{User: "ada", Key: "A", Operator: true}, &Person{User: "ada", Operator: true}
	for _, role := range []string{comms.RoleBanned, comms.RoleMuted} {
		for who, want := range map[*Person]string{ada: comms.CodeBadField, inCharge: comms.CodeBadField, secret: ""} {
			got := ""
			if err := f.allowedToSet(who, comms.Fact{Key: "role.ada", Value: role}, true); err != nil {
				got = comms.AsError(err).Code
			}
			if got != want {
				t.Errorf("%+v sets the own role to %s: got %q, want %q", who, role, got, want)
			}
		}
	}
}

// TestAcceptedInvitationsDoNotCountTowardsLimits checks that accepted invitations leave room for new invitations and
// for ignored users.
func TestAcceptedInvitationsDoNotCountTowardsLimits(t *testing.T) {
	f := Facts{Set: map[string]string{}}
	name := func(i int) string { return fmt.Sprintf("r~%08d", i) }
	for i := range maxFacts {
		if takes, displaced := f.AcceptsInvitation("bob", name(i), inviters{}); !takes || displaced != "" {
			t.Fatalf("invitation %d is dropped", i)
		}
		f.Set[comms.FactInvited+name(i)], f.Set[comms.FactRoom+name(i)] = "bob", "yes"
	}
	if f.checkSpace(comms.Fact{Key: comms.FactIgnored + "eve", Value: "yes"}) != nil {
		t.Error("nobody can be ignored")
	}
}

// TestInvitationSpamDoesNotDisplaceOlderAccounts floods an absent user with invitations. Invitations from accounts
// older than the spammers' must be accepted and kept.
func TestInvitationSpamDoesNotDisplaceOlderAccounts(t *testing.T) {
	testlevel.Sequential(t)
	for strangers, each := range map[int]int{90: MaxOpenFromOne + 1, MaxOpen + 1: 1} {
		f, open := Facts{Set: map[string]string{}}, map[string]int{}
		invite := func(from, room string) {
			takes, displaced := f.AcceptsInvitation(from, room, inviters{})
			if displaced != "" {
				open[f.Set[comms.FactInvited+displaced]]--
				delete(f.Set, comms.FactInvited+displaced)
			}
			if takes {
				open[from]++
				f.Set[comms.FactInvited+room] = from
			}
		}
		raid := func(wave int) {
			for n := range each {
				for i := range strangers {
					invite(fmt.Sprint("eve-", i+1), fmt.Sprintf("r~%d%05d%02d", wave, i, n))
				}
			}
		}
		invite("ada", "ada+bob")
		raid(1)
		invite("carol", "bob+carol")
		invite("carol", "board~k3f9q2x7")
		raid(2)
		if f.Set["in.ada+bob"] != "ada" || open["carol"] == 0 || len(f.Set) != MaxOpen {
			t.Errorf("%d strangers: ada has %d, carol %d of %d invitations", strangers, open["ada"], open["carol"], len(f.Set))
		}
	}
}

// TestPermissionsAreCheckedAtCommit checks that the permissions in effect when a record is stored apply, not those at
// the time it arrived.
func TestPermissionsAreCheckedAtCommit(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"a ban among messages":                  {"x1 a1 o=bob:banned x2 a2 x3 store", "1 1 [banned bob] x out x!2 x!3 2"},
		"the log refuses the ban":               {"x1 o=bob:banned x2 batch ok batch refused store", "1 o- 2"},
		"a change outlives a refused message":   {"o=ada:owner store a1 batch a=bob:banned a2 refused store", "[made ada an owner of the room] a-1 a-2 [banned bob]"},
		"guests are kept out, but for a member": {"o=guests:no o=gus:member store g1 h1 a1 store", "[restricted posting to registered users] [made gus a member of the room] h!1 1 1"},
		"a closed room":                         {"a1 x=closed:yes o=closed:yes a2 store", "1 x! [closed the room permanently] a out a!2"},
		"nobody is an owner yet":                {"a=ada:owner a=bob:banned store", "a! a!"},
		"an owner gives up, but not the last":   {"o=ada:owner store a=ada: a=ada:banned a=bob:owner a=ada: a=ada: a=bob: x=ada:member a=ada: store", "[made ada an owner of the room] a! a! [made bob an owner of the room] [gave up the owner role] a! [made ada a member of the room] [gave up the member role]"},
		"two owners give up at once":            {"o=ada:owner o=bob:owner store a=ada: x=bob: store", "[made ada an owner of the room] [made bob an owner of the room] [gave up the owner role] x!"},
	})
}

// TestPostingRestrictions covers room settings, mutes, slow mode and closed registration.
func TestPostingRestrictions(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"names that are not new": {"o=guests:known store a1 y1 g1 store", "[restricted posting to established accounts] y!1 g!1 1"},
		"names of 30 s":          {"o=guests:known:30000 store a1 y1 g1 store", "[restricted posting to established accounts] g!1 1 1"},
		"members":                {"o=guests:members o=cem:member o=bob:owner store a1 y1 x1 g1 store", "[restricted posting to owners and exempt users] [made cem a member of the room] [made bob an owner of the room] a!1 g!1 1 1"},
		"everybody again":        {"o=guests:members o=guests: store a1 g1 store", "[restricted posting to owners and exempt users] [allowed everyone to post] 1 1"},
		"the door is closed":     {"door y1 a1 store o=cem:member store y2 store", "y!1 1 [made cem a member of the room] 2"},
		"somebody muted":         {"o=bob:muted store x1 a1 store o=bob: store x2 store", "[muted bob] x!1 1 [unmuted bob] 2"},
		"somebody muted edits":   {"x1 x2 store o=bob:muted store x#1:y x#2: store", "1 2 [muted bob] x! [deleted #2]"},
		"it was slow":            {"o=slow:60 store a1 a2 store o=slow: store a3 store minute store", "[set slow mode to one message every 60 s] 1 [turned slow mode off] 2 3"},
		"a slow room, come back": {"o=slow:60 store a1 a2 a3 a4 store a~ b> b5 minute minute minute store", "[set slow mode to one message every 60 s] 1 b!5 2 3 4"},
		"a slow room":            {"o=slow:60 o=bob:member store a1 a2 a3 a4 a5 x1 x2 store minute store minute store", "[set slow mode to one message every 60 s] [made bob a member of the room] a!5 1 1 2 2 3"},
	})
}

// TestTimedSanctionsExpire also checks that the expiry of an earlier ban does not lift a later one.
func TestTimedSanctionsExpire(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"a ban":                    {"o=bob:banned o=until.bob:90s store minute x1 store minute store x2 store", "[banned bob] [will unban bob in 2 minutes] x!1 [lifted the ban on bob] 2"},
		"the log is not to be had": {"o=bob:muted o=until.bob:30s store minute batch refused second store x1 store", "[muted bob] [will unmute bob in 1 minute] ?- [unmuted bob] 1"},
		"a second ban that waits":  {"o=bob:banned o=until.bob:30s store o=bob: o=bob:banned minute store x1 store", "[banned bob] [will unban bob in 1 minute] [lifted the ban on bob] [banned bob] x!1"},
		"a second ban":             {"o=bob:banned o=until.bob:30s o=bob: o=bob:banned store minute store x1 store", "[banned bob] [will unban bob in 1 minute] [lifted the ban on bob] [banned bob] x!1"},
		"a ban for good after it":  {"o=bob:banned o=until.bob:30s store o=bob:banned store minute store x1 store", "[banned bob] [will unban bob in 1 minute] [banned bob] x!1"},
		"no owner's role":          {"o=bob:owner o=until.bob:30s store", "[made bob an owner of the room] o!"},
	})
}

// TestWhoMayChangeMessages checks that authors with accounts may edit and delete, and that owners and operators may
// only delete.
func TestWhoMayChangeMessages(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"the author":      {"a1 store a#1:x a#1:y a#1:y a#1: a#1: a#1:z store", "1 [edited #1] [edited #1] [deleted #1] a!"},
		"somebody else":   {"a1 store x#1:x x#1: store", "1 x! x!"},
		"a guest":         {"g1 store g#1:x g#1: store", "1 g! g!"},
		"an operator":     {"a1 store o#1:x o#1: store", "1 o! [deleted #1]"},
		"an owner":        {"a1 o=bob:owner store x#1:x x#1: store", "1 [made bob an owner of the room] x! [deleted #1]"},
		"a repeat of one": {"a1 store a#1:x store a1+ forget a1+", "1 [edited #1] a=1 a=1"},
	})
}

// TestEditsAreRateLimited also checks that the count resets every minute.
func TestEditsAreRateLimited(t *testing.T) {
	s := newScenario(t, Limits{})
	s.play("a1 store")
	for range 2 {
		for i := range MaxChangesAMinute {
			if got := s.play(fmt.Sprintf("a#1:%d store", i)); got != "[edited #1]" {
				t.Fatalf("change %d: %s", i, got)
			}
		}
		if got := s.play("a#1:more store minute"); got != "a!" {
			t.Errorf("after %d changes: %s", MaxChangesAMinute, got)
		}
	}
}

// TestStaleExpiryDoesNotRevokeOwnerRole covers an older shard that does not know about expiry times, and that made a
// temporarily banned user an owner.
func TestStaleExpiryDoesNotRevokeOwnerRole(t *testing.T) {
	facts := map[string]string{"role.ada": comms.RoleOwner, "until.ada": "5", "until.eve": "5"}
	r := Open("go", InitialState{Info: roomlog.RoomInfo{Facts: facts}}, Limits{})
	if r.ExpireSanctions(epoch); r.HasQueued() || r.Facts().WithoutExpiredSanctions(epoch).role("ada") != comms.RoleOwner {
		t.Error("ada is no owner any more")
	}
}

// TestNobodyIsMutedInAPrivateRoom checks that the mute is rejected: without the member role, the user would lose
// access.
func TestNobodyIsMutedInAPrivateRoom(t *testing.T) {
	f := Facts{Room: "board~k3f9q2x7", Set: map[string]string{"role.ada": comms.RoleOwner, "role.bob": comms.RoleMember}}
	err := f.allowedToSet(&Person{User: "ada", Key: "A"}, comms.Fact{Key: "role.bob", Value: comms.RoleMuted}, true)
	if err == nil || comms.AsError(err).Code != comms.CodeBadField {
		t.Errorf("got %v", err)
	}
}

// inviters implements Inviters. The account eve-N was registered at the time N, and all others at 0.
type inviters struct{ private bool }

func (i inviters) Private() bool { return i.private }

func (inviters) Since(user string) int64 {
	n, _ := strconv.Atoi(strings.TrimPrefix(user, "eve-"))
	return int64(n)
}

func TestPrivateServerAllowsMoreOpenInvitations(t *testing.T) {
	for private, want := range map[bool]int{false: MaxOpenFromOne, true: MaxOpen} {
		f := Facts{Set: map[string]string{}}
		for i := range 2 * want {
			if fact, adds := f.Addition(comms.Call{By: "bob", Room: fmt.Sprintf("r~%08d", i)}, inviters{private}); adds {
				f.Set[fact.Key] = fact.Value
			}
		}
		if len(f.Set) != want {
			t.Errorf("private %v: %d invitations are open, want %d", private, len(f.Set), want)
		}
	}
}

func TestAdditionToAPublicRoom(t *testing.T) {
	for _, c := range []struct {
		personal map[string]string
		want     string // "" if the room is not added
	}{
		{nil, "1:6"},
		{map[string]string{"joined.general": "1:0"}, "2:6"},
		{map[string]string{"joined.go": "left"}, "2:6"},
		{map[string]string{"joined.go": "1:3"}, ""},
		{map[string]string{"joined.go": "1:6"}, ""},
		{map[string]string{"joined.go": "5:8"}, "5:6"},
		{map[string]string{"ignore.bob": "yes"}, ""},
		{map[string]string{"joined.go": "left", "notify.go": "none"}, ""},
		{map[string]string{"closed": "yes"}, ""},
	} {
		f := Facts{Set: c.personal}
		fact, adds := f.Addition(comms.Call{User: "ada", By: "bob", Room: "go", Seq: 7}, inviters{})
		if adds != (c.want != "") || adds && (fact.Value != c.want || comms.CheckFact(fact) != nil) {
			t.Errorf("%v: got %v, %v; want %q", c.personal, fact, adds, c.want)
		}
	}
}

// TestArchivesAndReactions checks who may post and react under each combination of settings.
func TestArchivesAndReactions(t *testing.T) {
	people := []*Person{{User: "owner", Key: "O"}, {User: "member", Key: "M"}, {User: "user", Key: "U"}, {User: "muted", Key: "X"}}
	for _, test := range []struct{ settings, post, react string }{
		{"", "owner member user", "owner member user"},
		{"guests=members", "owner member", "owner member"},
		{"guests=members reactions=yes", "owner member", "owner member user"},
		{"archived=yes", "", ""},
		{"archived=yes guests=members reactions=yes", "", ""},
	} {
		f := Facts{Room: "go", Set: map[string]string{"role.owner": "owner", "role.member": "member", "role.muted": "muted"}}
		for setting := range strings.FieldsSeq(test.settings) {
			key, value, _ := strings.Cut(setting, "=")
			f.Set[key] = value
		}
		for action, want := range map[Action]string{actMessage: test.post, actTopic: test.post, actReact: test.react, ActHistory: "owner member user muted"} {
			var allowed []string
			for _, person := range people {
				if f.Allowed(person, action) == nil {
					allowed = append(allowed, person.User)
				}
			}
			if got := strings.Join(allowed, " "); got != want {
				t.Errorf("%q, action %d: got %q, want %q", test.settings, action, got, want)
			}
		}
	}
}

func TestArchivedRoomCanStillBeModerated(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"edit and delete": {"x1 x2 store o=archived:yes store x#1:y x#2: store", "1 2 [archived the room] x! [deleted #2]"},
		"unarchive":       {"o=ada:owner o=archived:yes store a1 store x=archived: a=archived: store a2 store", "[made ada an owner of the room] [archived the room] a!1 x! [unarchived the room] 2"},
	})
}

func TestConversationsHaveNoTitleOrArchive(t *testing.T) {
	f := Facts{Room: "ada+bob"}
	for _, key := range []string{comms.FactTitle, comms.FactArchived} {
		if f.allowedToSet(&Person{Operator: true}, comms.Fact{Key: key, Value: "yes"}, false) == nil {
			t.Errorf("%s was accepted", key)
		}
	}
}

func TestErrorsHideFullRoomNames(t *testing.T) {
	for room, want := range map[string]string{
		"go":             "#go was deleted",
		"board~k3f9q2x7": "#board was deleted",
		"ada+bob":        "this conversation was deleted",
		"group~k3f9q2x7": "this conversation was deleted",
	} {
		f := Facts{Room: room, Set: map[string]string{"role.ada": comms.RoleMember, comms.FactClosed: "yes"}}
		if got := fmt.Sprint(f.AllowedToSend(&Person{User: "ada", Key: "key"})); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want the prefix %q", room, got, want)
		}
	}
}
