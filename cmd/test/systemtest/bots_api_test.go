package systemtest

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/coder/websocket"
	"github.com/google/jsonschema-go/jsonschema"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"go.yaml.in/yaml/v3"

	"positivity-exchange/comms"
)

// apiObject has the fields of the API's responses that the tests read.
type apiObject struct {
	ID, Username, Type, Name, Message, Cursor string

	RootID  string   `json:"root_id"`
	Files   []string `json:"file_ids"`
	UserID  string   `json:"user_id"`
	Total   int      `json:"total_count"`
	Replies *int     `json:"reply_count"`
	Order   []string
	Posts   map[string]apiObject
	Next    string      `json:"next_post_id"`
	Prev    string      `json:"prev_post_id"`
	HasNext bool        `json:"has_next"`
	Infos   []apiObject `json:"file_infos"`
	list    []apiObject // if the response is an array
	body    string
}

// texts returns the messages of a list of posts, in its order.
func (o apiObject) texts() string {
	var texts []string
	for _, id := range o.Order {
		texts = append(texts, o.Posts[id].Message)
	}
	return strings.Join(texts, " ")
}

// specifiedAPI checks each response against the OpenAPI file that the gateway serves.
type specifiedAPI struct {
	*botTeam
	spec struct {
		Paths      map[string]map[string]json.RawMessage
		Components struct{ Schemas map[string]*jsonschema.Schema }
	}
	untested map[string]bool // the operations, such as "GET users"
}

func newSpecifiedAPI(team *botTeam) *specifiedAPI {
	api := &specifiedAPI{botTeam: team, untested: map[string]bool{}}
	_, text := request(team.t, "GET", team.url+"/api/v4/openapi.yaml", "", "")
	var document map[string]any
	team.must(yaml.Unmarshal([]byte(strings.ReplaceAll(text, "#/components/schemas/", "#/$defs/")), &document))
	asJSON, err := json.Marshal(document)
	team.must(errors.Join(err, json.Unmarshal(asJSON, &api.spec)))
	for path, item := range api.spec.Paths {
		for method := range item {
			api.untested[strings.ToUpper(method)+" "+path[1:]] = true
		}
	}
	maps.DeleteFunc(api.untested, func(name string, _ bool) bool { return strings.HasPrefix(name, "PARAMETERS") })
	return api
}

func (api *specifiedAPI) validate(what string, schema *jsonschema.Schema, body string) {
	api.t.Helper()
	root := &jsonschema.Schema{AllOf: []*jsonschema.Schema{schema}, Defs: api.spec.Components.Schemas}
	resolved, err := root.Resolve(nil)
	api.must(err)
	var value any
	if err := errors.Join(json.Unmarshal([]byte(body), &value), resolved.Validate(value)); err != nil {
		api.t.Errorf("%s: %s does not match the OpenAPI file: %v", what, body, err)
	}
}

// call requests an operation, which may end in a query. values fill the operation's parameters, in order.
func (api *specifiedAPI) call(want int, operation, body string, values ...string) (o apiObject) {
	api.t.Helper()
	name, _, _ := strings.Cut(operation, "?")
	delete(api.untested, name)
	method, path, _ := strings.Cut(operation, " ")
	for _, value := range values {
		path = strings.Replace(path, regexp.MustCompile(`\{\w+\}`).FindString(path), value, 1)
	}
	status, answer := request(api.t, method, api.url+"/api/v4/"+path, api.token, body)
	if status != want {
		api.t.Fatalf("%s %s: got %d %s, want %d", method, path, status, answer, want)
	}
	var described struct {
		Responses map[string]struct {
			Content map[string]struct{ Schema *jsonschema.Schema }
		}
	}
	if text, isSpecified := api.spec.Paths["/"+name[len(method)+1:]][strings.ToLower(method)]; isSpecified {
		api.must(json.Unmarshal(text, &described))
	}
	response, isListed := described.Responses[strconv.Itoa(status)]
	switch schema := response.Content["application/json"].Schema; {
	case status >= http.StatusBadRequest:
		api.validate(operation, &jsonschema.Schema{Ref: "#/$defs/Error"}, answer)
	case !isListed:
		api.t.Errorf("%s: the OpenAPI file does not list status %d", operation, status)
	case schema != nil:
		api.validate(operation, schema, answer)
	}
	if strings.HasPrefix(answer, "{") {
		api.must(json.Unmarshal([]byte(answer), &o))
	} else if strings.HasPrefix(answer, "[") {
		api.must(json.Unmarshal([]byte(answer), &o.list))
	}
	o.body = answer
	return o
}

func (api *specifiedAPI) post(channel, root, text string) apiObject {
	api.t.Helper()
	return api.call(201, "POST posts", fmt.Sprintf(`{"channel_id":%q,"root_id":%q,"message":%q}`, channel, root, text))
}

func (api *specifiedAPI) check(what string, got, want any) {
	api.t.Helper()
	if got != want {
		api.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// openInbox returns the lines of the event stream, once the gateway follows the bot's rooms.
func (api *specifiedAPI) openInbox() *bufio.Scanner {
	delete(api.untested, "GET inbox")
	req, _ := http.NewRequestWithContext(testContext(api.t), "GET", api.url+"/api/v4/inbox?all=false", nil)
	response, err := bearer(api.token).RoundTrip(req)
	api.must(err)
	api.t.Cleanup(func() { response.Body.Close() })
	return bufio.NewScanner(response.Body)
}

func (api *specifiedAPI) nextEvent(lines *bufio.Scanner) (event apiObject) {
	for lines.Scan() {
		if data, is := strings.CutPrefix(lines.Text(), "data: "); is {
			api.validate("an event", &jsonschema.Schema{Ref: "#/$defs/Event"}, data)
			api.must(json.Unmarshal([]byte(data), &event))
			event.body = data
			break
		}
	}
	return event
}

// bearer adds a token to requests.
type bearer string

func (token bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+string(token))
	return http.DefaultTransport.RoundTrip(r)
}

func TestEveryRouteMatchesTheOpenAPIFile(t *testing.T) {
	t.Parallel()
	api := newSpecifiedAPI(startBotTeam(t))
	routes := findInSource(t, `pattern: "([^"]+)"`, "cmd/internal/gateway/botapi/*.go")
	if listed := slices.Sorted(maps.Keys(api.untested)); !slices.Equal(listed, slices.Sorted(slices.Values(routes))) {
		t.Errorf("the gateway has the routes %q, but the OpenAPI file lists %q", routes, listed)
	}
	api.operate("access", "private")
	api.call(200, "GET openapi.yaml", "")
	api.call(200, "GET system/ping", "")
	api.call(501, "GET plugins", "")
	checkUserRoutes(api)
	checkPostRoutes(api)
	checkPaging(api)
	checkThreadPaging(api)
	checkIntegrationRoutes(api)
	checkStatuses(api)
	checkLongLists(api)
	checkStreams(api)
	if len(api.untested) > 0 {
		t.Errorf("the test does not call %v", api.untested)
	}
}

func checkUserRoutes(api *specifiedAPI) {
	me, ada := api.call(200, "GET users/{user_id}", "", "me"), api.call(200, "GET users/username/{username}", "", "ada")
	api.check("the user of an ID", api.call(200, "GET users/{user_id}", "", ada.ID).Username, "ada")
	api.call(404, "GET users/username/{username}", "", "nobody")
	api.check("users by ID", len(api.call(200, "POST users/ids", `["`+me.ID+`","`+strings.Repeat("0", 26)+`"]`).list), 1)
	api.check("users by name", len(api.call(200, "POST users/usernames", `["ada","bob","nobody"]`).list), 2)
	api.check("the second page of users", api.call(200, "GET users?page=1&per_page=2", "").list[0].Username, "helpbot")
	team := api.call(200, "GET users/{user_id}/teams", "", "me").list[0].ID
	api.check("the second page of teams", api.call(200, "GET teams?page=1", "").body, "[]\n")
	api.check("the count of teams", api.call(200, "GET teams?include_total_count=true", "").Total, 1)
	api.call(200, "GET users?inactive=false", "")
	for _, filter := range []string{"inactive=true", "without_team=1", "team_roles=team_admin"} {
		status, _ := request(api.t, "GET", api.url+"/api/v4/users?"+filter, api.token, "")
		api.check(filter, status, http.StatusNotImplemented)
	}
	api.call(200, "GET teams/{team_id}", "", team)
	api.call(200, "GET teams/name/{team_name}", "", "any")

	board := api.createRoom(comms.NewPrivateRoom("board"), "helpbot")
	api.check("a private channel", api.call(200, "GET teams/name/{team_name}/channels/name/{channel_name}", "", "any", board).Type, "P")
	// Any user could divert such posts by creating the public room board.
	status, hint := request(api.t, "POST", api.url+"/api/v4/posts", api.token, `{"channel_id":"board","message":"x"}`)
	api.check("a post to a private room's title", status, http.StatusNotFound)
	api.check("the error has the full name", strings.Contains(hint, board), true)
	general := api.call(200, "GET teams/{team_id}/channels/name/{channel_name}", "", team, "general").ID
	api.check("a channel by ID", api.call(200, "GET channels/{channel_id}", "", general).Name, "general")
	api.check("a page of channels", len(api.call(200, "GET teams/{team_id}/channels?per_page=1", "", team).list), 1)
	direct := api.call(201, "POST channels/direct", `["`+me.ID+`","`+ada.ID+`"]`)
	api.check("the type of a conversation", direct.Type, "D")
	byName := api.call(200, "GET teams/{team_id}/channels/name/{channel_name}", "", team, direct.Name)
	api.check("a conversation by name", byName.ID, direct.ID)
	api.call(200, "POST users/{user_id}/typing", `{"channel_id":"`+direct.ID+`"}`, "me")
	api.call(403, "POST channels/{channel_id}/members", `{"user_id":"`+ada.ID+`"}`, general)
	api.call(201, "POST channels/{channel_id}/members", `{"user_id":"`+me.ID+`"}`, general)
	api.check("channels after joining", len(api.call(200, "GET users/{user_id}/channels", "", me.ID).list), 3)
	api.call(200, "DELETE channels/{channel_id}/members/{user_id}", "", general, "me")
	api.check("channels after leaving", len(api.call(200, "GET users/{user_id}/teams/{team_id}/channels", "", "me", team).list), 2)
}

func checkPostRoutes(api *specifiedAPI) {
	root := api.post("general", "", "needle")
	reply := api.post("general", api.post("general", root.ID, "one").ID, "two")
	api.check("the root of a reply to a reply", reply.RootID, root.ID)
	api.call(400, "POST posts", `{"channel_id":"ada+helpbot","message":"x","root_id":"`+root.ID+`"}`)
	api.call(400, "POST posts", `{"channel_id":"general"}`)
	api.call(400, "POST posts", `{"channel_id":`)
	api.call(413, "POST posts", strings.Repeat(" ", 3<<20))
	first := api.call(201, "POST posts", `{"channel_id":"general","message":"a","pending_post_id":"me:1"}`)
	api.check("a repeated post", api.call(201, "POST posts", `{"channel_id":"general","message":"b","pending_post_id":"me:1"}`).ID, first.ID)
	const props = `"props":{"attachments":[{"text":"disk full"}]}}`
	alert := api.call(201, "POST posts", `{"channel_id":"general","message":"alert",`+props)
	api.check("a post with an attachment", alert.Message, "alert\ndisk full")
	api.check("an edit with an attachment", api.call(200, "PUT posts/{post_id}", `{"message":"",`+props, alert.ID).Message, "disk full")
	long := strings.Repeat("word ", 20_000) + "end"
	api.check("a long post is whole", api.call(200, "GET posts/{post_id}", "", api.post("general", "", long).ID).Message == long, true)

	api.check("a patch without text", api.call(200, "PUT posts/{post_id}/patch", `{"props":{}}`, reply.ID).Message, "two")
	api.call(400, "PUT posts/{post_id}/patch", `{"message":""}`, reply.ID)
	api.check("an edited reply", api.call(200, "PUT posts/{post_id}", `{"message":"2"}`, reply.ID).Message, "2")
	api.check("a thread", api.call(200, "GET posts/{post_id}/thread", "", reply.ID).texts(), "2 one needle")
	api.check("a search", api.call(200, "POST teams/{team_id}/posts/search", `{"terms":"needle from:helpbot"}`, "any").texts(), "needle")
	twice := api.call(200, "POST teams/{team_id}/posts/search", `{"terms":"needle in:general in:general"}`, "any")
	api.check("a search that names a channel twice", twice.texts(), "needle")
	api.call(200, "POST reactions", `{"post_id":"`+root.ID+`","emoji_name":"ThumbsUp"}`)
	api.call(400, "POST reactions", `{"post_id":"`+root.ID+`","emoji_name":"no_such_emoji"}`)
	api.check("reactions", len(api.call(200, "GET posts/{post_id}/reactions", "", root.ID).list), 1)
	api.call(200, "DELETE users/{user_id}/posts/{post_id}/reactions/{emoji_name}", "", "me", root.ID, "+1")
	api.check("reactions after a removal", api.call(200, "GET posts/{post_id}/reactions", "", root.ID).body, "[]\n")
	api.call(200, "DELETE posts/{post_id}", "", reply.ID)
	api.call(404, "GET posts/{post_id}", "", reply.ID)
	api.call(400, "GET posts/{post_id}", "", "short")

	upload := api.call(201, "POST files?channel_id=general&filename=a.txt", "a=b&c").Infos[0].ID
	api.gateway.kill() // Another gateway knows neither the upload nor any ID.
	api.startGateway()
	withFile := api.call(201, "POST posts", `{"channel_id":"general","message":"see","file_ids":["`+upload+`"]}`)
	api.check("a file's name", api.call(200, "GET files/{file_id}/info", "", withFile.Files[0]).Name, "a.txt")
	api.check("a file's author", api.call(200, "GET files/{file_id}/info", "", withFile.Files[0]).UserID, withFile.UserID)
	api.check("a file", api.call(200, "GET files/{file_id}", "", withFile.Files[0]).body, "a=b&c")
	api.call(404, "GET files/{file_id}", "", root.ID)
	for _, content := range []string{"first", "second"} {
		upload := api.call(201, "POST files?channel_id=general&filename=a.txt&client_ids=", content).Infos[0].ID
		posted := api.call(201, "POST posts", `{"channel_id":"general","file_ids":["`+upload+`"]}`)
		api.check("a file with an empty client ID", api.call(200, "GET files/{file_id}", "", posted.ID).body, content)
	}
	api.check("the status of a truncated upload", api.uploadTruncated(), "400 Bad Request")
}

// uploadTruncated sends less than it has announced, and returns the response's status.
func (api *specifiedAPI) uploadTruncated() string {
	conn, err := net.Dial("tcp", strings.TrimPrefix(api.url, "http://"))
	api.must(err)
	defer conn.Close()
	const request = "POST /api/v4/files?channel_id=general&filename=a.txt HTTP/1.1\r\n" +
		"Host: %s\r\nAuthorization: Bearer %s\r\nContent-Length: 100\r\n\r\nshort"
	_, err = fmt.Fprintf(conn, request, conn.RemoteAddr(), api.token)
	api.must(cmp.Or(err, conn.(*net.TCPConn).CloseWrite()))
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	api.must(err)
	defer response.Body.Close()
	return response.Status
}

func checkPaging(api *specifiedAPI) {
	room, ids := api.createRoom("paging"), []string{""}
	for i := 1; i <= 7; i++ {
		ids = append(ids, api.post(room, "", strconv.Itoa(i)).ID)
	}
	for query, want := range map[string]struct {
		texts      string
		next, prev int
	}{
		"per_page=3":                        {"7 6 5", 0, 4},
		"per_page=3&page=1":                 {"4 3 2", 5, 1},
		"per_page=3&page=2":                 {"1", 2, 0},
		"per_page=3&page=9":                 {"", 0, 0},
		"per_page=2&before=" + ids[5]:       {"4 3", 5, 2},
		"per_page=2&after=" + ids[2]:        {"4 3", 5, 2},
		"per_page=2&page=2&after=" + ids[2]: {"7", 0, 6},
		"per_page=2&since=1":                {"7 6 5 4 3 2 1", 0, 0},
		"since=99999999999999":              {"", 0, 0},
	} {
		page := api.call(200, "GET channels/{channel_id}/posts?"+query, "", room)
		api.check(query, [3]string{page.texts(), page.Next, page.Prev}, [3]string{want.texts, ids[want.next], ids[want.prev]})
	}
}

func checkThreadPaging(api *specifiedAPI) {
	ids := []string{api.post("paging", "", "root").ID}
	for i := 1; i <= 4; i++ {
		ids = append(ids, api.post("paging", ids[0], strconv.Itoa(i)).ID)
	}
	for query, want := range map[string]string{
		"":                                  "root 4 3 2 1 false",
		"perPage=2&direction=down":          "root 1 2 true",
		"perPage=2&fromPost=" + ids[4]:      "root 3 2 true",
		"direction=down&fromPost=" + ids[2]: "root 3 4 false",
		"direction=up&fromCreateAt=1":       "root false",
	} {
		page := api.call(200, "GET posts/{post_id}/thread?"+query, "", ids[0])
		api.check(query, fmt.Sprint(page.texts(), " ", page.HasNext), want)
	}
	api.call(400, "GET posts/{post_id}/thread?direction=left", "", ids[0])
}

func checkStreams(api *specifiedAPI) {
	api.say("general", 0, "@helpbot one")
	api.say("general", 0, "not for the bot")
	api.say("general", 0, "@helpbot two")
	api.call(200, "POST inbox", `{"cursor":"`+api.nextEvent(api.openInbox()).Cursor+`"}`)
	api.call(400, "POST inbox", `{"cursor":"x"}`)
	inbox := api.openInbox()
	api.check("the event after the acknowledged one", strings.Contains(api.nextEvent(inbox).body, "@helpbot two"), true)

	delete(api.untested, "GET websocket")
	ctx := testContext(api.t)
	socket, _, err := websocket.Dial(ctx, api.url+"/api/v4/websocket", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: bearer(api.token)},
	})
	api.must(err)
	defer socket.CloseNow()
	for _, want := range []string{`"event":"hello","seq":0`, `"event":"posted","seq":1`, "@helpbot two"} {
		_, frame, err := socket.Read(ctx)
		api.check(fmt.Sprint(string(frame), err, " has ", want), strings.Contains(string(frame), want), true)
	}

	api.must(api.bob.ChangeName(ctx, comms.ChangeName{User: "helpbot", Do: comms.RemoveKey, Device: "token"}))
	_, _, err = socket.Read(ctx)
	api.check("a revocation ends the socket", err != nil && ctx.Err() == nil, true)
	api.check("a revocation ends the stream", api.nextEvent(inbox).body == "" && inbox.Err() == nil, true)
	await(api.t, "status 401", func() bool {
		status, _ := request(api.t, "GET", api.url+"/api/v4/teams", api.token, "")
		return status == http.StatusUnauthorized
	})
}

// A bot that was removed from a room knows its name and its IDs, which is the most that a stranger can know.
func TestOtherUsersPrivateRoomLooksNonexistentOnEveryRoute(t *testing.T) {
	t.Parallel()
	api := newSpecifiedAPI(startBotTeam(t))
	room := api.createRoom(comms.NewPrivateRoom("merger"), "helpbot")
	upload := api.call(201, "POST files?filename=takeover&channel_id="+room, "sell-now").Infos[0].ID
	post := api.call(201, "POST posts", `{"channel_id":"`+room+`","file_ids":["`+upload+`"]}`).ID
	api.must(api.ada.SetFact(testContext(t), room, comms.Fact{Key: comms.FactRole + "helpbot"}))

	responses := func(channel, post string) map[string]string {
		fill := strings.NewReplacer("{channel_id}", channel, "{channel_name}", channel, "{post_id}", post,
			"{file_id}", post, "{user_id}", "me", "{", "", "}", "")
		body := fmt.Sprintf(`{"channel_id":%q,"post_id":%q,"user_id":"me","message":"x","emoji_name":"eyes","terms":"takeover in:%[1]s"}`,
			channel, post)
		got := map[string]string{}
		for operation := range newSpecifiedAPI(api.botTeam).untested {
			method, path, _ := strings.Cut(operation, " ")
			if method != "GET" || strings.Contains(path, "{channel_") || strings.Contains(path, "{post_") || strings.Contains(path, "{file_") {
				status, answer := request(t, method, api.url+"/api/v4/"+fill.Replace(path)+"?filename=x&channel_id="+channel, api.token, body)
				got[operation] = fmt.Sprint(status, " ", answer)
			}
		}
		return got
	}
	missing := comms.NewPrivateRoom("merger")
	idOf := func(room string, seq string) string { return fmt.Sprintf("%.8x%s", sha256.Sum256([]byte(room)), seq) }
	for channel, other := range map[string]string{room: missing, idOf(room, "0000000000"): idOf(missing, "0000000000")} {
		want := responses(other, idOf(missing, post[16:]))
		for operation, got := range responses(channel, post) {
			api.check(operation, got, want[operation])
		}
	}
	api.check("a search", api.call(200, "POST teams/{team_id}/posts/search", `{"terms":"takeover"}`, "any").texts(), "")
}

func TestMCPClientSearchesReadsAndPosts(t *testing.T) {
	t.Parallel()
	team, ctx := startBotTeam(t), testContext(t)
	root := team.say(team.createRoom("ops"), 0, "the printer is broken")
	team.say("ops", root.Seq, "it needs toner")
	transport := &mcp.StreamableClientTransport{Endpoint: team.url + "/mcp", HTTPClient: &http.Client{Transport: bearer(team.token)}}
	agent, err := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil).Connect(ctx, transport, nil)
	team.must(err)
	defer agent.Close()
	checkMCPGuards(team)
	for _, tc := range []struct{ tool, arguments, want string }{
		{"list_rooms", `{}`, `"ops"`},
		{"search", `{"query":"printer"}`, fmt.Sprintf(`"room":"ops","seq":%d`, root.Seq)},
		{"read_thread", fmt.Sprintf(`{"room":"ops","seq":%d}`, root.Seq), "it needs toner"},
		{"post", fmt.Sprintf(`{"room":"ops","thread":%d,"text":"ordered"}`, root.Seq), fmt.Sprintf(`"thread":%d`, root.Seq)},
		{"post", `{"room":"@ada","text":"done"}`, "ada+helpbot"},
		{"react", fmt.Sprintf(`{"room":"ops","seq":%d,"emoji":"eyes"}`, root.Seq), "{}"},
		{"read_room", `{"room":"#ops","limit":1}`, "ordered"},
		{"read_room", `{"room":"ops","limit":1}`, "with before="},
		{"read_thread", fmt.Sprintf(`{"room":"ops","seq":%d,"before":%[1]d}`, root.Seq+1), "is broken"},
		{"post", `{"room":"ops","text":"printer\r\n` + strings.Repeat("é", 9000) + `end"}`, `"next_offset":16384`},
		{"read_message", fmt.Sprintf(`{"room":"ops","seq":%d,"offset":16384}`, root.Seq+4), "éend"},
		{"search", `{"query":"printer","limit":1}`, "offset=1"},
		{"search", `{"query":"printer","offset":1}`, "is broken"},
		{"read_room", `{"room":"ada+bob"}`, "there is no such"},
	} {
		result, err := agent.CallTool(ctx, &mcp.CallToolParams{Name: tc.tool, Arguments: json.RawMessage(tc.arguments)})
		team.must(err)
		if got := result.Content[0].(*mcp.TextContent).Text; !strings.Contains(got, tc.want) {
			t.Errorf("%s %s: got %s, want %s", tc.tool, tc.arguments, got, tc.want)
		}
	}
}
