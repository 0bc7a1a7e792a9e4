package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/plain"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
)

// awaitListed waits until a user's room list has a room.
func (team *externalTeam) awaitListed(s *client.Session, room string) {
	team.t.Helper()
	await(team.t, room+" in the list of "+s.User(), func() bool {
		facts, _ := s.Facts(testContext(team.t), comms.PersonalRoom(s.User()))
		_, isListed := roomlist.Rooms(facts)[room]
		return isListed
	})
}

func TestExistingAccountAcceptsInvitation(t *testing.T) {
	t.Parallel()
	team, ctx := startExternalTeam(t), testContext(t)
	const room = "deal~k3f9q2x7"
	team.createRoom(room, "")
	eve := team.register("eve", team.invite(team.olga, sharedRoom))
	acceptance := func(user, code string) comms.ChangeName {
		return comms.ChangeName{User: user, Do: comms.AcceptInvitation, Code: comms.HashInvitation(code)}
	}

	code := team.invite(team.olga, room)
	team.change(team.olga, acceptance("olga", code)) // This must leave the only use.
	team.change(eve, acceptance("eve", code))
	team.must(readRoomAs(t, eve, room))
	team.awaitListed(eve, room)
	expectRefusal(t, "a used invitation", team.mia.ChangeName(ctx, acceptance("mia", code)), comms.CodeBadCode)
	team.setRole(room, "eve", "")
	expectRefusal(t, "the same invitation after a removal", eve.ChangeName(ctx, acceptance("eve", code)), comms.CodeBadCode)
	team.change(eve, acceptance("eve", team.invite(team.olga, room)))

	team.setRole(room, "eve", comms.RoleBanned)
	code = team.invite(team.olga, room)
	expectRefusal(t, "an invitation during a ban", eve.ChangeName(ctx, acceptance("eve", code)), comms.CodeNotAllowed)
	mia := team.register("mia", code)
	team.must(readRoomAs(t, mia, room))
	team.must(readRoomAs(t, mia, publicRoom))

	t.Log("a conversation is listed at its first message, and not while the external user could not join it")
	conversation := comms.Conversation("mia", "eve")
	team.must(mia.Invite(ctx, "eve", conversation))
	if facts, err := eve.Facts(ctx, "@eve"); err != nil || roles.In(facts)[comms.FactInvited+conversation] != "" {
		t.Errorf("before the first message: got %v, %v", facts, err)
	}
	postAll(t, mia, conversation, "your invoice")
	team.awaitListed(eve, conversation)

	t.Log("commands cover the external user's own rooms")
	run := func(want string, args ...string) string {
		return awaitOutput(t, team.home, 0, want, append(args, "--router", team.addr())...)
	}
	run("", "user", "register", "eve", "--code", team.newDeviceCode(eve))
	if out := run(sharedRoom, "rooms", "--user", "eve"); strings.Contains(out, room) {
		t.Errorf("px rooms lists a room from which she is banned: %s", out)
	}
	const second = "offer~k3f9q2x7"
	team.createRoom(second, "")
	run("", "user", "register", "eve", "--code", team.invite(team.olga, second)) // on a device that has her key
	team.must(readRoomAs(t, eve, second))
	run("your invoice", "search", "--all", "invoice", "--user", "eve")
	postAll(t, mia, sharedRoom, "@eve please sign")
	var out strings.Builder
	script := plain.Options{Room: "general", In: strings.NewReader("/mentions\n"), Out: &out, Script: true}
	script.Session = team.connectWithEvents(team.addr(), "eve")
	if err := plain.Run(ctx, script); err != nil || !strings.Contains(out.String(), "please sign") {
		t.Errorf("/mentions in a script: got %q, %v", out.String(), err)
	}
}

// followAudience joins a room as mia, and returns a function that waits until her events have reported an audience.
func (team *externalTeam) followAudience(router, room string) func(comms.Audience) {
	s := team.connectWithEvents(router, "mia")
	team.must(s.Join(testContext(team.t), room, nil))
	var st state.State
	return func(want comms.Audience) {
		team.t.Helper()
		for ctx := testContext(team.t); st.Room(room) == nil || st.Room(room).Audience != want; {
			select {
			case e := <-s.Events():
				st = st.Apply(e)
			case <-ctx.Done():
				team.t.Fatalf("no event has reported %+v", want)
			}
		}
	}
}

func TestAudienceAndOffboarding(t *testing.T) {
	t.Parallel()
	team := startExternalTeam(t)
	direct, relayed := team.followAudience(team.addr(), sharedRoom), team.followAudience(team.startRelay(), sharedRoom)
	expect := func(want comms.Audience) {
		t.Helper()
		direct(want)
		relayed(want)
	}
	administer := func(line string) (result chat.AdminResult) {
		team.retry(func() (err error) {
			result, err = chat.Admin{Session: team.unrelated}.Run(testContext(t), line)
			return err
		})
		return result
	}

	code := deviceCode.FindString(team.operate(0, "", "invite --uses 2 --external --room "+sharedRoom))
	expect(comms.Audience{Invited: true})
	eve := team.register("eve", code)
	expect(comms.Audience{External: "eve", Invited: true})
	team.operate(0, "external eve", "room "+sharedRoom)
	if got := administer("members is:external").Members; len(got) != 1 || got[0].User != "eve" {
		t.Errorf("the external members: got %+v, want eve", got)
	}
	if out := team.operate(0, "eve", "user list --external"); strings.Contains(out, "mia") {
		t.Errorf("px user list --external: %s", out)
	}
	for _, s := range []*client.Session{eve, team.mia} {
		_, err := s.AccessOf(testContext(t), "olga")
		expectRefusal(t, s.User()+" inspects an account", err, comms.CodeNotAllowed)
	}

	team.operate(0, "is suspended, so that eve cannot join under another name", "user block eve")
	expect(comms.Audience{})
	team.operate(0, "", "invite revoke "+code)

	team.invite(team.olga, sharedRoom)
	team.operate(0, "without an active owner: "+sharedRoom, "user block olga")
	expect(comms.Audience{Ownerless: true})
	await(t, "her role in a public room", func() bool {
		return strings.Contains(fmt.Sprint(administer("member olga").Access), "owner in #"+publicRoom)
	})
	held, err := team.unrelated.AccessOf(testContext(t), "olga")
	if err != nil || len(held.Devices) != 1 || len(held.Created) != 1 || strings.Contains(fmt.Sprint(held), "~") {
		t.Errorf("an operator got %+v, %v; want a device, an invitation and no private room", held, err)
	}
	team.operate(0, "", "room "+sharedRoom+" owner mia")
	expect(comms.Audience{})
}

func (team *externalTeam) connectWithEvents(router, user string) *client.Session {
	ctx := testContext(team.t)
	var s *client.Session
	team.retry(func() (err error) {
		s, err = client.Connect(ctx, client.Options{Routers: []string{router}, FixedRouters: true, User: user, Key: team.key(user)})
		return err
	})
	team.t.Cleanup(func() { s.Close() })
	return s
}
