package systemtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// confidential matches the room, topic, username and message that TestPrivateServer hides.
var confidential = regexp.MustCompile(`merger|takeover|zelda|sell-now`)

// strangerRoutes has a request for each HTTP route: the listener, the method and the path. No response to a stranger
// may match confidential. Add a row for every new route.
var strangerRoutes = map[string]string{
	"GET /healthz":                    "http GET /healthz",
	"GET /readyz":                     "http GET /readyz",
	"GET /status":                     "http GET /status",
	"GET /metrics":                    "http GET /metrics",
	"POST /":                          "hooks POST /hook/wrong",
	"PUT /":                           "hooks PUT /hook/wrong",
	"/":                               "hooks GET /",
	"GET /rooms/{room}":               "hooks GET /rooms/merger",
	"GET /pages/{room}":               "hooks GET /pages/merger",
	"GET /pages/{room}/{which}":       "hooks GET /pages/merger/2",
	"GET /pages/style.css":            "hooks GET /pages/style.css",
	"GET /":                           "web GET /icon.svg",
	"GET /{$}":                        "web GET /",
	"GET /manifest.json":              "web GET /manifest.json",
	"GET /build/{build}/files/{file}": "web GET /build/0/files/px.js",
	"GET /build/{build}/{file}":       "web GET /build/0/px.js",
	"GET /live":                       "web GET /live",
	"POST /files/{room}":              "web POST /files/merger",
	"GET /files/{room}/{seq}":         "web GET /files/merger/2",
	"POST /signin":                    "web POST /signin",
	"POST /username":                  "web POST /username",
	"POST /invitation":                "web POST /invitation",
	"POST /picture":                   "web POST /picture",
	"GET /pictures/{user}/{hash}":     "web GET /pictures/zelda/0",
	"POST /signout":                   "web POST /signout",
	"POST /passkey/challenge":         "web POST /passkey/challenge",
	"GET /sso":                        "web GET /sso",
	"GET /sso/callback":               "web GET /sso/callback",
	"POST /sso/finish":                "web POST /sso/finish",
	"GET /move":                       "web GET /move",
	"GET /move/code":                  "web GET /move/code",
	"GET /move/finish":                "web GET /move/finish",
	"GET /move/urls":                  "web GET /move/urls",
	"GET /unsubscribe/{user}/{token}": "web GET /unsubscribe/zelda/0",
	"GET /message/{room}/{seq}":       "web GET /message/merger/2",
	"POST /passkey":                   "web POST /passkey",
}

// findInSource returns the first submatches of a pattern in the files that match globs, except tests.
func findInSource(t *testing.T, pattern string, globs ...string) (found []string) {
	for _, glob := range globs {
		paths, err := filepath.Glob(filepath.Join(root, glob))
		if err != nil || len(paths) == 0 {
			t.Fatalf("no file matches %s: %v", glob, err)
		}
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(source), -1) {
				found = append(found, match[1])
			}
		}
	}
	return found
}

// strangerCommands returns the examples in PROTOCOL.md, aimed at the hidden room. Every command needs at least one.
func strangerCommands(t *testing.T) (commands []comms.Command) {
	missing := findInSource(t, `CommandType\(\) string\s+\{ return "(\w+)" \}`, "comms/*.go")
	for _, line := range findInSource(t, `(?m)^(\{"_ct":.*\})$`, "comms/PROTOCOL.md") {
		if command, _, err := comms.DecodeRequest([]byte(strings.ReplaceAll(line, `"r":"go"`, `"r":"merger"`))); err == nil {
			commands = append(commands, command)
			missing = slices.DeleteFunc(missing, func(name string) bool { return name == command.CommandType() })
		}
	}
	if len(missing) > 0 {
		t.Errorf("PROTOCOL.md has no valid example of the commands %v", missing)
	}
	return commands
}

// checkStrangerAPI requests every route of the API for bots without a token, and with wrong tokens for several names.
func checkStrangerAPI(t *testing.T, base string) {
	fill := strings.NewReplacer("{channel_id}", "merger", "{channel_name}", "merger", "{username}", "zelda", "{", "", "}", "")
	requests := []string{"POST /mcp"}
	for _, route := range findInSource(t, `pattern: "([^"]+)"`, "cmd/internal/gateway/botapi/*.go") {
		requests = append(requests, strings.Replace(fill.Replace(route), " ", " /api/v4/", 1))
	}
	for _, line := range requests {
		method, path, _ := strings.Cut(line, " ")
		isOpen := slices.Contains([]string{"/api/v4/openapi.yaml", "/api/v4/system/ping", "/api/v4/users/logout", "/api/v4/websocket"}, path)
		var bodies []string
		for _, token := range []string{"", "pxbot_zelda_wrong", "pxbot_nobody_wrong"} {
			status, body := request(t, method, base+path, token, "{}")
			if confidential.MatchString(body) || (!isOpen && status != http.StatusUnauthorized) {
				t.Errorf("%s with the token %q: got %d %.200q", line, token, status, body)
			}
			bodies = append(bodies, body)
		}
		if bodies[1] != bodies[2] {
			t.Errorf("%s reveals which names are registered: %q", line, bodies[1:])
		}
	}
}

// dialServer is like dialPlain, but also accepts a gateway's URL.
func dialServer(t *testing.T, addr string) net.Conn {
	t.Helper()
	nc, err := tlsconn.Dial(t.Context(), addr, nil)
	for ctx := testContext(t); errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil; { // A busy machine can be that slow.
		nc, err = tlsconn.Dial(ctx, addr, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	deadline, _ := testContext(t).Deadline()
	nc.SetDeadline(deadline)
	return nc
}

// transcript sends commands on a new connection, and returns the events until the server closes it.
func transcript(t *testing.T, addr string, commands ...comms.Command) (events []comms.Event) {
	conn := comms.NewClientConn(dialServer(t, addr))
	defer conn.Close()
	if err := conn.WriteCommand(append(commands, comms.Quit{})...); err != nil {
		t.Fatal(err)
	}
	for {
		e, err := conn.ReadEvent()
		if err != nil {
			return events
		}
		events = append(events, e)
	}
}

// checkStrangerCommands sends every command to a node, without a login and after each of the given ones.
func checkStrangerCommands(t *testing.T, addr string, logins ...comms.Command) {
	for _, command := range strangerCommands(t) {
		for _, login := range append(logins, comms.Pong{}) {
			for _, e := range transcript(t, addr, login, command) {
				harmless := false
				switch e := e.(type) {
				case comms.Error:
					harmless = !confidential.MatchString(e.Message)
				case comms.Goodbye, comms.PongEvent:
					harmless = true
				case comms.LoginSuccessful:
					harmless = len(e.Rooms) == 0
				case comms.UserMessage:
					harmless = e.User == comms.NoticeUser
				}
				if !harmless {
					t.Errorf("%s: %+v, then %+v: got %+v", addr, login, command, e)
				}
			}
		}
	}
}

// sshWithCode logs in with a new key, and enters a code. It returns what the gateway has displayed.
func sshWithCode(t *testing.T, addr, user, code string) (shown string, err error) {
	conn, err := ssh.Dial("tcp", addr, &ssh.ClientConfig{
		User: user, HostKeyCallback: ssh.InsecureIgnoreHostKey(),
		BannerCallback: func(text string) error {
			shown += text
			return nil
		},
		Auth: []ssh.AuthMethod{ssh.PublicKeys(newSSHSigner(t)), ssh.KeyboardInteractive(func(_, text string, questions []string, _ []bool) ([]string, error) {
			shown += fmt.Sprint(text, questions)
			return slices.Repeat([]string{code}, len(questions)), nil
		})},
	})
	if err != nil {
		return shown, err
	}
	defer conn.Close()
	session, err := conn.NewSession()
	if err != nil {
		return shown, err
	}
	out, err := session.CombinedOutput("rooms")
	return shown + string(out), err
}

// awaitRevocation waits until a router has rejected a session's login.
func awaitRevocation(t *testing.T, s *client.Session) {
	awaitEvent(t, s, func(link client.RouterLink) bool {
		_, refused := errors.AsType[*client.RefusedError](link.Err)
		return refused
	})
}

// TestPrivateServer makes a public server private, and tries every way in.
func TestPrivateServer(t *testing.T) {
	t.Parallel()
	dir, relay, home := t.TempDir(), freeAddr(t), t.TempDir()
	shard := startShard(t, dir, "s1")
	router := start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0")
	start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", relay, "--public", relay, "--http=")
	addr := router.addr("client")
	run := func(want, line string) string {
		t.Helper()
		return awaitOutput(t, home, 0, want, append(strings.Fields(line), "--router", addr, "--data", dir)...)
	}
	zelda := connectWithKey(t, "zelda", newKey(t), addr)
	drainEvents(zelda)
	awaitOutput(t, home, 0, "", "create", "--router", addr, "--topic", "takeover", "merger")
	postAll(t, zelda, "merger", "sell-now")
	hook := createWebhook(t, router, dir, "alerts", "merger")
	run("", "room merger publish")
	run("", "room merger move s1")
	run("", "user reserve bot")
	run("access: public", "access")
	guests := []*client.Session{connectTo(t, "gus", addr), connectTo(t, "bot", relay)}
	var ticket string // issued while the server is public
	for _, e := range transcript(t, addr, comms.Hello{Version: comms.Version, User: "gus"}) {
		if welcome, is := e.(comms.Welcome); is {
			ticket = welcome.Ticket
		}
	}

	run("keep their access: 1 account", "access private")
	run("", "registration open")
	for _, guest := range guests {
		awaitRevocation(t, guest)
	}
	withTicket := comms.Hello{Version: comms.Version, User: "gus", Ticket: ticket}
	await(t, "the shard to reject guests", func() bool {
		return !slices.ContainsFunc(transcript(t, shard.addr("client"), withTicket), func(e comms.Event) bool { return e.EventType() == "welcome" })
	})
	checkStrangerCommands(t, addr, comms.Hello{Version: comms.Version}, comms.Hello{Version: comms.Version, User: "bot"})
	checkStrangerCommands(t, relay, withTicket)
	checkStrangerCommands(t, shard.addr("client"), withTicket)

	bases := map[string]string{"http": "http://" + router.addr("http"), "hooks": router.addr("hooks"), "web": startWeb(t, dir, addr).addr("url")}
	secret, err := membership.ReadSecret(dir, "", "")
	if err != nil {
		t.Fatal(err)
	}
	checkStrangerCommands(t, bases["web"], comms.Hello{Version: comms.Version}, withTicket, app.OperatorHello(secret.Present))
	sources := []string{"router/*.go", "router/internal/*/*.go", "client/web/*.go", "cmd/internal/gateway/webd/*.go"}
	for _, route := range findInSource(t, `\.Handle(?:Func)?\("([^"]+)"`, sources...) {
		row := strings.Fields(strangerRoutes[route])
		if len(row) == 0 {
			t.Errorf("strangerRoutes has no row for %q", route)
			continue
		}
		for _, base := range []string{bases[row[0]], bases["web"]} { // The gateway forwards the routes of the webhook port.
			if status, body := request(t, row[1], base+row[2], "", "x"); confidential.MatchString(body) {
				t.Errorf("%s at %s: got %d %.200q", route, base, status, body)
			}
		}
	}
	checkStrangerAPI(t, bases["web"])
	if status, answer := post(t, hook, "still works"); status != http.StatusOK {
		t.Errorf("webhook: got %d %s", status, answer)
	}
	if status, answer := post(t, strings.Replace(hook, bases["hooks"], bases["web"], 1), "here too"); status != http.StatusOK {
		t.Errorf("webhook at the gateway: got %d %s", status, answer)
	}
	awaitOutput(t, home, exitFailed, "is private", "rooms", "--router", bases["web"], "--data", dir)
	run("merger", "rooms")
	run("s1", "status")
	awaitOutput(t, home, exitFailed, "add --user NAME", "create", "--router", addr, "ops")
	for room, router := range map[string]string{"ops": addr, "relayed": relay} {
		awaitOutput(t, home, 0, room, "create", "--router", router, "--data", dir, "--json", room)
		awaitOutput(t, home, exitFailed, "exists", "create", "--router", router, "--data", dir, room)
		awaitOutput(t, home, 0, "owners", "room", "--router", router, "--data", dir, room)
	}
	awaitOutput(t, home, exitFailed, "is private", "rooms", "--router", addr)

	code := regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(run("", "invite --uses 4"))
	link := access.InvitationLink("https://chat.example.org", code)
	gateway := startGateway(t, &cluster{dir: dir, router: addr})
	known, knownErr := sshWithCode(t, gateway, "zelda", "")
	unknown, unknownErr := sshWithCode(t, gateway, "nobody", "")
	if knownErr == nil || unknownErr == nil || known != unknown {
		t.Errorf("SSH without a code: got %q, %v for an account, and %q, %v for an unregistered name", known, knownErr, unknown, unknownErr)
	}
	if shown, err := sshWithCode(t, gateway, "sam", link); err != nil || !strings.Contains(shown, "merger") {
		t.Errorf("SSH with an invitation: got %q, %v", shown, err)
	}
	awaitOutput(t, home, exitFailed, "registered to another user", "user", "register", "--router", addr, "--code", code, "zelda")
	awaitOutput(t, home, 0, "", "user", "register", "--router", addr, "--code", link, "mia")
	awaitOutput(t, home, 0, "merger", "rooms", "--router", addr, "--user", "mia")

	opts := client.Options{Routers: []string{bases["web"]}, User: "eve", Key: newKey(t), Claim: true, Code: code}
	eve, err := client.Connect(testContext(t), opts)
	if err != nil {
		t.Fatal(err)
	}
	defer eve.Close()
	eve.Unclaim(t.Context()) //nolint:errcheck // the router may disconnect the session before it responds
	awaitRevocation(t, eve)
	awaitOutput(t, home, 0, "", "user", "register", "--router", addr, "--code", code, "eva")
	awaitOutput(t, home, exitFailed, "could not register another name", "user", "unregister", "--router", addr, "eva")
	awaitOutput(t, home, exitFailed, "already been used", "user", "register", "--router", addr, "--code", code, "eve")
	for what, code := range map[string]string{"no code": "", "a wrong code": comms.NewDeviceCode(), "a used code": code} {
		opts := client.Options{Routers: []string{addr}, User: "tia", Key: newKey(t), Claim: code != "", Code: code}
		_, err := client.Connect(testContext(t), opts)
		if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Reason != comms.ReasonPrivate {
			t.Errorf("%s: got %v, want a rejection after which the login form explains invitations", what, err)
		}
	}
	awaitOutput(t, home, exitFailed, "cannot be published", "room", "general", "publish", "--router", addr, "--data", dir)
	run("", "operator add zelda")
	await(t, "the rejection of a mistyped name", func() bool {
		_, err := chat.Admin{Session: zelda}.Run(t.Context(), "block nobdy")
		return err != nil && err.Error() == "no account is registered as nobdy"
	})
	run("", "invite --uses 2") // unused, so mia cannot have it
	if r, err := (chat.Admin{Session: zelda}).Run(t.Context(), "block mia"); r.Notice != "mia is blocked." {
		t.Errorf("a block after the invitation was used up: got %q, %v", r.Notice, err)
	}

	run("including their history", "access public --recovery operators")
	awaitOutput(t, home, 0, "merger", "rooms", "--router", addr)
}

// startNewServer starts a shard and a router on storage that is prepared as by px setup, and returns the setup code.
func startNewServer(t *testing.T) (c *cluster, code string) {
	dir := t.TempDir()
	log, err := app.OpenLog(app.Config{Data: dir})
	if err == nil {
		err = errors.Join(app.PrepareSetup(t.Context(), log), log.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	shard := startShard(t, dir, "s1")
	secret, err := membership.ReadSecret(dir, "", "")
	if err != nil {
		t.Fatal(err)
	}
	code = comms.NewDeviceCode()
	await(t, "the setup invitation", func() bool {
		invite := comms.ChangeName{User: comms.OperatorUser, Do: comms.InviteOperator, Code: comms.HashInvitation(code)}
		answer, _ := app.AskAsOperator(t.Context(), nil, shard.addr("client"), secret.Present, invite) // retried until it is done
		return answer != nil && answer.EventType() == comms.Done{}.EventType()
	})
	return &cluster{dir: dir, router: startRouter(t, dir).addr("client")}, code
}

func TestSimultaneousUsesOfTheSetupLinkCreateOneOperator(t *testing.T) {
	t.Parallel()
	c, code := startNewServer(t)
	var wg sync.WaitGroup
	for user, code := range map[string]string{"ada": code, "bob": code, "eve": ""} {
		opts := client.Options{Routers: []string{c.router}, User: user, Key: newKey(t), Claim: true, Code: code}
		wg.Go(func() {
			if s, err := client.Connect(testContext(t), opts); err == nil {
				defer s.Close()
				want := comms.ServerInfo{Private: true, Recovery: true, Setup: true, Operator: true, FileLimit: 64 << 20}
				if s.Server() != want {
					t.Errorf("%s: got %+v, want %+v", user, s.Server(), want)
				}
			}
		})
	}
	wg.Wait()
	out, errs, _ := px("user", "list", "--data", c.dir)
	if strings.Count(out, "\n") != 1 || !strings.Contains(out, "operator") || strings.Contains(out, "eve") {
		t.Errorf("got the users %q %s, want one operator", out, errs)
	}
}

// TestLongServerIsPrivateWithoutItsSettings removes the accounts, as a partial restore would.
func TestLongServerIsPrivateWithoutItsSettings(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	access := func(code int, want string, args ...string) {
		t.Helper()
		awaitOutput(t, home, code, want, append([]string{"access", "--router", router.addr("client"), "--data", dir}, args...)...)
	}
	access(0, "", "--recovery", "operators")
	access(0, "access: public recovery: operators")

	router.kill()
	shard.kill()
	partitions := filepath.Join(dir, "partitions")
	if err := errors.Join(os.RemoveAll(partitions), os.Mkdir(partitions, 0o700)); err != nil {
		t.Fatal(err)
	}
	router = startRouter(t, dir)
	access(0, "access: private")
	checkStrangerCommands(t, router.addr("client"))
}
