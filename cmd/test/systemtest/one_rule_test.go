package systemtest

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket/wsjson"
	"github.com/gdamore/tcell/v2"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/resources/testkit/testlevel"
)

// These tests run one table of inputs through every interface that accepts them.

// device is a user's device on which commands and line mode run. Its only account is that user's.
type device struct {
	*botTeam
	home string
	env  []string
}

func (team *botTeam) newDevice(env ...string) device {
	return device{team, team.t.TempDir(), env}
}

// px runs a command, and returns its standard output and error.
func (d device) px(input string, args ...string) (out string, code int) {
	cmd := exec.Command(pxBinary(), args...)
	cmd.Env = slices.Concat(os.Environ(), d.env, []string{"HOME=" + d.home, "XDG_STATE_HOME=" + d.home, "PX_ROUTER=" + d.router})
	cmd.Stdin = strings.NewReader(input)
	stdout, stderr, code := runCommand(cmd)
	return stdout + stderr, code
}

// expect repeats a command until it succeeds and prints want.
func (d device) expect(want, input string, args ...string) (out string) {
	d.t.Helper()
	defer func() {
		if d.t.Failed() {
			d.t.Logf("px %q with %q printed %q", args, input, out)
		}
	}()
	await(d.t, want+" from px "+strings.Join(args, " "), func() bool {
		var code int
		out, code = d.px(input, args...)
		return code == 0 && strings.Contains(out, want)
	})
	return out
}

// marksIn returns the marks, such as m07, of the messages in some output.
func marksIn(output string) string {
	marks := regexp.MustCompile(`\bm\d\d\b`).FindAllString(output, -1)
	slices.Sort(marks)
	return strings.Join(slices.Compact(marks), " ")
}

// searchInPage returns the results of a complete search of all rooms in a new tab.
func searchInPage(t *testing.T, url, cookie, text string) (results string) {
	p, frame := openSimulatedPageWithCookie(t, url, cookie, "web", "general", "")
	defer p.conn.CloseNow()
	isComplete := regexp.MustCompile(`Nothing was found\.</p>|\d found</p>`)
	ctx, isAsked := testContext(t), false
	for !isComplete.MatchString(results) {
		var err error
		if !isAsked && frame.Page != nil && frame.Page.Room != "" {
			isAsked, err = true, p.send(params{"do": "panel", "panel": "find", "text": text})
		}
		frame = webFrame{}
		if err := errors.Join(err, wsjson.Read(ctx, p.conn, &frame)); err != nil {
			t.Fatalf("searching for %s: %v; the last results were %s", text, err, results)
		}
		results = cmp.Or(frame.Parts["panel-body"], results)
	}
	return results
}

func TestEveryInterfaceFindsTheSameMessages(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	team, ctx := startBotTeam(t), testContext(t)
	shell, cookie := team.newDevice(botTokenEnv+team.token), "px="+rand.Text()
	team.createRoom("ops")
	root := team.say("ops", 0, "m01 the quokka question")
	team.say("ops", root.Seq, "m02 a quokka answer")
	team.say("ops", 0, fmt.Sprintf("m03 see issue #%d: it is closed", root.Seq))
	team.say("general", 0, "m04 Quokkas at https://example.org/zoo")
	team.say("general", 0, "m05 किताबें मेज़ पर हैं")
	team.say("general", 0, "m06 \u0643\u0644\u064a\u062f \u06f1\u06f2\u06f3")
	_, err := team.bob.Post(ctx, bot.Draft{Room: "ops", Text: "m07 lunch with João and a quokka"})
	team.must(err)
	shell.expect("", "", "send", "--room", "general", "m08 my quokka")
	transport := &mcp.StreamableClientTransport{Endpoint: team.url + "/mcp", HTTPClient: &http.Client{Transport: bearer(team.token)}}
	agent, err := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil).Connect(ctx, transport, nil)
	team.must(err)
	defer agent.Close()

	interfaces := map[string]func(text string) string{
		"line mode": func(text string) string { return shell.expect(" found", "/find "+text+"\n", "client", "--plain") },
		"the page": func(text string) string {
			return searchInPage(t, team.url, cookie, strings.ReplaceAll(text, "from:me", "from:helpbot"))
		},
		"px search": func(text string) string {
			out, _ := shell.px("", "search", "--all", text)
			return out
		},
		"the bot API": func(text string) string {
			_, answer := request(t, "POST", team.url+"/api/v4/teams/px/posts/search", team.token, `{"terms":`+strconv.Quote(text)+`}`)
			return answer
		},
		"MCP": func(text string) string {
			result, err := agent.CallTool(ctx, &mcp.CallToolParams{Name: "search", Arguments: map[string]string{"query": text}})
			team.must(err)
			return result.Content[0].(*mcp.TextContent).Text
		},
	}
	for text, want := range map[string]string{
		"quokka in:*":                       "m01 m02 m04 m07 m08",
		`"quokka" in:*`:                     "m01 m02 m07 m08",
		`"quokka answer" in:#OPS`:           "m02",
		"quokka in:general in:ops joao":     "m07",
		"quokka from:me in:*":               "m08",
		"from:bob from:helpbot in:*":        "m07 m08",
		"from:@bob in:ops":                  "m07",
		"has:link in:general":               "m04",
		"quokka after:2020-01-01 in:ops":    "m01 m02 m07",
		"quokka before:2020-01-01 in:*":     "",
		"किताब in:general":                  "m05",
		"\u06a9\u0644\u06cc\u062f 123 in:*": "m06",

		fmt.Sprintf("replies:%d in:ops", root.Seq):       "m02",
		fmt.Sprintf("lunch replies:%d in:ops", root.Seq): "",
	} {
		for name, search := range interfaces {
			if out := search(text); marksIn(out) != want {
				t.Errorf("%s in %s: got %q, want %q:\n%s", text, name, marksIn(out), want, out)
			}
		}
	}
}

const botTokenEnv = "PX_BOT_TOKEN="

func TestEveryCommandReadsARoomNameAlike(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	team := startBotTeam(t)
	cy := team.newDevice()
	cy.expect("", "", "user", "register", "cy")
	cy.expect("pxbot_", "", "bot", "create", "cybot") // The device's only account needs no --user.
	cy.expect("", "", "create", "--user", "cy", "ops")
	private := strings.TrimSpace(cy.expect("board~", "", "create", "--private", "board"))
	file := filepath.Join(cy.home, "notes.txt")
	team.must(os.WriteFile(file, []byte("in the file"), 0o600))

	for i, c := range []struct{ typed, room string }{
		{"ops", "ops"}, {"#OPS", "ops"}, {private, private}, {"#" + private, private},
		{"@bob", "bob+cy"}, {"@Bob", "bob+cy"}, {"bob+cy", "bob+cy"},
	} {
		run := func(want string, args ...string) string {
			t.Helper()
			return cy.expect(want, "", append([]string{args[0], "--user", "cy"}, args[1:]...)...)
		}
		post := func(args ...string) string {
			out := run(`"room":"`+c.room+`"`, append([]string{"send", "--json", "--room", c.typed}, args...)...)
			return regexp.MustCompile(`"seq":(\d+)`).FindStringSubmatch(out)[1]
		}
		word := fmt.Sprint("word", i)
		seq := post("draft")
		run("", "edit", c.typed, seq, word)
		run("", "react", c.typed, seq, "eyes")
		run(word, "tail", "--no-follow", c.typed)
		run(word, "search", c.typed, word)
		run(word, "search", "--all", word+" in:"+c.typed)
		run("in the file", "get", c.typed, post("--file", file))
		run(c.room, "where", c.typed)
		run(c.room, "room", "--json", c.typed)
		cy.expect("", word+"a\n", "client", "--plain", "--user", "cy", "--room", c.typed)
		cy.expect("", "/join "+c.typed+"\n"+word+"b\n", "client", "--plain", "--user", "cy")
		cy.expect("", "/join "+c.room+"\n/join general\n/dm #"+strings.TrimPrefix(c.typed, "#")+" "+word+"c\n", "client", "--plain", "--user", "cy")
		cy.expect("4 found", "/find "+word+" in:"+c.typed+"\n", "client", "--plain", "--user", "cy")
		run("4 found", "search", c.room, word)
		run("", "delete", c.typed, seq)
		run("3 found", "search", c.room, word)
	}

	if out, code := cy.px("", "send", "--user", "cy", "--room", "board", "secret"); code == 0 || !strings.Contains(out, private) {
		t.Errorf("px send to a private room's short name: got status %d and %q, want a failure that names %s", code, out, private)
	}
	cy.expect("", "", "send", "--to", "ada", "unanswered")
	cy.expect("1 found", "", "search", "--all", "--user", "cy", "unanswered in:*")
	cy.expect("0 found", "/find unanswered in:@helpbot\n", "client", "--plain", "--user", "cy")
	cy.expect("", "/private plans\n", "client", "--plain", "--user", "cy")
	cy.expect("plans~", "", "rooms", "--mine", "--json")
}

func TestClosedRoomsStayFindable(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		d.goTo(inBoard)
		d.perform("the quokka plan")
		d.expectTexts(inBoard, "old a b c the quokka plan")
		d.perform("/close")
		time.Sleep(time.Second)
		d.perform("<quit>")
		d.start()
		d.perform("/find quokka")
		d.perform("<see the quokka plan>")
		d.inject(tcell.KeyEscape, 0, tcell.ModNone)
		d.perform("/join board")
		d.perform("back")
		d.expectTexts(inBoard, "old a b c the quokka plan back")
	})
}

func TestSearchForgetsAClosedRoomThatWasDeleted(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		d.goTo(inBoard)
		d.perform("/close")
		time.Sleep(time.Second)
		deletion := comms.Fact{Key: comms.FactClosed, Value: "yes"}
		t.Log(d.sessions[randomUserName].SetFact(t.Context(), d.rooms[inBoard], deletion)) // A session in the room is ejected first.
		d.perform("/find nowhere")
		time.Sleep(5 * time.Second)
		if screen := d.text(); strings.Contains(screen, "not searched") {
			t.Errorf("the search reports the deleted room:\n%s", screen)
		}
		facts, err := d.sessions[randomUserName].Facts(t.Context(), comms.PersonalRoom(randomUserName))
		if closed := roomlist.Closed(facts); err != nil || len(closed) > 0 {
			t.Errorf("got the closed rooms %v and %v, want none", closed, err)
		}
	})
}
