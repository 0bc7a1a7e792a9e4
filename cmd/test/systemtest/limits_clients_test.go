package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// The limits as the manual states them, and how a refusal names each.
const (
	mostRooms, tooManyRooms        = 1000, "at most 1000 rooms"
	largestMessage, messageTooLong = 256 << 10, "limit 256 KiB"
	largestFile, fileTooLarge      = 10 << 20, "limit of 10"
)

// fullServer has users who are in as many rooms as a user can be in. It has one shard, so that all rooms of a session
// share a connection.
type fullServer struct {
	*botTeam
	public, private []string // helpbot and dan are in the public rooms, and cat is in the private ones
	spare           string   // a public room that nobody is in
	catLogin        []string // flags
	cat, dan        *client.Session
	file, largeFile string // paths of the largest file, and of one with another byte

	mu      sync.Mutex
	present map[string]map[string]bool // the rooms that each user is connected to
}

// TestLongWebAndOtherClientsAtTheirLimits tries the number of rooms and the sizes of a message and a file in every client,
// at the limit and just above.
func TestLongWebAndOtherClientsAtTheirLimits(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	s := startFullServer(t)
	for _, c := range []struct {
		name string
		try  func(*fullServer)
	}{
		{"tail", tailAtLimits}, {"inbox", inboxAtLimits}, {"HTTP API", apiAtLimits}, {"requests", requestsAtLimit}, {"MCP", mcpAtLimits},
		{"line mode", lineModeAtLimits}, {"terminal", terminalAtLimits}, {"browser", browserAtLimits},
	} {
		t.Run(c.name, func(sub *testing.T) {
			s.t = sub
			defer func() { s.t = t }()
			c.try(s)
		})
	}
}

func startFullServer(t *testing.T) *fullServer {
	team, public := &botTeam{t: t, dir: t.TempDir(), url: "http://" + freeAddr(t)}, roomsOfOnePartition(mostRooms+1)
	s := &fullServer{botTeam: team, public: public[:mostRooms], spare: public[mostRooms], present: map[string]map[string]bool{}}
	for len(s.private) < mostRooms {
		if room := comms.NewPrivateRoom(fmt.Sprint("team-", len(s.private))); membership.Partition(room) == 0 {
			s.private = append(s.private, room)
		}
	}
	s.storeRooms()
	startShard(t, team.dir, "s1")
	team.router = startRouter(t, team.dir).addr("client")
	team.startGateway()
	adaKey, catKey := newKey(t), newKey(t)
	var err error
	team.ada, err = bot.New(t.Context(), func(context.Context) (*client.Session, error) {
		return connectWithKey(t, "ada", adaKey, team.router), nil
	})
	team.must(err)
	team.token = team.newToken(team.ada, "helpbot")
	s.cat, s.dan = connectWithKey(t, "cat", catKey, team.router), connectWithKey(t, "dan", newKey(t), team.router)
	s.catLogin = []string{"--router", team.router, "--user", "cat", "--key", keyFile(t, catKey)}
	s.file, _ = randomFile(t, "largest.bin", largestFile)
	s.largeFile, _ = randomFile(t, "excessive.bin", largestFile+1)
	s.watchPresence(adaKey, s.public)
	s.watchPresence(adaKey, s.private)
	return s
}

// storeRooms writes the rooms and the room lists before the shard starts, which saves thousands of commits.
func (s *fullServer) storeRooms() {
	leftGeneral := roomlist.Entry{Room: "general", IsLeft: true}.Fact() // A new device would join it.
	facts := map[string][]comms.Fact{s.spare: nil, comms.PersonalRoom("dan"): {leftGeneral}}
	list := func(user, room string, place int) {
		personal := comms.PersonalRoom(user)
		facts[personal] = append(facts[personal], roomlist.Entry{Room: room, IsListed: true, Place: place}.Fact())
	}
	for i := range mostRooms {
		facts[s.public[i]] = nil
		facts[s.private[i]] = []comms.Fact{{Key: "role.ada", Value: comms.RoleOwner}, {Key: "role.cat", Value: comms.RoleMember}}
		list("helpbot", s.public[i], i+1)
		list("dan", s.public[i], i+1)
		list("cat", s.private[i], 0)
	}
	byPartition, now := map[int][]roomlog.Record{}, time.Now().UnixMilli()
	for room, facts := range facts {
		records := []roomlog.Record{{Room: room, Kind: roomlog.KindCreated, Time: now}}
		for i, fact := range facts {
			content := roomlog.SetContent("prepared the room", fact)
			records = append(records, roomlog.Record{Room: room, Seq: uint64(i + 1), Kind: roomlog.KindSet, User: "ada", Time: now, Content: content})
		}
		byPartition[membership.Partition(room)] = append(byPartition[membership.Partition(room)], records...)
	}
	for _, records := range byPartition {
		storeRecords(s.t, s.dir, records)
	}
}

// watchPresence keeps s.present up to date for some rooms.
func (s *fullServer) watchPresence(adaKey ed25519.PrivateKey, rooms []string) {
	ada := connectWithKey(s.t, "ada", adaKey, s.router)
	go func() {
		for event := range ada.Events() {
			p, _ := event.(client.Presence)
			s.mu.Lock()
			for _, user := range p.Joined {
				if s.present[user] == nil {
					s.present[user] = map[string]bool{}
				}
				s.present[user][p.Room] = true
			}
			for _, user := range p.Left {
				delete(s.present[user], p.Room)
			}
			s.mu.Unlock()
		}
	}()
	for _, room := range rooms {
		s.must(ada.Join(s.t.Context(), room, nil))
	}
}

func (s *fullServer) awaitPresence(user string, rooms int) {
	s.t.Helper()
	await(s.t, fmt.Sprint(user, " in ", rooms, " rooms"), func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.present[user]) == rooms
	})
}

// textOfSize returns one line of words that begins with first, and ends with "the end".
func textOfSize(first string, size int) string {
	return (first + strings.Repeat(" a word", size/7))[:size-len("x the end")] + "x the end"
}

func (s *fullServer) expect(what, got, want string) {
	s.t.Helper()
	if !strings.Contains(got, want) {
		s.t.Errorf("%s: got %d bytes, %.300q; want %.100q", what, len(got), got, want)
	}
}

// awaitStored waits for a user's message with this text, or with a largest file if text is empty.
func (s *fullServer) awaitStored(room, user, text string) {
	s.t.Helper()
	await(s.t, fmt.Sprintf("%s's message %.20q", user, text), func() bool {
		return slices.ContainsFunc(s.messages(room, user), func(m bot.Message) bool {
			return m.Text == text || (text == "" && m.File.Size == largestFile)
		})
	})
}

// runAsCat starts px, and returns its combined output.
func (s *fullServer) runAsCat(args ...string) *syncBuffer {
	cmd, out, home := exec.Command(pxBinary(), append(args, s.catLogin...)...), &syncBuffer{}, s.t.TempDir()
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home), out, out
	s.must(cmd.Start())
	s.t.Cleanup(func() {
		cmd.Process.Signal(os.Interrupt)
		cmd.Wait()
	})
	return out
}

func (s *fullServer) awaitText(out fmt.Stringer, want string) {
	s.t.Helper()
	await(s.t, fmt.Sprintf("%.40q in the output", want), func() bool { return strings.Contains(out.String(), want) })
}

func tailAtLimits(s *fullServer) {
	text := textOfSize("tail", largestMessage)
	send := []string{"send", "--router", s.router, "--room", s.public[1], "--whole"}
	out, _ := pxWithInput(text+"x", send...)
	s.expect("px send", out, messageTooLong)
	pxWithInput(text, send...)
	tail := []string{"tail", "--router", s.router, "--no-follow", "--whole", "--json", "--room", strings.Join(s.public, ",")}
	out, _ = mustPx(s.t, 0, tail...)
	s.expect("px tail", out, text)
	_, out = mustPx(s.t, exitFailed, append(tail, "--room", s.spare)...)
	s.expect("px tail", out, tooManyRooms)

	direct := s.runAsCat("tail", "--direct")
	s.awaitPresence("cat", mostRooms)
	s.say(s.private[1], 0, "are you there")
	s.awaitText(direct, "are you there")
	s.inviteToAnotherRoom(s.cat)
	s.awaitText(direct, tooManyRooms)
}

// inviteToAnotherRoom invites a user to a new private room, until the test ends.
func (s *fullServer) inviteToAnotherRoom(user *client.Session) {
	invitation := comms.Fact{Key: comms.FactInvited + s.createRoom(comms.NewPrivateRoom("extra"), user.User())}
	s.t.Cleanup(func() { s.must(user.SetFact(context.Background(), comms.PersonalRoom(user.User()), invitation)) })
}

// inboxAtLimits uses a user's account, which stores one position more than a bot's.
func inboxAtLimits(s *fullServer) {
	s.awaitPresence("cat", 0)
	out := s.runAsCat("tail", "--inbox")
	s.awaitPresence("cat", mostRooms)
	text := textOfSize("@cat", largestMessage)
	s.say(s.private[2], 0, text)
	s.awaitText(out, text)
	s.inviteToAnotherRoom(s.cat)
	s.awaitText(out, tooManyRooms)
}

func apiAtLimits(s *fullServer) {
	api, ctx, room := newSpecifiedAPI(s.botTeam), testContext(s.t), s.public[3]
	socket, _, err := websocket.Dial(ctx, s.url+"/api/v4/websocket", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: bearer(s.token)},
	})
	s.must(err)
	defer socket.CloseNow()
	socket.SetReadLimit(-1)
	text := textOfSize("@helpbot", largestMessage)
	s.say(room, 0, text)
	for frame := []byte(nil); !bytes.Contains(frame, []byte(text)); {
		_, frame, err = socket.Read(ctx)
		s.must(err)
	}
	s.awaitPresence("helpbot", mostRooms)

	api.post(room, "", text)
	s.awaitStored(room, "helpbot", text)
	s.expect("a post", api.call(400, "POST posts", fmt.Sprintf(`{"channel_id":%q,"message":"%sx"}`, room, text)).body, messageTooLong)
	upload, content := "POST files?filename=a&channel_id="+room, strings.Repeat("x", largestFile)
	api.call(201, "POST posts", fmt.Sprintf(`{"channel_id":%q,"file_ids":[%q]}`, room, api.call(201, upload, content).Infos[0].ID))
	s.awaitStored(room, "helpbot", "")
	s.expect("an upload", api.call(400, upload, content+"x").body, fileTooLarge)

	body := fmt.Sprintf(`{"channel_id":%q,"message":"padded"}`, room)
	body += strings.Repeat(" ", 2<<20-len(body))
	api.call(201, "POST posts", body)
	s.expect("a body", api.call(413, "POST posts", body+" ").body, "limit of 2 MiB")

	// The refusal advises to leave a room, which must help.
	join, leave := "POST channels/{channel_id}/members", "DELETE channels/{channel_id}/members/{user_id}"
	s.expect("a join", api.call(403, join, `{"user_id":"me"}`, s.spare).body, tooManyRooms)
	for _, swap := range [][2]string{{room, s.spare}, {s.spare, room}} {
		api.call(200, leave, "", swap[0], "me")
		api.call(201, join, `{"user_id":"me"}`, swap[1])
		api.post(swap[1], "", "here I am")
	}
	inbox := api.openInbox()
	inbox.Buffer(nil, 2*largestMessage)
	s.say(comms.Conversation("ada", "helpbot"), 0, "one too many")
	event := api.nextEvent(inbox)
	for event.Type == bot.TypeMessage {
		event = api.nextEvent(inbox)
	}
	s.expect("the event stream", event.body, tooManyRooms)
}

// requestsAtLimit holds requests open by withholding their bodies. The gateway asks for a body once it has admitted the request.
func requestsAtLimit(s *fullServer) {
	host, token := strings.TrimPrefix(s.url, "http://"), s.newToken(s.ada, "busybot")
	for range 32 {
		conn, err := net.Dial("tcp", host)
		s.must(err)
		defer conn.Close()
		const head = "POST /api/v4/posts HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n"
		fmt.Fprintf(conn, head, host, token)
		status, _ := bufio.NewReader(conn).ReadString('\n')
		s.expect("a request", status, "100 Continue")
	}
	_, answer := request(s.t, "GET", s.url+"/api/v4/users/me", token, "")
	s.expect("another request", answer, "32 at a time")
}

func mcpAtLimits(s *fullServer) {
	ctx, room, text := testContext(s.t), s.public[4], textOfSize("agent", largestMessage)
	transport := &mcp.StreamableClientTransport{Endpoint: s.url + "/mcp", HTTPClient: &http.Client{Transport: bearer(s.token)}}
	agent, err := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil).Connect(ctx, transport, nil)
	s.must(err)
	defer agent.Close()
	post := func(room, text string) string { return fmt.Sprintf(`{"room":%q,"text":%q}`, room, text) }
	for _, tc := range []struct{ tool, arguments, want string }{
		{"list_rooms", `{}`, s.public[mostRooms-1]},
		{"post", post(room, text), `"next_offset":16384`},
		{"read_room", `{"room":"` + room + `"}`, text[:16384]},
		{"search", `{"query":"agent"}`, "agent a word"},
		{"post", post(room, text+"x"), messageTooLong},
		{"post", post(s.spare, "one too many"), tooManyRooms},
	} {
		result, err := agent.CallTool(ctx, &mcp.CallToolParams{Name: tc.tool, Arguments: json.RawMessage(tc.arguments)})
		s.must(err)
		s.expect(tc.tool, result.Content[0].(*mcp.TextContent).Text, tc.want)
	}
}

// openClient runs px client on a new device of cat's.
func (s *fullServer) openClient(args ...string) *pane {
	term, login := newTerminal(s.t), []string{"--router", s.router, "--user", "cat"}
	code, err := s.cat.NewDeviceCode(s.t.Context())
	s.must(err)
	home := strings.TrimPrefix(term.env[0], "XDG_STATE_HOME=")
	if out, status := pxInHome(home, "user", "register", "--router", s.router, "--code", code, "cat"); status != 0 {
		s.t.Fatal(out)
	}
	return term.client("cat", 200, 30, append(login, args...)...)
}

// uploadAtLimit shares both files with /upload in a room.
func (s *fullServer) uploadAtLimit(w *pane, room string) {
	w.line("/upload " + s.file)
	s.awaitStored(room, "cat", "")
	w.line("/upload " + s.largeFile)
	w.seeWords(fileTooLarge)
}

func (w *pane) seeWords(text string) {
	w.t.Helper()
	w.see(text, func(screen string) bool { return strings.Contains(words(screen), text) })
}

// lineModeAtLimits sends no long message: line mode splits a line of any length into separate messages.
func lineModeAtLimits(s *fullServer) {
	s.awaitPresence("cat", 0)
	room := s.private[5]
	w := s.openClient("--plain", "--room", room)
	s.awaitPresence("cat", mostRooms)
	s.say(room, 0, textOfSize("lines", largestMessage))
	w.seeWords("the end")
	s.uploadAtLimit(w, room)
	w.line("/join " + s.spare)
	w.seeWords(tooManyRooms)
	w.line("/quit")
	w.awaitExit()
}

func terminalAtLimits(s *fullServer) {
	s.awaitPresence("cat", 0)
	room, text, path := s.private[6], textOfSize("terminal", largestMessage), filepath.Join(s.t.TempDir(), "paste")
	w := s.openClient("--room", room)
	s.awaitPresence("cat", mostRooms)
	s.uploadAtLimit(w, room)
	w.keys("C-u")
	s.must(os.WriteFile(path, []byte(text+"x"), 0o600))
	w.tmux("load-buffer", path, ";", "paste-buffer", "-p", "-t", w.name)
	w.seeWords("endx")
	w.keys("Enter")
	w.seeWords(messageTooLong)
	w.keys("BSpace")
	w.see("the shortened draft", func(screen string) bool { return !strings.Contains(screen, "endx") })
	w.keys("Enter")
	s.awaitStored(room, "cat", text)
	w.line("/join " + s.spare)
	w.seeWords(tooManyRooms)
}

func browserAtLimits(s *fullServer) {
	room, text := s.public[7], textOfSize("browser", largestMessage)
	code, err := s.dan.NewDeviceCode(s.t.Context())
	s.must(err)
	p := startChromium(s.t).followLink(access.DeviceLink(s.url, "dan", code))
	s.awaitPresence("dan", mostRooms)
	p.click("#rooms a", room)
	p.await(fmt.Sprintf("document.title.includes(%q)", room))
	p.click("#input", "")
	p.say(text)
	s.awaitStored(room, "dan", text)
	p.attachFile("largest.bin", make([]byte, largestFile))
	p.press("Enter", 0)
	s.awaitStored(room, "dan", "")
	p.eval(fmt.Sprintf(`{
		const dataTransfer = new DataTransfer()
		dataTransfer.items.add(new File([new Uint8Array(%d)], 'excessive.bin'))
		void document.body.dispatchEvent(new DragEvent('drop', {dataTransfer, bubbles: true}))
	}`, largestFile+1))
	p.see("#notice", fileTooLarge)
	p.say(text + "x")
	p.see("body", messageTooLong)
	p.eval(`void ($('#input').value = '')`)
	p.say("/join " + s.spare)
	p.see("body", tooManyRooms)
}
