package systemtest

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
)

// marker begins every word that an external user must never receive. Rooms that such a user names in a request have
// it only in their content, because responses repeat the name.
const marker = "xyzzy"

// The rooms of an externalTeam. Its owner olga and the member mia can read all of them.
const (
	sharedRoom = "project~k3f9q2x7" // private, for external users
	staffRoom  = "staff~k3f9q2x7"
	publicRoom = "lounge"

	sharedText = "welcome-aboard" // a message in sharedRoom
)

// externalTeam is a private server whose rooms and profiles contain the marker.
type externalTeam struct {
	t         *testing.T
	dir, home string
	shard     *process
	router    *process
	olga, mia *client.Session   // olga is an operator
	unrelated *client.Session   // another operator, whose username contains the marker
	fileSeqs  map[string]uint64 // by room: a message with a file
}

func startExternalTeam(t *testing.T, shardFlags ...string) *externalTeam {
	team := &externalTeam{t: t, dir: t.TempDir(), home: t.TempDir(), fileSeqs: map[string]uint64{}}
	team.shard = startShard(t, team.dir, "s1", shardFlags...)
	team.router = team.startRouter("--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0")
	team.operate(0, "", "access private --recovery operators")
	code := deviceCode.FindString(team.operate(0, "", "invite --uses 3"))
	team.olga, team.mia = team.register("olga", code), team.register("mia", code)
	team.unrelated = team.register(marker+"user", code)
	team.operate(0, "", "operator add olga")
	team.operate(0, "", "operator add "+team.unrelated.User())
	team.change(team.unrelated, comms.ChangeName{User: team.unrelated.User(), Do: comms.SetDisplayName, Value: marker + "name"})
	for _, room := range []string{publicRoom, staffRoom, marker + "public", marker + "private~k3f9q2x7"} {
		team.createRoom(room, marker+"topic", "mia")
		team.fill(room, marker+"text", marker+"file")
	}
	team.createRoom(sharedRoom, "", "mia")
	team.fill(sharedRoom, sharedText, "contract")
	return team
}

func (team *externalTeam) must(err error) {
	team.t.Helper()
	if err != nil {
		team.t.Fatal(err)
	}
}

func (team *externalTeam) addr() string { return team.router.addr("client") }

func (team *externalTeam) startRouter(flags ...string) *process {
	return start(team.t, append([]string{"router", "--data", team.dir, "--gossip", "127.0.0.1:0"}, flags...)...)
}

// startRelay starts a router that relays its clients, and returns its address.
func (team *externalTeam) startRelay() string {
	addr := freeAddr(team.t)
	team.startRouter("--listen", addr, "--public", addr, "--http=")
	return addr
}

// operate runs a command with the cluster secret until it exits with the status and prints the text.
func (team *externalTeam) operate(status int, want, line string) string {
	team.t.Helper()
	args := append(strings.Fields(line), "--router", team.addr(), "--data", team.dir)
	return awaitOutput(team.t, team.home, status, want, args...)
}

// apiToken returns the token from which the API for bots derives the user's key.
func apiToken(user string) string { return "pxbot_" + user + "_secret" }

func (team *externalTeam) key(user string) ed25519.PrivateKey {
	_, key, err := bot.ParseToken(apiToken(user))
	team.must(err)
	return key
}

func (team *externalTeam) register(user, invitation string) *client.Session {
	team.t.Helper()
	return team.addDevice(user, team.key(user), invitation)
}

// registerAtShard is register for a router that dies as soon as the account is stored.
func (team *externalTeam) registerAtShard(user, invitation string) *client.Session {
	team.t.Helper()
	secret, err := membership.ReadSecret(team.dir, "", "")
	team.must(err)
	key := team.key(user)
	claim := comms.ChangeName{User: user, Do: comms.ClaimName, Key: comms.PublicKey(key), Code: comms.HashInvitation(invitation)}
	await(team.t, "the registration", func() bool {
		response, _ := app.AskAsOperator(team.t.Context(), nil, team.shard.addr("client"), secret.Present, claim)
		_, isDone := response.(comms.Done)
		return isDone
	})
	return team.addDevice(user, key, "")
}

// addDevice logs in with a new key and a code.
func (team *externalTeam) addDevice(user string, key ed25519.PrivateKey, code string) (s *client.Session) {
	team.t.Helper()
	opts := client.Options{
		Routers: []string{team.addr()}, FixedRouters: true, EventBuffer: -1,
		User: user, Key: key, Claim: true, Code: code,
	}
	team.retry(func() (err error) {
		s, err = client.Connect(testContext(team.t), opts)
		return err
	})
	team.t.Cleanup(func() { s.Close() })
	return s
}

// retry repeats a request that may time out on a busy machine, or precede a node's update of the accounts.
func (team *externalTeam) retry(request func() error) {
	team.t.Helper()
	last := ""
	await(team.t, "a request to succeed", func() bool {
		err := request()
		if err != nil && err.Error() != last {
			last = err.Error()
			team.t.Log("retrying:", err)
		}
		return err == nil
	})
}

func (team *externalTeam) change(by *client.Session, change comms.ChangeName) {
	team.t.Helper()
	team.retry(func() error { return by.ChangeName(testContext(team.t), change) })
}

// invite returns the code of an external invitation.
func (team *externalTeam) invite(by *client.Session, room string) (code string) {
	team.t.Helper()
	code = comms.NewDeviceCode()
	team.change(by, comms.ChangeName{User: by.User(), Do: comms.InviteExternal, Code: comms.HashInvitation(code), Value: room, Places: 1})
	return code
}

func (team *externalTeam) newDeviceCode(s *client.Session) (code string) {
	team.t.Helper()
	team.retry(func() (err error) {
		code, err = s.NewDeviceCode(testContext(team.t))
		return err
	})
	return code
}

func (team *externalTeam) createRoom(room, topic string, members ...string) {
	team.t.Helper()
	team.must(team.olga.Create(testContext(team.t), room, topic))
	for _, user := range members {
		team.must(team.olga.Invite(testContext(team.t), user, room))
	}
}

func (team *externalTeam) setRole(room, user, role string) {
	team.t.Helper()
	team.must(team.olga.SetFact(testContext(team.t), room, comms.Fact{Key: comms.FactRole + user, Value: role}))
}

// fill posts a message and a file as olga. The file's content is its name.
func (team *externalTeam) fill(room, text, file string) {
	team.t.Helper()
	ctx := testContext(team.t)
	postAll(team.t, team.olga, room, text)
	pending, err := team.olga.Upload(ctx, client.Upload{Room: room, Name: file, Content: strings.NewReader(file + "content")})
	team.must(err)
	stored, err := team.olga.SendRecord(ctx, pending)
	team.must(err)
	team.fileSeqs[room] = stored.Seq
}

// checkNoMarker fails the test for each line that contains the marker.
func checkNoMarker(t *testing.T, what, received string) {
	t.Helper()
	for line := range strings.Lines(received) {
		if at := strings.Index(line, marker); at >= 0 {
			t.Errorf("%s: an external user received %.400q", what, line[max(0, at-200):])
		}
	}
}

// tappedConn copies every byte that it reads.
type tappedConn struct {
	net.Conn
	record io.Writer
}

func (c tappedConn) Read(p []byte) (int, error) { return io.TeeReader(c.Conn, c.record).Read(p) }

// probe is a logged-in connection that sends any command, whichever node should get it.
type probe struct {
	t      *testing.T
	conn   *comms.Conn
	events chan taggedEvent // closed when the connection ends
	ticket string
}

type taggedEvent struct {
	comms.Event
	tag string
}

// dialProbe logs in with a ticket, or with the user's key if ticket is "". It writes all received bytes to record.
func (team *externalTeam) dialProbe(addr, user, ticket string, record io.Writer) *probe {
	team.t.Helper()
	nc := dialServer(team.t, addr)
	binding, err := tlsconn.Binding(nc)
	team.must(err)
	p := &probe{t: team.t, conn: comms.NewClientConn(tappedConn{nc, record}), events: make(chan taggedEvent, 4096)}
	p.conn.SetIdle(commandTimeout)
	go p.read()
	hello := comms.Hello{Version: comms.Version, User: user, Ticket: ticket, Discover: true}
	if ticket == "" {
		greeting := p.await("the greeting", func(taggedEvent) bool { return true })
		hello = hello.Sign(team.key(user), greeting.(comms.LoginSuccessful).Session, binding)
	}
	response := p.ask(hello)
	welcome, ok := response.(comms.Welcome)
	if !ok {
		team.t.Fatalf("%s at %s: got %+v, want a welcome", user, addr, response)
	}
	p.ticket = welcome.Ticket
	return p
}

func (p *probe) read() {
	defer close(p.events)
	for {
		e, line, err := p.conn.ReadEventLine()
		event := taggedEvent{e, comms.TagOf(string(line))}
		switch e := e.(type) {
		case comms.PingEvent:
			err = p.conn.WriteCommand(comms.Pong(e))
		case comms.FileChunk:
			for left, n := int(e.Size), 0; left > 0 && err == nil; left -= n {
				n, err = p.conn.ReadRaw(make([]byte, left))
			}
		}
		if err != nil {
			return
		}
		p.events <- event
	}
}

// await skips events until one fits.
func (p *probe) await(what string, fits func(taggedEvent) bool) comms.Event {
	p.t.Helper()
	for e := range p.events { // The connection has a deadline.
		if fits(e) {
			return e.Event
		}
	}
	p.t.Fatalf("the connection ended before %s", what)
	return nil
}

func (p *probe) awaitMessage(text string) {
	p.t.Helper()
	p.await(text, func(e taggedEvent) bool {
		m, ok := e.Event.(comms.UserMessage)
		return ok && strings.Contains(m.Content, text)
	})
}

func (p *probe) write(lines []byte) {
	p.t.Helper()
	if err := p.conn.WriteLines(lines); err != nil {
		p.t.Fatal(err)
	}
}

// uploaded is the content of a probe's uploads.
const uploaded = "draft"

// ask returns the first response to a command that is not a request to try again.
func (p *probe) ask(command comms.Command) (response comms.Event) {
	p.t.Helper()
	await(p.t, "a response to "+command.CommandType(), func() bool {
		tag := rand.Text()
		switch c := command.(type) { // The responses to records have an ID instead of a tag.
		case comms.SendMessage:
			c.ID = tag
			command = c
		case comms.SetTopic:
			c.ID = tag
			command = c
		case comms.Pong: // It has no response.
			p.write(comms.AppendCommand(nil, c))
			command = comms.Ping{N: 1}
		}
		isResponse := func(e taggedEvent) bool { return e.tag == tag || recordID(e.Event) == tag }
		p.write(comms.AppendCommandFor(nil, command, comms.Person{}, tag))
		response = p.await(fmt.Sprintf("the response to %+v", command), isResponse)
		if _, isReady := response.(comms.FileReady); isReady {
			p.write([]byte(uploaded))
			response = p.await("the end of the upload", isResponse)
		}
		_, isRedirect := response.(comms.Redirect)
		refusal, _ := response.(comms.Error)
		return !isRedirect && refusal.Retry == 0 && refusal.Code != comms.CodeUnknownFate && !comms.Retryable(refusal.Code)
	})
	return response
}

func recordID(e comms.Event) string {
	switch e := e.(type) {
	case comms.UserMessage:
		return e.ID
	case comms.TopicChanged:
		return e.ID
	case comms.Error:
		return e.ID
	}
	return ""
}

// outcome returns "yes", "no" for comms.CodeNotAllowed, or another error code.
func outcome(response comms.Event) string {
	switch refusal, _ := response.(comms.Error); refusal.Code {
	case "", comms.CodeJoined:
		return "yes"
	case comms.CodeNotAllowed:
		return "no"
	default:
		return refusal.Code
	}
}

func (p *probe) expect(want string, command comms.Command) {
	p.t.Helper()
	if response := p.ask(command); outcome(response) != want {
		p.t.Errorf("%T%+[1]v: got %+v, want %s", command, response, want)
	}
}
