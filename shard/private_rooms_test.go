package shard

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog/memlog"
)

const privateRoom = "board~k3f9q2x7"

// accountKey returns a fixed public key for a user.
func accountKey(user string) string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%-32s", user))
}

// serveWithAccounts runs a shard, registers accounts for users, and returns the shard's address.
func serveWithAccounts(t *testing.T, log *countingLog, users ...string) (addr string) {
	t.Helper()
	return serverWithAccounts(t, log, users...).opts.Listener.Addr().String()
}

// serverWithAccounts is like serveWithAccounts, but returns the Server.
func serverWithAccounts(t *testing.T, log *countingLog, users ...string) *Server {
	t.Helper()
	server := serverOn(t, log)
	registerAccounts(t, server.opts.Listener.Addr().String(), users...)
	return server
}

// registerAccounts registers an account for each user, with the key from accountKey.
func registerAccounts(t *testing.T, addr string, users ...string) {
	t.Helper()
	operator := loginOperator(t, addr)
	for _, user := range users {
		if got := operator.errorCode(comms.ChangeName{User: user, Do: comms.ClaimName, Key: accountKey(user)}); got != "" {
			t.Fatalf("cannot register %s: %s", user, got)
		}
	}
}

// similarUnusedName returns the name of a nonexistent room of the same kind and in the same partition as room.
func similarUnusedName(room string) string {
	for i := 0; ; i++ {
		name := fmt.Sprintf("%s%04d", room[:len(room)-4], i)
		if strings.HasPrefix(room, "ada+") || strings.HasPrefix(room, "@") {
			name = room + fmt.Sprintf("%04d", i)
		}
		if membership.Partition(name) == membership.Partition(room) {
			return name
		}
	}
}

// TestPrivateRoomLooksNonexistentToOutsiders sends every example command in PROTOCOL.md that names a room, and
// expects identical responses for an existing and a nonexistent room. A command that can be rejected by name must not
// read storage.
func TestPrivateRoomLooksNonexistentToOutsiders(t *testing.T) {
	log := &countingLog{Log: memlog.NewStore().Open(), wait: func() {}}
	addr := serveWithAccounts(t, log, "ada", "bob", "eve")
	ada := loginAccount(t, addr, "ada")
	if e := ada.ask(comms.CreateRoom{Room: privateRoom}); e.EventType() != "room_created" {
		t.Fatalf("got %+v", e)
	}
	for _, room := range []string{privateRoom, "ada+bob", "@ada"} {
		ada.join(room, nil)
		ada.send(comms.SendMessage{Room: room, ID: "x.1", Content: "the secret plan"})
		ada.awaitMessages("x.1")
	}
	// whois reveals that a user is online, unless the user hides. It must then match the response for an unused name.
	ada.send(comms.SetFact{Room: "@ada", Key: comms.FactHidden, Value: "yes"})
	for ada.next().EventType() != "done" {
	}
	page, err := os.ReadFile("../comms/PROTOCOL.md")
	if err != nil {
		t.Fatal(err)
	}
	named := regexp.MustCompile(`^\{"_ct":"(\w+)".*"r":"([^"]+)"`)
	tried := map[string]bool{}
	for _, who := range []*testClient{loginAccount(t, addr, "eve"), login(t, addr, "gus")} {
		answers := bufio.NewReader(who.nc)
		for line := range strings.Lines(string(page)) {
			parts := named.FindStringSubmatch(line)
			if parts == nil {
				continue
			}
			for _, room := range []string{privateRoom, "ada+bob", "@ada"} {
				if parts[1] == "create_room" && room == privateRoom {
					continue
				}
				tried[parts[1]] = true
				var got [2]string
				for i, name := range []string{room, similarUnusedName(room)} {
					before := log.heads.Load() + log.reads.Load()
					if _, err := io.WriteString(who.nc, strings.Replace(line, `"r":"`+parts[2], `"r":"`+name, 1)); err != nil {
						t.Fatal(err)
					}
					answer, err := answers.ReadString('\n')
					if err != nil {
						t.Fatal(err)
					}
					byName := room != privateRoom && strings.HasPrefix(answer, `{"_et":"error"`)
					if read := log.heads.Load() + log.reads.Load() - before; byName && read > 0 {
						t.Errorf("%s for %s reads %d times", parts[1], name, read)
					}
					got[i] = strings.ReplaceAll(answer, name, "ROOM")
				}
				if got[0] != got[1] {
					t.Errorf("%sfor %s that exists: %swithout it: %s", line, room, got[0], got[1])
				}
				if strings.Contains(got[0], "secret") || strings.Contains(got[0], `"_et":"user_joined_room"`) {
					t.Errorf("%sgets %s", line, got[0])
				}
			}
		}
	}
	for command := range commandTable() {
		var roomless = []string{"acts", "hello", "list_rooms", "name", "devices", "invitations", "ping", "pong", "renew", "status", "quit", "yield", "offer", "watch_rooms", "rooms_changed", "drain"}
		if !tried[command] && !slices.Contains(roomless, command) {
			t.Errorf("%s was not tried: show it in PROTOCOL.md with a room", command)
		}
	}
}

// TestInvitationIsDeliveredDespiteSpam first has 90 strangers fill the recipient's quota of pending invitations.
func TestInvitationIsDeliveredDespiteSpam(t *testing.T) {
	strangers := make([]string, room.MaxOpen/room.MaxOpenFromOne)
	for i := range strangers {
		strangers[i] = fmt.Sprint("raid-", i)
	}
	addr := serveWithAccounts(t, &countingLog{Log: memlog.NewStore().Open(), wait: func() {}}, append(strangers, "ada", "bob")...)
	invite := func(c *testClient, user, to string) {
		if code := c.errorCode(comms.SetFact{Room: "@bob", Key: comms.FactInvited + to, Value: user}); code != "" {
			t.Fatalf("%s invites bob: %s", user, code)
		}
	}
	for i, user := range strangers {
		c := loginAccount(t, addr, user)
		for n := range room.MaxOpenFromOne {
			invite(c, user, fmt.Sprintf("x~%04d%04d", i, n))
		}
	}
	invite(loginAccount(t, addr, "ada"), "ada", "ada+bob")
	facts, ok := loginAccount(t, addr, "bob").ask(comms.ListFacts{Room: "@bob"}).(comms.RoomFacts)
	if !ok || len(facts.Facts) != room.MaxOpen || !slices.Contains(facts.Facts, comms.Fact{Key: "in.ada+bob", Value: "ada"}) {
		t.Errorf("bob has %d invitations, want %d with ada's", len(facts.Facts), room.MaxOpen)
	}
}

func TestCreateReportsExistingPrivateRoomOnlyToMembers(t *testing.T) {
	addr := serveWithAccounts(t, &countingLog{Log: memlog.NewStore().Open(), wait: func() {}}, "ada", "bob", "eve", "mia")
	ada := loginAccount(t, addr, "ada")
	create := comms.CreateRoom{Room: privateRoom}
	if code := ada.errorCode(create); code != "" {
		t.Fatal(code)
	}
	for user, role := range map[string]string{"bob": comms.RoleMember, "mia": comms.RoleBanned} {
		if code := ada.errorCode(comms.SetFact{Room: privateRoom, Key: comms.FactRole + user, Value: role}); code != "" {
			t.Fatal(code)
		}
	}
	for user, want := range map[string]string{"ada": comms.CodeRoomExists, "bob": comms.CodeRoomExists, "eve": comms.CodeNotAllowed, "mia": comms.CodeNotAllowed} {
		if e, ok := loginAccount(t, addr, user).ask(create).(comms.Error); !ok || e.Code != want || want == comms.CodeNotAllowed && strings.Contains(e.Message, "exists") {
			t.Errorf("%s makes it again: %+v, want %s", user, e, want)
		}
	}
}

// TestStatusExcludesPrivateRooms matters because anyone can request a shard's status.
func TestStatusExcludesPrivateRooms(t *testing.T) {
	server := serverWithAccounts(t, &countingLog{Log: memlog.NewStore().Open(), wait: func() {}}, "ada", "bob")
	ada := loginAccount(t, server.opts.Listener.Addr().String(), "ada")
	if code := ada.errorCode(comms.CreateRoom{Room: privateRoom}); code != "" {
		t.Fatal(code)
	}
	for _, room := range []string{privateRoom, "ada+bob", "@ada", "go"} {
		ada.join(room, nil)
		ada.send(comms.SendMessage{Room: room, ID: "x.1", Content: "tea?"})
		ada.awaitMessages("x.1")
	}
	var m comms.MemberStatus
	await(t, "the open room's message counts", func() bool { m = server.Status().Members[0]; return m.Stored > 0 }) // ada may receive it before it is counted
	if m.Stored != 1 || m.Rooms != 1 {
		t.Errorf("%d messages in %d rooms, want one in #go", m.Stored, m.Rooms)
	}
}

// errorCode sends a command and returns its error code, or "" on success. It skips records that precede the response.
func (c *testClient) errorCode(command comms.Command) string {
	c.t.Helper()
	for e := c.ask(command); ; e = c.next() {
		switch e := e.(type) {
		case comms.UserMessage, comms.TopicChanged:
			continue
		case comms.Error:
			return e.Code
		}
		return ""
	}
}

// TestOnlyMembersAreInAPrivateRoom checks that access begins when an owner grants membership. Revoking it removes the
// user, to whom the room then appears not to exist.
func TestOnlyMembersAreInAPrivateRoom(t *testing.T) {
	const gone = comms.CodeNoRoom
	log := &countingLog{Log: memlog.NewStore().Open()}
	addr := serveWithAccounts(t, log, "ada", "bob", "eve")
	ada, bob := loginAccount(t, addr, "ada"), loginAccount(t, addr, "bob")
	role := func(user, value string) comms.Command {
		return comms.SetFact{Room: privateRoom, Key: comms.FactRole + user, Value: value}
	}
	history, search := comms.History{Room: privateRoom, Limit: 9}, comms.SearchRoom{Room: privateRoom, Text: "x", Limit: 9}
	for i, step := range []struct {
		who     *testClient
		command comms.Command
		want    string
	}{
		{login(t, addr, "gus"), comms.CreateRoom{Room: privateRoom}, comms.CodeNotAllowed},
		{ada, comms.CreateRoom{Room: privateRoom}, ""},
		{bob, comms.JoinRoom{Room: privateRoom}, gone},
		{bob, role("bob", comms.RoleMember), gone},
		{ada, role("gus", comms.RoleMember), comms.CodeNotAllowed}, // gus has no account
		{ada, role("bob", comms.RoleMember), ""},
		{bob, role("eve", comms.RoleMember), comms.CodeNotAllowed},
		{bob, comms.JoinRoom{Room: privateRoom}, ""},
		{bob, history, ""},
		{bob, search, ""},
		{ada, role("bob", ""), ""},
		{bob, history, comms.CodeReplaced}, // the removal precedes the response
	} {
		if got := step.who.errorCode(step.command); got != step.want {
			t.Fatalf("step %d, %+v: got %q, want %q", i+1, step.command, got, step.want)
		}
	}
	bob.expectError(gone) // the response to the history request
	for _, command := range []comms.Command{search, comms.JoinRoom{Room: privateRoom}, newMessageIn(privateRoom, "x.1"), comms.LeaveRoom{Room: privateRoom}} {
		if got := bob.errorCode(command); got != gone {
			t.Errorf("%+v: got %q", command, got)
		}
	}
	operator := loginOperator(t, addr)
	if got := operator.errorCode(history); got != "" {
		t.Errorf("an operator gets %q", got)
	}
}

func TestQueuedSearchFailsAfterAccessIsRevoked(t *testing.T) {
	server := serverWithAccounts(t, &countingLog{Log: memlog.NewStore().Open()}, "ada", "bob")
	server.timing.searchQueueTimeout = time.Hour
	addr := server.opts.Listener.Addr().String()
	ada, bob := loginAccount(t, addr, "ada"), loginAccount(t, addr, "bob")
	for _, command := range []comms.Command{
		comms.CreateRoom{Room: privateRoom}, comms.SetFact{Room: privateRoom, Key: "role.bob", Value: comms.RoleMember}, comms.JoinRoom{Room: privateRoom},
	} {
		if got := ada.errorCode(command); got != "" {
			t.Fatalf("%+v: got %q", command, got)
		}
	}
	ada.send(newMessageIn(privateRoom, "x.1"))
	ada.awaitMessages("x.1")
	server.searches.slot <- struct{}{} // simulates another user's search
	bob.send(comms.SearchRoom{Room: privateRoom, Text: "x", Limit: 9})
	await(t, "bob waits for the search", func() bool {
		server.searches.mu.Lock()
		defer server.searches.mu.Unlock()
		return len(server.searches.byUser) == 1
	})
	if got := ada.errorCode(comms.SetFact{Room: privateRoom, Key: "role.bob"}); got != "" {
		t.Fatalf("got %q", got)
	}
	<-server.searches.slot
	if refused, ok := bob.next().(comms.Error); !ok || refused.Code != comms.CodeNoRoom {
		t.Errorf("bob got %+v", refused)
	}
}

// newMessageIn returns a command that sends a message to room.
func newMessageIn(room, id string) comms.Command {
	return comms.SendMessage{Room: room, ID: id, Content: "x"}
}

// TestDirectMessagesBetweenAccounts checks that a direct message room need not be created, and that both users need
// accounts.
func TestDirectMessagesBetweenAccounts(t *testing.T) {
	addr := serveWithAccounts(t, &countingLog{Log: memlog.NewStore().Open()}, "ada", "bob")
	ada, bob := loginAccount(t, addr, "ada"), loginAccount(t, addr, "bob")
	ada.join("ada+bob", nil)
	ada.send(newMessageIn("ada+bob", "x.1"))
	ada.awaitMessages("x.1")
	bob.join("ada+bob", &comms.Position{})
	bob.awaitMessages("x.1")
	edit := comms.SetFact{Room: "ada+bob", Key: "m.1", Value: "y"}
	if mine, theirs := ada.errorCode(edit), bob.errorCode(edit); mine != "" || theirs != comms.CodeNotAllowed {
		t.Errorf("ada edits her message: %q; bob edits it: %q", mine, theirs)
	}
	for _, command := range []comms.Command{comms.JoinRoom{Room: "ada+zoe"}, comms.SetFact{Room: "ada+bob", Key: "role.bob", Value: comms.RoleBanned}} {
		if got := ada.errorCode(command); got != comms.CodeNotAllowed {
			t.Errorf("%+v: got %q", command, got)
		}
	}
}

// TestInvitations checks that users with accounts can invite others to rooms, and that the response does not reveal
// whether the invitation was kept.
func TestInvitations(t *testing.T) {
	addr := serveWithAccounts(t, &countingLog{Log: memlog.NewStore().Open()}, "ada", "bob", "eve")
	ada, bob, eve := loginAccount(t, addr, "ada"), loginAccount(t, addr, "bob"), loginAccount(t, addr, "eve")
	invite := func(to, room, from string) comms.Command {
		return comms.SetFact{Room: comms.PersonalRoom(to), Key: comms.FactInvited + room, Value: from}
	}
	own := func(key, value string) comms.Command { return comms.SetFact{Room: "@ada", Key: key, Value: value} }
	type step struct {
		who     *testClient
		command comms.Command
		want    string
	}
	steps := []step{
		{bob, invite("ada", "ada+bob", "bob"), ""},
		{bob, invite("ada", "ada+bob", "bob"), ""},
		{bob, invite("ada", privateRoom, "bob"), ""},
		{bob, invite("ada", privateRoom, "eve"), comms.CodeBadField},
		{bob, invite("ada", "bob+eve", "bob"), comms.CodeBadField},
		{bob, own(comms.FactIgnored+"eve", "yes"), comms.CodeNoRoom},
		{bob, comms.JoinRoom{Room: "@ada"}, comms.CodeNoRoom},
		{bob, invite("nobody", privateRoom, "bob"), ""},
		{login(t, addr, "gus"), invite("ada", privateRoom, "gus"), comms.CodeNoRoom},
		{ada, own(comms.FactIgnored+"eve", "yes"), ""},
		{eve, invite("ada", "ada+eve", "eve"), ""},
		{ada, own(comms.FactRoom+privateRoom, "yes"), ""},
		{ada, own(comms.FactInvited+privateRoom, ""), ""},
		{bob, invite("ada", privateRoom, "bob"), ""}, // ada is already in that room
	}
	for i := range 2 * room.MaxOpenFromOne {
		steps = append(steps, step{bob, invite("ada", fmt.Sprintf("r~%08d", i), "bob"), ""})
	}
	for i, step := range steps {
		if got := step.who.errorCode(step.command); got != step.want {
			t.Errorf("step %d, %+v: got %q, want %q", i+1, step.command, got, step.want)
		}
	}
	facts, ok := ada.ask(comms.ListFacts{Room: "@ada"}).(comms.RoomFacts)
	if !ok {
		t.Fatalf("got %+v", facts)
	}
	var got []string
	for _, f := range facts.Facts {
		got = append(got, f.Key+"="+f.Value)
	}
	want := []string{"ignore.eve=yes", "in.ada+bob=bob"}
	for i := range room.MaxOpenFromOne - 1 {
		want = append(want, fmt.Sprintf("in.r~%08d=bob", i))
	}
	if want = append(want, "room."+privateRoom+"=yes"); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
