package systemtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/resources/docs"
	"positivity-exchange/resources/testkit/testlevel"
)

// botTeam is a server with two shards and a gateway. Its users are ada, who is an operator, and bob, who owns helpbot.
type botTeam struct {
	t        *testing.T
	dir      string
	router   string
	url      string
	shards   []*process
	gateway  *process
	ada, bob *bot.Bot
	token    string
}

func startBotTeam(t *testing.T) *botTeam {
	team := &botTeam{t: t, dir: t.TempDir(), url: "http://" + freeAddr(t)}
	team.shards = []*process{startShard(t, team.dir, "s1"), startShard(t, team.dir, "s2")}
	team.router = startRouter(t, team.dir).addr("client")
	team.startGateway()
	team.ada, team.bob = team.register("ada"), team.register("bob")
	team.operate("operator", "add", "ada")
	team.token = team.newToken(team.bob, "helpbot")
	return team
}

func (team *botTeam) startGateway() {
	listen := strings.TrimPrefix(team.url, "http://")
	team.gateway = start(team.t, "web", "--data", team.dir, "--router", team.router, "--listen", listen)
}

func (team *botTeam) operate(args ...string) {
	awaitOutput(team.t, team.t.TempDir(), 0, "", append(args, "--router", team.router, "--data", team.dir)...)
}

// register returns a user's session. Package bot is also the simplest way to act as a user.
func (team *botTeam) register(name string) *bot.Bot {
	user, err := bot.New(team.t.Context(), func(context.Context) (*client.Session, error) {
		return connectWithKey(team.t, name, newKey(team.t), team.router), nil
	})
	team.must(err)
	return user
}

func (team *botTeam) must(err error) {
	team.t.Helper()
	if err != nil {
		team.t.Fatal(err)
	}
}

func (team *botTeam) newToken(owner *bot.Bot, name string) string {
	token, err := bot.NewToken(testContext(team.t), owner.Session, name)
	team.must(err)
	return token
}

// say posts as ada.
func (team *botTeam) say(room string, thread uint64, text string) bot.Message {
	team.t.Helper()
	m, err := team.ada.Post(testContext(team.t), bot.Draft{Room: room, Thread: thread, Text: text})
	team.must(err)
	return m
}

// createRoom creates a room of ada's, and invites users.
func (team *botTeam) createRoom(room string, users ...string) string {
	team.must(team.ada.Create(testContext(team.t), room, ""))
	for _, user := range users {
		team.must(team.ada.Invite(testContext(team.t), user, room))
	}
	return room
}

// messages returns what a user has posted in a room, oldest first.
func (team *botTeam) messages(room, user string) []bot.Message {
	all, err := bot.Collect(team.ada.After(testContext(team.t), room, 0), 1e6)
	team.must(err)
	return slices.DeleteFunc(all, func(m bot.Message) bool { return m.User != user })
}

// run starts a bot's program.
func (team *botTeam) run(name string, args ...string) *process {
	cmd := exec.Command("sh", append([]string{"-c", `exec "$@" >&2`, "sh", name}, args...)...) // A failure logs standard error.
	cmd.Env = append(os.Environ(), "PX_ROUTER="+team.url, "PX_BOT_TOKEN="+team.token, "HOME="+team.t.TempDir(),
		"PYTHONUNBUFFERED=1", "PATH="+filepath.Dir(pxBinary())+":"+os.Getenv("PATH"))
	p, _, err := spawn(team.t, cmd)
	team.must(err)
	return p
}

// checkTask addresses the bot in a new room, in a thread and in a direct message. Each time the bot must react, answer in
// the thread, edit the answer and upload a file. The first mention precedes the bot's start.
func (team *botTeam) checkTask(startBot func()) {
	room := team.createRoom("support")
	questions := []bot.Message{team.say(room, 0, "@helpbot first")}
	startBot()
	root := team.say(room, 0, "not for the bot")
	inThread := team.say(room, team.say(room, root.Seq, "a reply").Seq, "@helpbot second")
	questions = append(questions, inThread, team.say(comms.Conversation("ada", "helpbot"), 0, "third"))
	for _, question := range questions {
		var answers []bot.Message
		await(team.t, "the answer to "+question.Text, func() bool {
			answers = slices.DeleteFunc(team.messages(question.Room, "helpbot"), func(m bot.Message) bool {
				return m.Thread != cmp.Or(question.Thread, question.Seq)
			})
			return len(answers) >= 2
		})
		text, file := answers[0], answers[1]
		if text.Text != "You wrote: "+question.Text || !text.Edited || !text.Bot || len(answers) != 2 {
			team.t.Errorf("the answers to %q are %+v", question.Text, answers)
		}
		var content strings.Builder
		if _, err := team.ada.Download(testContext(team.t), file.Room, file.Seq, &content, nil); content.String() != question.Text {
			team.t.Errorf("the file for %q has %q, %v", question.Text, content.String(), err)
		}
		if got, _ := team.ada.Get(testContext(team.t), question.Room, question.Seq); !slices.Equal(got.Reactions["👀"], []string{"helpbot"}) {
			team.t.Errorf("%q has the reactions %v", question.Text, got.Reactions)
		}
	}
}

// buildGoBot compiles the manual's program in a module of its own. That module copies this one's requirements, because
// the page's go mod tidy needs the network.
func buildGoBot(t *testing.T) (binary string) {
	dir := t.TempDir()
	root, _ := filepath.Abs(root)
	const script = `cp "$1"/go.mod "$1"/go.sum . && printf %s "$2" >main.go && module=$(go list -m) &&
		go mod edit -module helpbot -require "$module@v0.0.0" -replace "$module=$1" && go build -ldflags=-w`
	cmd := exec.Command("sh", "-c", script, "sh", root, codeBlocks("bots", "go")[0])
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return filepath.Join(dir, "helpbot")
}

func TestLongManualBotsDoTheirTask(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	t.Run("Python", func(t *testing.T) {
		requireProgram(t, "python3")
		team, program := startBotTeam(t), codeBlocks("bots", "python")[0]
		if lines := strings.Count(program, "\n"); lines > 25 {
			t.Errorf("the program has %d lines", lines)
		}
		team.checkTask(func() { team.run("python3", "-c", program) })
	})
	t.Run("Go", func(t *testing.T) {
		binary, team := buildGoBot(t), startBotTeam(t)
		team.checkTask(func() { team.run(binary) })
	})
	t.Run("shell", func(t *testing.T) {
		requireProgram(t, "jq")
		team, blocks := startBotTeam(t), codeBlocks("bots", "sh")
		question := team.say(comms.Conversation("ada", "helpbot"), 0, "!date")
		script := blocks[slices.IndexFunc(blocks, func(b string) bool { return strings.Contains(b, "--inbox") })]
		team.run("sh", "-c", "cd\n"+strings.Replace(script, "--inbox", "--inbox --count 1", 1))
		await(t, "the date", func() bool { return len(team.messages(question.Room, "helpbot")) == 1 })
	})
}

func TestLongMattermostClientDoesTheTask(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	modules := installFromNPM(t, "@mattermost/client@11.9.0", "@mattermost/types@11.9.0", "ws@8")
	program, err := os.ReadFile("testdata/mattermost_bot.cjs")
	team := startBotTeam(t)
	team.must(errors.Join(err, os.WriteFile(filepath.Join(modules, "bot.cjs"), program, 0o600)))
	team.checkTask(func() { team.run("node", filepath.Join(modules, "bot.cjs")) })
}

func TestLongBotAnswersEachMentionOnceDespiteKills(t *testing.T) {
	testlevel.Long(t)
	requireProgram(t, "python3")
	t.Parallel()
	team, program := startBotTeam(t), codeBlocks("bots", "python")[0]
	running := team.run("python3", "-c", program)
	rooms := []string{comms.Conversation("ada", "helpbot")}
	for i := range 3 {
		rooms = append(rooms, team.createRoom(comms.NewPrivateRoom(fmt.Sprint("private", i)), "helpbot"))
	}
	for i := range 6 {
		rooms = append(rooms, team.createRoom(fmt.Sprint("public", i)))
	}
	const bursts, burstSize = 6, 5
	random := rand.New(rand.NewPCG(1, 2))
	for burst := range bursts {
		var sending sync.WaitGroup
		for _, room := range rooms {
			for range burstSize {
				sending.Go(func() {
					if _, err := team.ada.Post(t.Context(), bot.Draft{Room: room, Text: "@helpbot ping"}); err != nil {
						t.Error(err)
					}
				})
			}
		}
		room := rooms[random.IntN(len(rooms))]
		await(t, "the bot to be at work", func() bool { return len(team.messages(room, "helpbot")) > 2*burst*burstSize })
		switch burst % 3 {
		case 0:
			running.kill()
			running = team.run("python3", "-c", program)
		case 1:
			team.gateway.kill()
			team.startGateway()
		case 2:
			team.shards[burst/3].kill()
			team.shards[burst/3] = startShard(t, team.dir, fmt.Sprint("s", 1+burst/3))
		}
		sending.Wait()
	}
	for _, room := range rooms {
		last := team.say(room, 0, "@helpbot done") // The bot answers in order, so any repeated answer precedes this one.
		answers := map[uint64]int{}
		await(t, "the last answer in "+room, func() bool {
			clear(answers)
			for _, m := range team.messages(room, "helpbot") {
				answers[m.Thread]++
			}
			return answers[last.Seq] == 2
		})
		for _, question := range team.messages(room, "ada") {
			if answers[question.Seq] != 2 {
				t.Errorf("message %d of %s has %d answers, want a text and a file", question.Seq, room, answers[question.Seq])
			}
		}
	}
}

// follow runs a bot's inbox until the test ends, and returns the error with which it ends earlier.
func (team *botTeam) follow(token string, opts bot.InboxOptions, handle func(*bot.Bot, bot.Event) error) <-chan error {
	b, err := bot.Connect(testContext(team.t), team.router, token)
	team.must(err)
	ended, ready := make(chan error, 1), make(chan struct{})
	opts.Ready = func() { close(ready) }
	var following sync.WaitGroup
	following.Go(func() {
		defer b.Close()
		ended <- b.Follow(team.t.Context(), opts, func(e bot.Event) error { return handle(b, e) })
	})
	team.t.Cleanup(following.Wait)
	select {
	case <-ready:
	case err := <-ended:
		team.t.Fatal(err)
	}
	return ended
}

func TestInboxTypesEventsAndResumes(t *testing.T) {
	t.Parallel()
	team, ctx := startBotTeam(t), testContext(t)
	room := team.createRoom(comms.NewPrivateRoom("board"))
	team.say(room, 0, "@helpbot from before the invitation")
	team.must(team.ada.SetFact(ctx, room, comms.Fact{Key: comms.FactRole + "helpbot", Value: comms.RoleMember})) // no invitation
	read := func(all bool, want ...string) {
		t.Helper()
		var got []string
		ended := team.follow(team.token, bot.InboxOptions{All: all}, func(_ *bot.Bot, e bot.Event) error {
			got = append(got, fmt.Sprintf("%s/%s/%d/%.20s", e.Type, e.Reason, len(e.Text), e.Text))
			if strings.HasSuffix(e.Text, "stop") {
				return bot.Stop
			}
			return nil
		})
		if err := <-ended; !errors.Is(err, bot.Stop) || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	root := team.say(room, 0, "@helpbot hi")
	team.say(room, team.say(room, root.Seq, "a reply").Seq, "to the reply")
	edited := team.say(room, 0, "for nobody")
	team.must(team.ada.Edit(ctx, room, edited.Seq, "for @helpbot"))
	team.must(team.ada.React(ctx, room, root.Seq, "👍"))
	team.say(room, 0, strings.Repeat("long ", 8000)+"@helpbot stop")
	read(false, "message/mention/11/@helpbot hi", "message/thread/7/a reply", "message/thread/12/to the reply",
		"message/mention/12/for @helpbot", "message/mention/40013/long long long long ")

	team.must(errors.Join(team.ada.TakeBack(ctx, room, root.Seq, "👍"), team.ada.Delete(ctx, room, edited.Seq)))
	team.say(room, 0, "stop")
	read(true, "unreaction//4/👍", "delete//0/", "message//4/stop")
	checkInboxQueriesOnAnotherSession(team, room)
}

// A session buffers events without limit while it awaits a response, so a slow handler would exhaust memory.
func checkInboxQueriesOnAnotherSession(team *botTeam, room string) {
	var queries atomic.Int32
	logins := 0
	user, key, _ := bot.ParseToken(team.token)
	b, err := bot.New(testContext(team.t), func(ctx context.Context) (*client.Session, error) {
		opts := client.Options{Routers: []string{team.router}, User: user, Key: key}
		if logins++; logins > 1 {
			opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
				return queryCounter{conn, &queries}, err
			}
		}
		return client.Connect(ctx, opts)
	})
	team.must(err)
	defer b.Close()
	team.say(room, team.say(room, 0, "a root").Seq, "@helpbot in a thread")
	err = b.Follow(testContext(team.t), bot.InboxOptions{}, func(bot.Event) error { return bot.Stop })
	if !errors.Is(err, bot.Stop) || queries.Load() > 0 {
		team.t.Errorf("got %v after %d queries on the session that receives the events, want none", err, queries.Load())
	}
}

// queryCounter counts the commands that read or change a room.
type queryCounter struct {
	net.Conn
	count *atomic.Int32
}

func (c queryCounter) Write(p []byte) (int, error) {
	for _, query := range []comms.Command{comms.History{}, comms.SearchRoom{}, comms.ListFacts{}, comms.SetFact{}} {
		c.count.Add(int32(strings.Count(string(p), `:"`+query.CommandType()+`"`)))
	}
	return c.Conn.Write(p)
}

func TestBotsStopAnsweringEachOther(t *testing.T) {
	t.Parallel()
	team := startBotTeam(t)
	room := team.createRoom("loop", "helpbot")
	var gaps atomic.Int32
	for other, token := range map[string]string{"otherbot": team.token, "helpbot": team.newToken(team.ada, "otherbot")} {
		team.follow(token, bot.InboxOptions{}, func(b *bot.Bot, e bot.Event) error {
			text := "@" + other + " your turn"
			if e.Type == bot.TypeGap {
				gaps.Add(1)
				return nil
			}
			if e.Text == "@helpbot @otherbot enough" {
				text = "fine"
			}
			m, err := b.Post(t.Context(), bot.Draft{Room: room, Text: "thinking"}) // A streamed mention must count too.
			return cmp.Or(err, b.Edit(t.Context(), room, m.Seq, text))
		})
	}
	count := func() int { return len(team.messages(room, "helpbot")) + len(team.messages(room, "otherbot")) }
	team.say(room, 0, "@helpbot go")
	await(t, "the end of the exchange", func() bool { return gaps.Load() > 0 })
	team.say(room, 0, "@helpbot @otherbot enough")
	await(t, "both bots to hear a user again", func() bool { return count() >= 23 })
	if got := count(); got != 23 {
		t.Errorf("the bots have posted %d messages, want 21 turns and two answers", got)
	}
}

func TestAdoptedBotLosesItsPrivateRooms(t *testing.T) {
	t.Parallel()
	team, ctx := startBotTeam(t), testContext(t)
	secret, direct := comms.NewPrivateRoom("secret"), comms.Conversation("bob", "helpbot")
	team.must(team.bob.Create(ctx, secret, ""))
	team.must(team.bob.Invite(ctx, "helpbot", secret))
	_, err := team.bob.Post(ctx, bot.Draft{Room: direct, Text: "private"})
	team.must(err)
	ended := team.follow(team.token, bot.InboxOptions{}, func(*bot.Bot, bot.Event) error { return nil })
	team.operate("user", "block", "bob")
	if err := <-ended; !strings.Contains(err.Error(), "has stopped") {
		t.Errorf("the inbox ended with %v", err)
	}
	team.must(team.ada.ChangeName(ctx, comms.ChangeName{User: "helpbot", Do: comms.AdoptBot}))
	if status, body := request(t, "GET", team.url+"/api/v4/users/me", team.token, ""); status != http.StatusUnauthorized {
		t.Errorf("the former owner's token: got %d %s", status, body)
	}

	team.token = team.newToken(team.ada, "helpbot")
	adopted, err := bot.Connect(ctx, team.router, team.token)
	team.must(err)
	defer adopted.Close()
	for _, room := range []string{secret, direct, comms.PersonalRoom("helpbot")} {
		if page, err := adopted.History(ctx, comms.History{Room: room, From: 1, Limit: 9}); !errors.Is(err, client.ErrNoRoom) {
			t.Errorf("the history of %s: got %+v, %v", room, page, err)
		}
	}
	if facts, err := adopted.Facts(ctx, comms.PersonalRoom("helpbot")); err != nil || len(facts) > 0 {
		t.Errorf("the personal room has %v, %v", facts, err)
	}
	if _, err := adopted.Said(ctx, comms.Place{}); !errors.Is(err, client.ErrNotAllowed) {
		t.Errorf("an export: got %v", err)
	}
	team.say(team.createRoom("public"), 0, "@helpbot hello")
	ended = team.follow(team.token, bot.InboxOptions{}, func(*bot.Bot, bot.Event) error { return bot.Stop })
	if err := <-ended; !errors.Is(err, bot.Stop) {
		t.Errorf("the inbox ended with %v, want a mention in a public room", err)
	}
}

func TestBotSharesItsOwnersBan(t *testing.T) {
	t.Parallel()
	team := startBotTeam(t)
	for role, want := range map[string][2]int{
		comms.RoleMuted: {http.StatusOK, http.StatusForbidden}, comms.RoleBanned: {http.StatusForbidden, http.StatusForbidden},
	} {
		room := team.createRoom(role)
		team.must(team.ada.SetFact(testContext(t), room, comms.Fact{Key: comms.FactRole + "bob", Value: role}))
		read, _ := request(t, "GET", team.url+"/api/v4/channels/"+room+"/posts", team.token, "")
		posted, _ := request(t, "POST", team.url+"/api/v4/posts", team.token, `{"channel_id":"`+room+`","message":"hi"}`)
		if got := [2]int{read, posted}; got != want {
			t.Errorf("the owner is %s: reading and posting get %v, want %v", role, got, want)
		}
	}
}

// codeBlocks returns the code blocks in a language of one page of the manual.
func codeBlocks(topic, language string) (blocks []string) {
	page, _ := docs.Page(topic)
	for _, block := range regexp.MustCompile("(?ms)^ *```"+language+"\n(.*?)^ *```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, block[1])
	}
	return blocks
}
