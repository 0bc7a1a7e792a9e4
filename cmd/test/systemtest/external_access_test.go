package systemtest

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// roomTable has the result of each request about a room for the external user eve. The second column names the node
// that serves the request; the other must reject it. A relay serves both kinds.
//
// The rooms are: her private room, another one, a missing one, a public room, a missing one, a conversation that the
// other user has started, one that is only opened, one between other users, and a group with her. "absent" stands for
// comms.CodeNoRoom or CodeNotJoined, and "invalid" for CodeBadRoom. "guess" is comms.CodeNoRoom, except that a router
// computes a shard from the name, because clients would repeat a rejected locate forever.
const roomTable = `
                node    own  other      lost       public     missing    started  unstarted  foreign    group
locate          both    yes  yes        yes        guess      guess      yes      yes        yes        yes
create_room     both    no   no         no         no         no         invalid  invalid    invalid    no
join_room       shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
history         shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
search_room     shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
search-thread   shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
search-followed shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
threads         shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
unread          shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
facts           shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
get_file        router  yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
put_file        router  yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
react           shard   yes  no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
typing          shard   no   no_room    no_room    no_room    no_room    yes      no_room    no_room    yes
add-member      shard   no   no_room    no_room    no_room    no_room    no       no_room    no_room    no
send_message    shard   yes  absent     absent     absent     absent     yes      absent     absent     yes
set_topic       shard   yes  absent     absent     absent     absent     yes      absent     absent     yes
leave_room      shard   yes  absent     absent     absent     absent     yes      absent     absent     yes
`

// roomCommand returns the command of a row of roomTable. Requests for several rooms name all rooms with a column.
func (team *externalTeam) roomCommand(row, room string, all []string) comms.Command {
	var also []comms.SearchCursor
	unread := []comms.UnreadQuery{{Room: room, Ranges: comms.Spans{{1, 99}}}}
	for _, other := range all {
		if other != room {
			also = append(also, comms.SearchCursor{Room: other})
			unread = append(unread, comms.UnreadQuery{Room: other, Ranges: unread[0].Ranges})
		}
	}
	others, seq := comms.JoinSearchCursors(also), cmp.Or(team.fileSeqs[room], 1)
	return map[string]comms.Command{
		"locate":          comms.Locate{Room: room},
		"create_room":     comms.CreateRoom{Room: room},
		"join_room":       comms.JoinRoom{Room: room, After: &comms.Position{}},
		"history":         comms.History{Room: room, From: 1, Limit: 99},
		"search_room":     comms.SearchRoom{Room: room, Text: "text", Limit: 99, Also: others},
		"search-thread":   comms.SearchRoom{Room: room, Text: "text", Limit: 99, Thread: seq},
		"search-followed": comms.SearchRoom{Room: room, Text: "text", Limit: 99, Also: others, Followed: true},
		"threads":         comms.ListThreads{Room: room, From: 1, To: 99},
		"unread":          comms.ListUnread{Room: room, Rooms: unread},
		"facts":           comms.ListFacts{Room: room},
		"get_file":        comms.GetFile{Room: room, Seq: seq},
		"put_file": comms.PutFile{
			Room: room, ID: rand.Text(), Size: int64(len(uploaded)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(uploaded))),
		},
		"react":        comms.SetFact{Room: room, Key: comms.Reaction{Seq: seq, Emoji: "👍"}.Fact().Key},
		"typing":       comms.SetFact{Room: room, Key: comms.FactTyping, Live: true},
		"add-member":   comms.SetFact{Room: room, Key: comms.FactRole + "max", Value: comms.RoleMember},
		"send_message": comms.SendMessage{Room: room, Content: "hi"},
		"set_topic":    comms.SetTopic{Room: room, Topic: "plans"},
		"leave_room":   comms.LeaveRoom{Room: room},
	}[row]
}

// externalRequest is a row for a request that is not about a room of roomTable.
type externalRequest struct {
	node, want string
	command    comms.Command
}

func externalRequests() []externalRequest {
	invitation := func(user, room string) comms.Command {
		return comms.SetFact{Room: comms.PersonalRoom(user), Key: comms.FactInvited + room, Value: "eve"}
	}
	return []externalRequest{
		{"both", comms.CodeHelloTwice, comms.Hello{Version: comms.Version, User: "eve"}},
		{"both", "yes", comms.Ping{N: 1}},
		{"both", "yes", comms.Pong{N: 1}},
		{"both", "yes", comms.Renew{}},
		{"both", "yes", comms.Quit{}},
		{"both", "no", comms.ListRooms{}},
		{"both", "no", comms.Status{}},
		{"both", "no", comms.Status{Focus: &comms.Focus{Limit: 9}}},
		{"both", "no", comms.ListRooms{Usage: true}},
		{"both", "no", comms.ListPeople{In: publicRoom}},
		{"both", "no", comms.ListPeople{}},
		{"both", "no", comms.ListPeople{Query: "x"}},
		{"both", "no", comms.ListPeople{Users: []string{"mia", "olga"}, Group: true}},
		{"router", "yes", comms.ListPeople{Users: []string{"olga"}}},
		{"router", comms.CodeBadRange, comms.GetPicture{User: "olga"}},
		{"shard", "yes", comms.Whois{Room: "@olga"}},
		{"router", "yes", comms.ListDevices{User: "eve"}},
		{"both", "no", comms.ListDevices{User: "olga"}},
		{"both", "no", comms.ListDevices{User: "eve", Bots: true}},
		{"both", "no", comms.ListDevices{User: "eve", Remaining: true}},
		{"both", "no", comms.ListInvitations{}},
		{"both", "no", comms.MeasureSpace{}},
		{"both", "no", comms.ListActs{Limit: 9}},
		{"both", "no", comms.ListArrivals{Limit: 9}},
		{"both", "no", comms.ListKeys{User: "olga"}},
		{"both", "no", comms.ListSaid{User: "eve"}},
		{"both", "no", comms.CreateRoom{Room: "group~k3f9q2x7", Members: "mia olga"}},
		{"router", "yes", comms.ListPeople{Users: []string{"eve"}, Group: true}}, // Her notes are a group of one.
		{"both", "no", comms.CreateRoom{Room: "missing", Members: "eve"}},
		{"both", "no", comms.Drain{Name: "s1"}},
		{"both", "no", comms.Yield{Name: "s1", Boot: "b"}},
		{"both", "no", comms.Offer{}},
		{"both", "no", comms.WatchRooms{}},
		{"both", "no", comms.RoomsChanged{Rooms: []string{publicRoom}}},
		{"both", "no", comms.FindUnread{User: "olga", Room: publicRoom}},
		{"both", "no", comms.Call{User: "eve", Room: publicRoom, By: "olga", Add: true}},
		{"both", "no", comms.Forward{From: "127.0.0.1", URL: "http://localhost", Sig: "x"}},
		{"shard", "yes", comms.JoinRoom{Room: "@eve", After: &comms.Position{}}},
		{"shard", "yes", comms.ListFacts{Room: "@eve"}},
		{"shard", "yes", comms.History{Room: "@eve", From: 1, Limit: 99}},
		{"shard", comms.CodeNoRoom, comms.ListFacts{Room: "@mia"}},
		{"shard", comms.CodeNoRoom, comms.SetFact{Room: publicRoom, Key: comms.FactAdd + "eve", Live: true}},
		{"shard", "no", invitation("max", sharedRoom)},
		{"shard", "yes", invitation("olga", "eve+olga")},
		{"shard", comms.CodeNoRoom, invitation("mia", "eve+mia")},
		{"shard", comms.CodeNoRoom, comms.JoinRoom{Room: "eve+max"}},
	}
}

// externalActions has the result of each account action for eve's own account. She may change no other account.
var externalActions = map[string][]string{
	"yes": {
		comms.LeaveName, comms.StayName, comms.AddCode, comms.RemoveKey, comms.SetDisplayName, comms.SetPicture,
		comms.SetPhone, comms.SetSubscription, comms.ConfigureEmail,
	},
	comms.CodeBadField: {comms.AddPasskey},                          // It is allowed, but validAction has no passkey.
	comms.CodeBadCode:  {comms.AcceptInvitation, comms.VerifyEmail}, // They are allowed, but validAction has no valid code.
	"no": {
		comms.ClaimName, comms.UseName, comms.UnclaimName, comms.DeleteName, comms.AddKey, comms.AdmitKey, comms.SignOutKey,
		comms.ReplaceKey, comms.FirstCode, comms.RecoverCode, comms.UsePasskey, comms.AddHook, comms.AddReader, comms.AddBot,
		comms.RetireBot, comms.AdoptBot, comms.SetBotCreators, comms.StampPosts, comms.SignOn, comms.SignOnExternal,
		comms.ExemptName, comms.RequireSignOn, comms.ClearProfile, comms.NotePush, comms.DropSubscription, comms.CreatePushKey,
		comms.MovePicture,
		comms.ResetPushKey, comms.KeepName, comms.UnkeepName, comms.BlockName, comms.UnblockName, comms.AppointName,
		comms.DismissName, comms.NoteAct, comms.NoteFiles, comms.Invite, comms.RevokeInvitation, comms.InviteOperator, comms.InviteExternal,
		comms.MakeExternal, comms.MakeInternal, comms.SetDoor, comms.SetAccess, comms.SetTeamName, comms.FinishSetup,
		comms.SetHostKey, comms.ChangeSecret, comms.PinPartition, comms.SetDefaultRooms, comms.SetCallURL, comms.SetException,
		comms.SetAutoRebalance, comms.SignOnInvited, comms.ChangeSettings, comms.OfferSignOn, comms.SetSignOnAge,
		comms.EmailFirstCode, comms.EmailInvitation, comms.TestEmail, comms.Unsubscribe, comms.NoteEmailed, comms.SuspendEmail,
		comms.SetEmail, // It is allowed, but this server sends no email.
	},
}

// validAction returns an account action that passes comms.CheckCommand.
func validAction(t *testing.T, user, do string) comms.ChangeName {
	c := comms.ChangeName{User: user, Do: do, Key: comms.PublicKey(newKey(t)), Code: comms.HashInvitation(rand.Text()), Device: "none"}
	switch do {
	case comms.AddHook, comms.AddReader:
		c.Code, c.Value = comms.HookKey("secret"), sharedRoom
	case comms.InviteExternal, comms.PinPartition:
		c.Value, c.Places = sharedRoom, 1
	case comms.Invite, comms.InviteOperator:
		c.Places = 1
	case comms.SetEmail, comms.EmailInvitation, comms.TestEmail, comms.SuspendEmail:
		c.Value = "eve@example.org"
	case comms.ConfigureEmail:
		c.Value = comms.EmailRemove
	case comms.ChangeSecret:
		c.Code, c.Value = "u7RkUD8js21g5VjU", "use k3f9q2x7 p8ndZ4wc"
	}
	return c
}

func TestExternalTableHasEveryRequest(t *testing.T) {
	t.Parallel()
	covered := []string{comms.ChangeName{}.CommandType()}
	for _, row := range roomRows() {
		covered = append(covered, new(externalTeam).roomCommand(row[0], sharedRoom, nil).CommandType())
	}
	for _, row := range externalRequests() {
		covered = append(covered, row.command.CommandType())
	}
	for _, name := range findInSource(t, `CommandType\(\) string\s+\{ return "(\w+)" \}`, "comms/*.go") {
		if !slices.Contains(covered, name) {
			t.Errorf("neither roomTable nor externalRequests has a row for the command %q", name)
		}
	}
	actions := slices.Concat(slices.Collect(maps.Values(externalActions))...)
	for _, constant := range findInSource(t, `(?m)^(?:\t|const )[A-Z]\w* += "([^"]+)"`, "comms/*.go") {
		if accounts.IsAction(constant) && !slices.Contains(actions, constant) {
			t.Errorf("externalActions has no row for the account action %q", constant)
		}
	}
}

func roomRows() (rows [][]string) {
	for _, line := range strings.Split(strings.TrimSpace(roomTable), "\n")[1:] {
		rows = append(rows, strings.Fields(line))
	}
	return rows
}

// accessWay is one way of connecting.
type accessWay struct {
	name string
	dial func() *probe
}

// check compares a response with a row's result.
func (w accessWay) check(t *testing.T, node, want string, command comms.Command, response comms.Event) {
	t.Helper()
	got := outcome(response)
	if want == "guess" {
		want = comms.CodeNoRoom
		if w.name == "router" {
			want = "yes"
		}
	}
	isOtherNode := (w.name == "shard" && node == "router") || (w.name == "router" && node == "shard")
	switch {
	case isOtherNode && got != "yes":
	case isOtherNode:
		t.Errorf("%s: %T%+[2]v: got %+v, want a rejection", w.name, command, response)
	case want == "invalid" && got == comms.CodeBadRoom:
	case want == "absent" && (got == comms.CodeNoRoom || got == comms.CodeNotJoined):
	case got != want:
		t.Errorf("%s: %T%+[2]v: got %+v, want %s", w.name, command, response, want)
	}
}

// checkRooms applies roomTable. rooms has a room for each column.
func (team *externalTeam) checkRooms(way accessWay, rooms []string) {
	p := way.dial()
	for _, row := range roomRows() {
		var anonymous []string // the responses without the room's name
		for i, room := range rooms {
			command := team.roomCommand(row[0], room, rooms)
			response := p.ask(command)
			way.check(team.t, row[1], row[2+i], command, response)
			refusal, _ := response.(comms.Error)
			refusal.Tag, refusal.ID = "", ""
			anonymous = append(anonymous, strings.ReplaceAll(fmt.Sprintf("%#v", refusal), room, "ROOM"))
		}
		for _, existing := range []int{1, 3} { // The next column is a missing room of the same kind.
			if pair := anonymous[existing : existing+2]; pair[0] != pair[1] {
				team.t.Errorf("%s: %s reveals that %s exists: %q", way.name, row[0], rooms[existing], pair)
			}
		}
	}
}

func (team *externalTeam) checkOtherRequests(way accessWay) {
	for _, row := range externalRequests() {
		p := way.dial() // Some of these end the connection.
		way.check(team.t, row.node, row.want, row.command, p.ask(row.command))
		p.conn.Close()
	}
	p := way.dial()
	for want, actions := range externalActions {
		for _, do := range actions {
			own, other := validAction(team.t, "eve", do), validAction(team.t, "mia", do)
			response := p.ask(own)
			way.check(team.t, "router", want, own, response)
			way.check(team.t, "router", "no", other, p.ask(other))
			refusal, _ := response.(comms.Error)
			if isBarred := want == "no" && do != comms.SetEmail; isBarred && refusal.Message != accounts.ErrExternal.Message {
				team.t.Errorf("%s: %s: got %+v, want %q", way.name, do, response, accounts.ErrExternal.Message)
			}
		}
	}
}

// attract tries everything that would bring a member into the rooms with the marker.
func (team *externalTeam) attract(user string) {
	ctx := testContext(team.t)
	team.change(team.olga, comms.ChangeName{User: "olga", Do: comms.SetDefaultRooms, Value: marker + "public"})
	for _, room := range []string{publicRoom, staffRoom, marker + "public", marker + "private~k3f9q2x7"} {
		postAll(team.t, team.olga, room, "@"+user+" @mia "+marker+"mention")
		_, err := team.olga.SendRecord(ctx, client.Pending{Room: room, Content: "@channel " + marker + "channel", Everyone: true})
		team.must(err)
	}
	if err := team.olga.Invite(ctx, user, marker+"public"); err == nil || !strings.Contains(err.Error(), "external") {
		team.t.Errorf("adding %s to a public room: got %v, want a rejection", user, err)
	}
}

// TestExternalAccess makes every request as an external user, beside a member who uses the same nodes and gateway.
func TestExternalAccess(t *testing.T) {
	t.Parallel()
	team := startExternalTeam(t)
	relay, web := team.startRelay(), startWeb(t, team.dir, team.addr()).addr("url")
	eve := team.register("eve", team.invite(team.olga, sharedRoom))
	team.register("max", deviceCode.FindString(team.operate(0, "", "invite")))
	group, err := team.olga.CreateGroup(testContext(t), []string{"eve", "mia"})
	team.must(err)
	team.fill(group, "hello", "agenda")
	team.fill("eve+olga", "hello", "offer")
	team.fill("mia+olga", marker+"direct", marker+"file")
	postAll(t, team.mia, "eve+mia")
	rooms := []string{sharedRoom, staffRoom, "lost~k3f9q2x7", publicRoom, "missing", "eve+olga", "eve+mia", "mia+olga", group}

	// The API's first login with a user's key waits five seconds for a setting that only bots receive, so mia's starts now.
	warmUp, err := http.NewRequestWithContext(t.Context(), "HEAD", web+"/api/v4/users/me", nil)
	team.must(err)
	warmUp.Header.Set("Authorization", "Bearer "+apiToken("mia"))
	go func() {
		if response, err := http.DefaultClient.Do(warmUp); err == nil {
			response.Body.Close()
		}
	}()

	var received syncBuffer
	ticket := team.dialProbe(team.addr(), "eve", "", &received).ticket
	way := func(name, addr, ticket string) accessWay {
		return accessWay{name, func() *probe { return team.dialProbe(addr, "eve", ticket, &received) }}
	}
	ways := []accessWay{
		way("router", team.addr(), ""), way("shard", team.shard.addr("client"), ticket),
		way("relay", relay, ticket), way("URL", web, ticket),
	}
	var listeners []*probe
	for _, way := range ways[1:] {
		p := way.dial()
		p.expect("yes", comms.JoinRoom{Room: "@eve"})
		p.expect("yes", comms.JoinRoom{Room: sharedRoom})
		listeners = append(listeners, p)
	}
	var control syncBuffer
	member := team.dialProbe(web, "mia", team.dialProbe(web, "mia", "", &control).ticket, &control)
	member.expect("yes", comms.JoinRoom{Room: publicRoom})
	member.expect("yes", comms.JoinRoom{Room: staffRoom})
	inbox, _ := team.openStream(web+"/api/v4/inbox", apiToken("eve"))
	team.attract("eve")
	await(t, "a mention in her inbox", func() bool { // The inbox may not follow the room yet.
		postAll(t, team.olga, sharedRoom, "@eve that-is-all")
		sleep(t.Context(), 50*time.Millisecond)
		return strings.Contains(inbox.String(), "that-is-all")
	})
	for _, p := range listeners {
		p.awaitMessage("that-is-all")
	}
	for _, way := range ways {
		team.checkRooms(way, rooms)
		team.checkOtherRequests(way)
	}
	notes, err := eve.CreateGroup(testContext(t), []string{"eve"})
	team.must(err)
	ways[1].dial().expect("no", comms.SetFact{Room: notes, Key: comms.FactRole + "max", Value: comms.RoleMember})
	checkNoMarker(t, "the protocol", received.String())
	checkNoMarker(t, "the inbox", inbox.String())
	team.checkAPI(web)
	team.checkHTTP(web, eve)

	for _, row := range []string{"history", "get_file"} {
		for _, room := range []string{publicRoom, "mia+olga"} {
			member.expect("yes", team.roomCommand(row, room, nil))
		}
	}
	for _, command := range []comms.Command{comms.ListRooms{}, comms.ListPeople{}, comms.ListFacts{Room: "@mia"}} {
		member.expect("yes", command)
	}
	for _, word := range strings.Fields("user name public private topic text file filecontent direct mention channel") {
		if !strings.Contains(control.String(), marker+word) {
			t.Errorf("a member has not received %s either, so the test proves nothing about it", marker+word)
		}
	}
}
