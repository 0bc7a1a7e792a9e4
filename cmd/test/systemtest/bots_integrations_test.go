package systemtest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
)

func checkIntegrationRoutes(api *specifiedAPI) {
	api.call(200, "POST users/logout", "")
	api.call(200, "GET config/client", "")
	api.call(200, "POST teams/search", `{"term":"any"}`)
	api.call(200, "GET teams/{team_id}/members/{user_id}", "", "any", "me")
	api.check("a page of all channels", len(api.call(200, "GET channels?per_page=2", "").list), 2)
	board := api.call(200, "POST teams/{team_id}/channels/search", `{"term":"BOARD~"}`, "any").list[0].ID
	api.check("a private channel's members", len(api.call(200, "GET channels/{channel_id}/members", "", board).list), 2)
	stats := api.call(200, "GET channels/{channel_id}/stats", "", "/general").body // with a doubled slash
	api.check(stats, strings.Contains(stats, `"member_count":3`), true)
	for _, name := range []string{"one", "heavy_check_mark", "runner", "tada"} {
		id := api.post("general", "", name).ID
		api.call(200, "POST reactions", `{"post_id":"`+id+`","emoji_name":"`+name+`"}`)
		got := api.call(200, "GET posts/{post_id}/reactions", "", id).body
		api.check(got, strings.Contains(got, `"`+name+`"`), true)
	}
}

func checkStatuses(api *specifiedAPI) {
	room := api.createRoom("town")
	withFiles := func(text string) string {
		upload := func() string { return api.call(201, "POST files?channel_id=town&filename=a", "x").Infos[0].ID }
		return fmt.Sprintf(`{"channel_id":"town","message":%q,"pending_post_id":"%.5[1]s","file_ids":[%q,%q]}`, text, upload(), upload())
	}
	api.call(400, "POST posts", withFiles(strings.Repeat("long ", 60_000)))
	api.call(200, "DELETE posts/{post_id}", "", api.call(201, "POST posts", withFiles("")).ID)
	ctx := testContext(api.t)
	file, err := api.bob.UploadFile(ctx, client.Upload{Room: room, Name: "a", Content: strings.NewReader("x")})
	api.must(err)
	missing := file
	missing.ID = "never-uploaded"
	_, err = api.bob.PostFiles(ctx, bot.Draft{Room: room}, []client.Pending{file, missing})
	api.check(fmt.Sprint("messages after ", err), len(api.messages(room, "bob")), 0)

	api.must(api.ada.SetFact(ctx, room, comms.Fact{Key: comms.FactSlow, Value: "600"}))
	first := withFiles("first")
	await(api.t, "the first post in slow mode", func() bool {
		status, _ := request(api.t, "POST", api.url+"/api/v4/posts", api.token, first)
		return status == http.StatusCreated
	})
	api.call(429, "POST posts", withFiles("second"))
	id := api.call(201, "POST posts", first).ID
	api.check("a comment's files", len(api.call(200, "GET posts/{post_id}", "", id).Files), 2)
	api.must(api.ada.SetFact(ctx, room, comms.Fact{Key: comms.FactSlow}))
	api.call(400, "POST posts", strings.ReplaceAll(first, `"first"`, `"other"`))
	api.call(400, "PUT posts/{post_id}/patch", `{"file_ids":[]}`, id)
	api.call(400, "PUT posts/{post_id}/patch", `{"is_pinned":true}`, id)
	api.check("a second page", api.call(200, "GET channels/{channel_id}/posts?since=1&page=1", "", room).texts(), "")
	api.call(200, "DELETE posts/{post_id}", "", id)
	api.post(room, "", "last")
	api.check("the remaining posts", api.call(200, "GET channels/{channel_id}/posts", "", room).texts(), "last")
	api.call(200, "DELETE channels/{channel_id}/members/{user_id}", "", room, "me")
}

func checkLongLists(api *specifiedAPI) {
	root := api.post("paging", "", "logs").ID
	for range 3 {
		api.post("paging", root, "haystack "+strings.Repeat("<", 70_000)) // 420 KB as JSON
	}
	check := func(o apiObject, want string) apiObject {
		api.t.Helper()
		api.check("posts, and whether they are cut", fmt.Sprint(len(o.Order), strings.Contains(o.body, "truncated")), want)
		return o
	}
	check(api.call(200, "GET channels/{channel_id}/posts", "", "paging"), "2 true")
	page := check(api.call(200, "GET posts/{post_id}/thread?direction=down", "", root), "3 true")
	check(api.call(200, "GET posts/{post_id}/thread?direction=down&fromPost="+page.Order[2], "", root), "2 false")
	check(api.call(200, "POST teams/{team_id}/posts/search", `{"terms":"haystack in:paging"}`, "px"), "2 true")
	check(api.call(200, "POST teams/{team_id}/posts/search", `{"terms":"haystack in:paging","offset":2}`, "px"), "1 false")
}

// postMCP returns the status and the JSON response for a raw request.
func (team *botTeam) postMCP(origin, body string) (int, string) {
	req, _ := http.NewRequestWithContext(testContext(team.t), "POST", team.url+"/mcp", strings.NewReader(body))
	req.Header = http.Header{"Origin": {origin}, "Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
	response, err := bearer(team.token).RoundTrip(req)
	team.must(err)
	defer response.Body.Close()
	var answer json.RawMessage
	team.must(json.NewDecoder(response.Body).Decode(&answer))
	return response.StatusCode, string(answer)
}

func checkMCPGuards(team *botTeam) {
	api := newSpecifiedAPI(team)
	for range 4 {
		api.openInbox() // Each is one of the token's 32 requests.
	}
	api.call(429, "GET inbox", "")
	_, answer := team.postMCP("", `{"params":[`+strings.Repeat("0,", 10_000)+`0]}`)
	api.check(answer, strings.Contains(answer, "JSON tokens"), true)
	for _, tc := range []struct {
		origin      string
		calls, want int
	}{{team.url, 8, 200}, {"", 33, 400}, {"", 32, 429}, {"https://other.example", 1, 403}, {"null", 1, 403}} {
		var calls []string
		for i := range tc.calls {
			calls = append(calls, fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"method":"ping"}`, i))
		}
		if got, body := team.postMCP(tc.origin, "["+strings.Join(calls, ",")+"]"); got != tc.want {
			team.t.Errorf("%+v: got %d %s", tc, got, body)
		}
	}
}

func checkEventsShareTheID(api *specifiedAPI) {
	ctx := testContext(api.t)
	req, _ := http.NewRequestWithContext(ctx, "GET", api.url+"/api/v4/inbox?all", nil)
	response, err := bearer(api.token).RoundTrip(req)
	api.must(err)
	defer response.Body.Close()
	events, seq := bufio.NewScanner(response.Body), api.say("general", 0, "root").Seq
	id := api.call(200, "GET channels/{channel_id}/posts", "", "general").Order[0]
	expect := func(err error) {
		api.must(err)
		event := api.nextEvent(events).body
		api.check(event+" has "+id, strings.Contains(event, id), true)
	}
	expect(nil)
	expect(api.ada.React(ctx, "general", seq, "👍"))
	expect(api.ada.Edit(ctx, "general", seq, "edited"))
	api.say("general", seq, "reply")
	expect(nil)
	expect(api.ada.Delete(ctx, "general", seq))
	api.check("a reply to a deleted post", api.post("general", id, "late").RootID, id)
}

func TestIDOfLostPostIsRejectedAfterRestore(t *testing.T) {
	t.Parallel()
	api := newSpecifiedAPI(startBotTeam(t))
	kept := api.post("general", "", "kept").ID
	checkEventsShareTheID(api)
	backup, restored := filepath.Join(t.TempDir(), "rooms.jsonl"), t.TempDir()
	awaitOutput(t, t.TempDir(), 0, "", "export", "--data", api.dir, backup)
	postFile := func() string {
		upload := api.call(201, "POST files?channel_id=general&filename=a", "x").Infos[0].ID
		return api.call(201, "POST posts", `{"channel_id":"general","file_ids":["`+upload+`"]}`).ID
	}
	lost := postFile()
	for _, p := range append(api.shards, api.gateway) {
		p.kill()
	}
	api.must(os.Link(filepath.Join(api.dir, "secret"), filepath.Join(restored, "secret")))
	awaitOutput(t, t.TempDir(), 0, "", "import", "--data", restored, backup)
	startShard(t, restored, "s3")
	api.dir, api.router = restored, startRouter(t, restored).addr("client")
	api.startGateway()
	api.call(404, "GET posts/{post_id}", "", lost)
	api.check("the reused number", postFile()[19:], lost[19:])

	body := fmt.Sprintf(`{"channel_id":"general","message":"x","root_id":%q,"post_id":%[1]q,"emoji_name":"eyes"}`, lost)
	for _, operation := range []string{
		"POST posts", "POST reactions", "GET posts/ID", "PUT posts/ID", "DELETE posts/ID", "GET posts/ID/thread",
		"GET posts/ID/reactions", "GET files/ID", "GET files/ID/info", "GET channels/general/posts?after=ID",
	} {
		api.call(404, strings.Replace(operation, "ID", lost, 1), body)
	}
	for tool, arguments := range map[string]string{
		"post": `"text":"x","reply_to"`, "react": `"emoji":"eyes","id"`, "read_thread": `"id"`, "read_message": `"id"`,
	} {
		const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":%q,"arguments":{"room":"general",%s:%q}}}`
		_, got := api.postMCP("", fmt.Sprintf(call, tool, arguments, lost))
		api.check(got, strings.Contains(got, "there is no such"), true)
	}
	api.check("the root of a reply", api.post("general", kept, "yes").RootID, kept)
	api.call(404, "GET posts/{post_id}", "", kept[:16]+"000"+kept[19:])
}

func TestBotLeavesPrivateRoomWithItsOwner(t *testing.T) {
	t.Parallel()
	api, ctx := newSpecifiedAPI(startBotTeam(t)), testContext(t)
	setRole := func(by *bot.Bot, role string) func(string) {
		return func(room string) {
			api.must(by.SetFact(ctx, room, comms.Fact{Key: comms.FactRole + "bob", Value: role}))
		}
	}
	for name, loss := range map[string]struct {
		apply func(room string)
		want  int
	}{
		"reset":    {setRole(api.ada, ""), 404},
		"left":     {setRole(api.bob, ""), 404},
		"banned":   {setRole(api.ada, comms.RoleBanned), 404},
		"secret":   {func(room string) { api.operate("room", room, "reset", "bob") }, 404},
		"promoted": {setRole(api.ada, comms.RoleOwner), 200},
	} {
		room := api.createRoom(comms.NewPrivateRoom(name), "bob", "helpbot")
		loss.apply(room)
		api.call(loss.want, "GET channels/{channel_id}/posts", "", room)
		page, err := api.ada.History(ctx, comms.History{Room: room, From: 1, Limit: 20})
		api.check(name+": the room is told", strings.Contains(fmt.Sprint(page, err), "removed the bot helpbot"), loss.want == 404)
		setRole(api.ada, comms.LiftBan)(room)
		api.must(api.ada.Invite(ctx, "helpbot", room))
		api.call(200, "GET channels/{channel_id}/posts", "", room)
	}
}

func TestInboxKeepsEventUntilCommandSucceeds(t *testing.T) {
	t.Parallel()
	team, ctx := startBotTeam(t), testContext(t)
	file, err := team.ada.UploadFile(ctx, client.Upload{Room: "general", Name: "shot.png", Content: strings.NewReader("x")})
	team.must(err)
	_, err = team.ada.PostFiles(ctx, bot.Draft{Room: "general", Text: "@helpbot one"}, []client.Pending{file})
	team.must(err)
	two := team.say("general", 0, "@helpbot two")
	team.say("general", 0, "@helpbot three")
	send := fmt.Sprintf("%q send ", pxBinary())
	reply := fmt.Sprint(send, "--room general --reply-to ", two.Seq, " --reply-time ")
	for _, step := range []struct {
		command string
		want    int
	}{
		{"exit 7", 1}, {"grep 'helpbot one.*shot.png'", 0},
		{reply + "1 lost", 1}, {"grep 'helpbot two' && " + reply + "1 --skip-rejected lost", 0},
		{fmt.Sprint(reply, two.Time, " yes && ", send, "--room ada+helpbot hello"), 0},
	} {
		cmd := exec.CommandContext(ctx, pxBinary(), "tail", "--inbox", "--count", "1", "--exec", step.command)
		cmd.Env = append(os.Environ(), "PX_ROUTER="+team.url, "PX_BOT_TOKEN="+team.token, "HOME="+t.TempDir())
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != step.want {
			t.Fatalf("%+v: got %v: %s", step, err, out)
		}
	}
	facts, err := team.ada.Facts(ctx, comms.PersonalRoom("ada"))
	if !strings.Contains(fmt.Sprint(facts), "ada+helpbot") {
		t.Errorf("the conversation is not listed: %v, %v", facts, err)
	}
}

func TestStampsLastFromTheFirstMessageUntilItExpires(t *testing.T) {
	t.Parallel()
	team, ctx := &botTeam{t: t, dir: t.TempDir(), url: "http://" + freeAddr(t), token: "pxbot_helpbot_old"}, testContext(t)
	startShard(t, team.dir, "s1")
	team.router = startRouter(t, team.dir).addr("client")
	team.startGateway()
	team.ada = team.register("ada")
	name, key, _ := bot.ParseToken(team.token) // Like release 0.6.0, this creates a bot without comms.StampPosts.
	team.must(team.ada.ChangeName(ctx, comms.ChangeName{User: name, Do: comms.AddBot, Value: comms.PublicKey(key)}))
	api, room := newSpecifiedAPI(team), team.createRoom("brief")
	team.say(room, 0, "before the bot's first request")
	root := api.call(200, "GET channels/{channel_id}/posts", "", room).Order[0]
	api.call(404, "GET posts/{post_id}", "", root[:16]+"000"+root[19:])

	team.must(team.ada.SetFact(ctx, room, comms.Fact{Key: comms.FactKeeps, Value: "2000"}))
	await(t, "the root expires", func() bool {
		status, _ := request(t, "GET", api.url+"/api/v4/posts/"+root, api.token, "")
		return status == http.StatusNotFound
	})
	api.call(404, "GET posts/{post_id}/thread", "", root)
	api.call(404, "POST posts", `{"channel_id":"brief","message":"x","root_id":"`+root+`"}`)
	api.call(200, "GET channels/{channel_id}/posts?after="+root, "", room)
}
