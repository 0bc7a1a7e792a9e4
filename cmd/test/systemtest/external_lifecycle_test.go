package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/resources/testkit/testlevel"
)

// expectRefusal fails the test unless err is a rejection with the code.
func expectRefusal(t *testing.T, what string, err error, code string) {
	t.Helper()
	refused, ok := errors.AsType[*client.RefusedError](err)
	if !ok || refused.Code != code || errors.Is(err, context.DeadlineExceeded) { // A timeout wraps the last rejection.
		t.Errorf("%s: got %v, want %s", what, err, code)
	}
}

func readRoomAs(t *testing.T, s *client.Session, room string) error {
	_, err := s.History(testContext(t), comms.History{Room: room, From: 1, Limit: 99})
	return err
}

// checkRestricted checks that a session can read sharedRoom, but no public room and no list.
func checkRestricted(t *testing.T, when string, s *client.Session) {
	t.Helper()
	if err := readRoomAs(t, s, sharedRoom); err != nil || !s.Server().External {
		t.Errorf("%s: got %v and %+v, want an external account that reads its room", when, err, s.Server())
	}
	expectRefusal(t, when+": a public room", readRoomAs(t, s, publicRoom), comms.CodeNoRoom)
	expectRefusal(t, when+": joining a public room", s.Join(testContext(t), publicRoom, nil), comms.CodeNoRoom)
	_, err := s.Rooms(testContext(t), comms.ListRooms{})
	expectRefusal(t, when+": the room list", err, comms.CodeNotAllowed)
}

// heldTopic is an ntfy topic that keeps the notifications about "pending" waiting, and then asks for a retry.
type heldTopic struct {
	*httptest.Server
	isHolding atomic.Bool
	release   chan struct{}
	accepted  syncBuffer
}

func startHeldTopic(t *testing.T) *heldTopic {
	topic := &heldTopic{release: make(chan struct{})}
	topic.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A test misses a truncated notification.
		if strings.Contains(string(body), "pending") && !topic.isHolding.Swap(true) {
			select {
			case <-topic.release:
			case <-r.Context().Done():
			}
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		fmt.Fprintf(&topic.accepted, "%s\n", body)
	}))
	t.Cleanup(topic.Close)
	return topic
}

// TestExternalDemotion asserts the order of events. It only logs the time, whose limit of two seconds a busy machine
// can exceed.
func TestExternalDemotion(t *testing.T) {
	t.Parallel()
	topic := startHeldTopic(t)
	team := startExternalTeam(t, "--push-host", strings.TrimPrefix(topic.URL, "http://"), "--push-delay", "1s")
	relay, web, ctx := team.startRelay(), startWeb(t, team.dir, team.addr()).addr("url"), testContext(t)
	dan := team.register("dan", deviceCode.FindString(team.operate(0, "", "invite")))
	const lostRoom = "kitchen"
	team.createRoom(lostRoom, "", "dan")
	team.setRole(lostRoom, "dan", comms.RoleOwner)
	team.must(team.olga.Invite(ctx, "dan", sharedRoom))

	// A new account can invite only as an operator, so the invitation's reason for suspension shows the demotion.
	team.operate(0, "", "operator add dan")
	invitation := comms.NewDeviceCode()
	team.change(dan, comms.ChangeName{User: "dan", Do: comms.Invite, Code: comms.HashInvitation(invitation), Places: 1})
	team.operate(0, "", "operator remove dan")
	var hook, reader client.Hook
	var botToken string
	team.retry(func() error {
		var errs [3]error
		hook, errs[0] = dan.NewHook(ctx, "dan", sharedRoom, false)
		reader, errs[1] = dan.NewHook(ctx, "dan", lostRoom, true)
		botToken, errs[2] = bot.NewToken(ctx, dan, "helpbot")
		return errors.Join(errs[:]...)
	})
	integrations := func() (working []string) {
		try := func(name, method, url, token string) {
			if status, _ := team.fetchAs(http.Header{"Authorization": {"Bearer " + token}}, method, url); status == http.StatusOK {
				working = append(working, name)
			}
		}
		try("webhook", "POST", hook.Address, hook.Secret)
		try("read token", "GET", team.router.addr("hooks")+"/rooms/"+lostRoom, reader.Secret)
		try("bot", "GET", web+"/api/v4/channels", botToken)
		return working
	}
	await(t, "all integrations", func() bool { return len(integrations()) == 3 })
	stream, streamEnded := team.openStream(team.router.addr("hooks")+"/rooms/"+lostRoom+"?follow", reader.Secret)
	inbox, inboxEnded := team.openStream(web+"/api/v4/inbox", botToken)

	var received syncBuffer
	direct := team.dialProbe(team.addr(), "dan", "", &received)
	probes := map[string]*probe{
		"shard": team.dialProbe(team.shard.addr("client"), "dan", direct.ticket, &received),
		"relay": team.dialProbe(relay, "dan", direct.ticket, &received),
		"URL":   team.dialProbe(web, "dan", direct.ticket, &received),
	}
	for _, p := range probes {
		p.expect("yes", comms.JoinRoom{Room: lostRoom})
		p.expect("yes", comms.JoinRoom{Room: sharedRoom})
	}
	target := comms.Phone{URL: topic.URL + "/k3f9q2x7", Text: true}
	team.change(dan, comms.ChangeName{User: "dan", Do: comms.SetPhone, Value: target.String()})
	await(t, "the greeting", func() bool { return topic.accepted.String() != "" })
	postAll(t, team.olga, lostRoom, "@dan pending")
	for _, p := range probes {
		p.awaitMessage("pending")
	}
	await(t, "a pending notification", topic.isHolding.Load)
	await(t, "the stream", func() bool { return strings.Contains(stream.String(), "pending") })

	began := time.Now()
	team.change(team.olga, comms.ChangeName{User: "dan", Do: comms.MakeExternal})
	note := func(what string) {
		t.Helper()
		t.Logf("%s: at most %s after the request", what, time.Since(began).Round(time.Millisecond))
	}
	for name, p := range probes {
		p.await("the eviction", func(e taggedEvent) bool {
			evicted, _ := e.Event.(comms.Error)
			return evicted.Code == comms.CodeReplaced && evicted.Room == lostRoom
		})
		note("evicted at the " + name)
	}
	direct.await("the router's notice", func(e taggedEvent) bool {
		info, _ := e.Event.(comms.ServerInfo)
		return info.External
	})
	note("the router has applied it")
	for name, ended := range map[string]<-chan struct{}{"the read token's stream": streamEnded, "the bot's inbox": inboxEnded} {
		select {
		case <-ended:
			note(name + " has ended")
		case <-ctx.Done():
			t.Fatalf("%s stays open", name)
		}
	}
	close(topic.release)

	seq := postAll(t, team.olga, lostRoom, marker+"text", "@dan @helpbot "+marker+"mention")
	if recipients, err := team.mia.Report(ctx, lostRoom, seq, ""); err != nil || slices.Contains(recipients, "dan") {
		t.Errorf("a report in his former room: got %v, %v, want only other recipients", recipients, err)
	}
	postAll(t, team.olga, sharedRoom, "@dan that-is-all")
	for _, p := range probes {
		p.awaitMessage("that-is-all")
		p.expect(comms.CodeNoRoom, comms.JoinRoom{Room: lostRoom})
	}
	await(t, "a notification from his room", func() bool { return strings.Contains(topic.accepted.String(), "that-is-all") })
	if strings.Contains(topic.accepted.String(), "pending") {
		t.Errorf("a pending notification has arrived after the demotion: %s", topic.accepted.String())
	}
	checkNoMarker(t, "after the demotion", received.String()+stream.String()+inbox.String()+topic.accepted.String())
	if working := integrations(); len(working) > 0 {
		t.Errorf("after the demotion, these still work: %q", working)
	}
	team.operate(0, "its author is external", "invite list")
	invited := client.Options{Routers: []string{team.addr()}, User: "tia", Key: newKey(t), Claim: true, Code: invitation}
	_, err := client.Connect(ctx, invited)
	expectRefusal(t, "his invitation", err, comms.CodeBadCode)
	team.operate(0, "made dan external", "audit")

	team.operate(0, "", "user promote dan")
	for _, p := range probes {
		p.expect("yes", comms.JoinRoom{Room: lostRoom, After: &comms.Position{}})
		p.awaitMessage(marker + "text")
	}
	direct.expect("yes", comms.ListRooms{})
	if working := integrations(); len(working) > 0 {
		t.Errorf("after the promotion, these work again: %q", working)
	}
	team.operate(0, "made dan a full member", "audit")
}

func TestExternalAdmission(t *testing.T) {
	t.Parallel()
	team, ctx := startExternalTeam(t), testContext(t)
	const room = "deal~k3f9q2x7"
	team.createRoom(room, "", "mia")
	invited := func(user string, by *client.Session) *client.Session {
		return team.registerAtShard(user, team.invite(by, room))
	}
	checkOutside := func(why string, s *client.Session) {
		t.Helper()
		expectRefusal(t, why, readRoomAs(t, s, room), comms.CodeNoRoom)
	}

	team.invite(team.olga, room)
	for viewer, want := range map[*client.Session]string{team.olga: room, team.unrelated: ""} {
		list, err := viewer.Invitations(ctx)
		if err != nil || len(list) != 1 || !list[0].External || list[0].Room != want {
			t.Errorf("the invitations for %s: got %+v, %v, want one with the room %q", viewer.User(), list, err, want)
		}
	}
	for line, want := range map[string]string{"invite list": "external", "audit": "external invitation"} {
		if out := team.operate(0, want, line); strings.Contains(out, "deal") {
			t.Errorf("px %s names the room: %s", line, out)
		}
	}
	team.operate(exitFailed, "external users could read", "access public")
	_, err := team.unrelated.NewExternalInvitation(ctx, room, 1)
	expectRefusal(t, "an operator outside the room invites", err, comms.CodeNoRoom)
	team.setRole(room, "mia", comms.RoleOwner)
	_, err = team.mia.NewExternalInvitation(ctx, room, 1)
	expectRefusal(t, "an owner without the operator role invites", err, comms.CodeNotAllowed)

	team.register("silent", team.invite(team.olga, room))
	if facts, err := team.olga.Facts(ctx, room); !roles.In(facts).Has("silent", comms.RoleMember) {
		t.Errorf("before a registered user's first request: got %v, %v, want a member", facts, err)
	}
	const other = "second~k3f9q2x7"
	team.createRoom(other, "")
	team.operate(0, "", "room "+other+" member silent")
	silent := team.addDevice("silent", team.key("silent"), "")
	await(t, "an invitation for the member whom px room has added", func() bool {
		facts, _ := silent.Facts(ctx, "@silent")
		return roles.In(facts)[comms.FactInvited+other] != ""
	})

	early := invited("early", team.olga)
	team.operate(0, "", "room "+room+" reset early")
	checkOutside("after a reset before the first request", early)

	removed := invited("removed", team.olga)
	facts, err := removed.Facts(ctx, "@removed")
	if err != nil || !slices.Contains(facts, comms.Fact{Key: comms.FactInvited + room, Value: "olga"}) {
		t.Errorf("the personal room at the first login: got %v, %v, want an invitation", facts, err)
	}
	team.must(readRoomAs(t, removed, room))
	team.operate(0, "", "room "+room+" reset removed")
	checkOutside("after a reset", removed)

	added := invited("added", team.olga)
	team.setRole(room, "added", comms.RoleMember)
	team.must(readRoomAs(t, added, room))
	team.setRole(room, "added", "")
	checkOutside("after an owner has added and removed the user", added)

	banned := invited("banned", team.olga)
	team.setRole(room, "banned", comms.RoleBanned)
	checkOutside("after a ban", banned)

	team.operate(0, "", "operator add mia")
	first, second := invited("first", team.mia), invited("second", team.mia)
	unused := team.invite(team.mia, room)
	team.setRole(room, "mia", comms.RoleMember)
	_, err = client.Connect(ctx, client.Options{Routers: []string{team.addr()}, User: "tia", Key: newKey(t), Claim: true, Code: unused})
	expectRefusal(t, "a registration that would lead into no room", err, comms.CodeBadCode)
	checkOutside("the inviter is no longer an owner", first)
	team.operate(0, "", "operator remove mia")
	team.setRole(room, "mia", comms.RoleOwner)
	checkOutside("the inviter is no longer an operator", second)

	team.operate(0, "", "operator add mia")
	away := team.register("away", team.invite(team.mia, room))
	hasInvitation := func() bool {
		facts, _ := away.Facts(ctx, "@away")
		return roles.In(facts)[comms.FactInvited+room] != ""
	}
	await(t, "the invitation", hasInvitation)
	team.operate(0, "", "operator remove mia")
	team.operate(0, "", "user delete --yes mia")
	if !hasInvitation() {
		t.Error("the deletion of the inviter has hidden the room from a member")
	}

	// A deleted account's connection stays open for a moment.
	var received syncBuffer
	p := team.dialProbe(team.addr(), "second", "", &received)
	go func() {
		for p.conn.WriteCommand(comms.ListRooms{}) == nil {
			sleep(ctx, 10*time.Millisecond)
		}
	}()
	team.operate(0, "", "user delete --yes second")
	for range p.events {
	}
	p.conn.Close()
	checkNoMarker(t, "during the deletion", received.String())
}

func TestLongExternalRestrictionSurvives(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	team := startExternalTeam(t)
	eve := team.register("eve", team.invite(team.olga, sharedRoom))
	checkRestricted(t, "at first", eve)

	// The first shard has stored the registration, and only the second sees the first entry.
	late := team.registerAtShard("late", team.invite(team.olga, sharedRoom))
	team.shard.kill()
	startShard(t, team.dir, "s2")
	checkRestricted(t, "a first entry after a failover", late)
	checkRestricted(t, "after a failover", eve)

	code := deviceCode.FindString(team.operate(0, "", "user recover --yes late"))
	checkRestricted(t, "after a recovery with the cluster secret", team.addDevice("late", newKey(t), code))
	code = comms.NewDeviceCode()
	team.change(team.olga, comms.ChangeName{User: "late", Do: comms.RecoverCode, Code: comms.HashDeviceCode("late", code)})
	checkRestricted(t, "after a recovery by an operator", team.addDevice("late", newKey(t), code))

	backups := t.TempDir()
	mustPx(t, 0, "backup", "--data", team.dir, backups)
	for when, flags := range map[string][]string{
		"after an import": {"--data", restoreWithNewSecret(t, team.dir)},
		"after a restore": {"--data", t.TempDir(), "--restore", backups},
	} {
		addr := freeAddr(t)
		up := []string{"up", "--no-client", "--shards", "1", "--listen", addr, "--http", "off", "--gossip", "127.0.0.1:0"}
		server := start(t, append(up, flags...)...)
		s := connectWithKey(t, "eve", team.key("eve"), addr)
		checkRestricted(t, when, s)
		awaitOutput(t, backups, exitFailed, "external users could read", "access", "public", "--router", addr, "--data", flags[1])
		s.Close()
		server.kill()
	}
}

// TestLongUnrequestedClaimMakesOnlyNewAccountsExternal uses a provider that sends groups only for the scope of that name.
func TestLongUnrequestedClaimMakesOnlyNewAccountsExternal(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	p := startProvider(t, map[string]*providerUser{"1": employee("bob", "admins"), "2": employee("eve", "contractors")})
	team := startExternalTeam(t)
	flags := []string{
		"--listen", strings.TrimPrefix(p.web, "http://"), "--url", p.web, "--oidc-issuer", p.issuer, "--oidc-client-id", "px",
		"--oidc-client-secret-file", p.secretFile, "--oidc-allow", "any", "--oidc-operator", "groups=admins",
		"--oidc-external", "groups=contractors",
	}
	signIn := func(subject, user string, wantExternal, wantOperator bool) {
		t.Helper()
		browser := p.newBrowser()
		if browser.signIn(p.web, subject) != signedIn {
			browser.finish(p.web, user, "")
		}
		list, err := team.olga.People(testContext(t), comms.ListPeople{Users: []string{user}})
		if err != nil || len(list.People) != 1 || list.People[0].External != wantExternal || list.People[0].Operator != wantOperator {
			t.Fatalf("got %+v, %v; want %s to be external: %t, and an operator: %t", list, err, user, wantExternal, wantOperator)
		}
	}
	gateway := startWeb(t, team.dir, team.addr(), flags...)
	signIn("1", "bob", false, true)
	gateway.kill()

	flags = append(flags, "--oidc-scopes", "openid profile email")
	_, errs := mustPx(t, 0, append([]string{"web", "--check-config", "--data", team.dir}, flags...)...)
	if !strings.Contains(errs, `omits "groups"`) || !strings.Contains(errs, "is external") {
		t.Errorf("--check-config printed %q, want the reason for external accounts", errs)
	}
	startWeb(t, team.dir, team.addr(), flags...)
	signIn("1", "bob", false, false) // A claim that px has not received keeps no role.
	signIn("2", "eve", true, false)
	signIn("2", "eve", true, false)
}

func TestLongExternalSingleSignOn(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	p := startProvider(t, map[string]*providerUser{
		"1": employee("eve", "contractors", "admins"), "2": employee("fay", "contractors"), "3": employee("bob"),
		"4": employee("ivy"),
	})
	team := startExternalTeam(t)
	flags := p.flags("--listen", strings.TrimPrefix(p.web, "http://"), "--oidc-external", "groups=contractors")
	startWeb(t, team.dir, team.addr(), flags...)
	signIn := func(subject, user string, wantExternal bool) ssoBrowser {
		t.Helper()
		browser := p.newBrowser()
		result := browser.signIn(p.web, subject)
		if result != signedIn {
			result = browser.finish(p.web, user, "")
		}
		list, err := team.olga.People(testContext(t), comms.ListPeople{Users: []string{user}})
		if result != signedIn || err != nil || len(list.People) != 1 {
			t.Fatalf("%s signs in: got %s, and the accounts %+v, %v", user, result, list, err)
		}
		if got := list.People[0]; got.External != wantExternal || (got.External && got.Operator) {
			t.Errorf("after a sign-in: got %+v, want external to be %t", got, wantExternal)
		}
		return browser
	}
	signIn("1", "eve", true)
	team.operate(0, "made eve external", "audit")
	team.operate(0, "", "user promote eve")
	signIn("1", "eve", false)

	signIn("3", "bob", false)
	p.change(providerChange{Users: map[string]*providerUser{"3": employee("bob", "contractors")}})
	signIn("3", "bob", true)
	p.change(providerChange{Users: map[string]*providerUser{"3": employee("bob")}})
	signIn("3", "bob", true) // Only an operator promotes.

	invited := p.newBrowser()
	invited.signIn(p.web, "4")
	form := url.Values{"name": {"ivy"}, "invitation": {team.invite(team.olga, sharedRoom)}}
	await(t, "a sign-on with an invitation", func() bool {
		response, _ := invited.do(p.web+"/sso/finish", form)
		return response.StatusCode == http.StatusNoContent
	})
	team.operate(0, "external ivy", "room "+sharedRoom)

	team.operate(0, "", "sso exempt olga")
	team.operate(0, "required every", "sso require --web-url "+p.web)
	team.operate(exitFailed, "has no invitations", "invite --external --room "+sharedRoom)
	browser := signIn("2", "fay", true)
	download := func(room string) string {
		_, body := browser.do(fmt.Sprint(p.web, "/files/", room, "/", team.fileSeqs[room], "?user=fay"), nil)
		return body
	}
	if body := download(sharedRoom); strings.Contains(body, "contractcontent") {
		t.Error("she reads the room before she is added")
	}
	team.must(team.olga.Invite(testContext(t), "fay", sharedRoom))
	await(t, "a file in her room", func() bool { return download(sharedRoom) == "contractcontent" })
	checkNoMarker(t, "a public room's file", download(publicRoom))
}
