package systemtest

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/client/web"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// What clients store shows only over days and across devices. This file runs them against a bubbleCluster.

// inReadingBubble runs a test on virtual time, with an empty home directory.
func inReadingBubble(t *testing.T, test func(*testing.T)) {
	testlevel.System(t)
	for _, variable := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(variable, t.TempDir())
	}
	signals := make(chan os.Signal, 1) // see atTerminalDesk
	signal.Notify(signals, syscall.SIGCONT)
	defer signal.Stop(signals)
	synctest.Test(t, test)
}

func (c *bubbleCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// logIn connects with a key that depends only on the username, unless opts has one.
func (c *bubbleCluster) logIn(ctx context.Context, opts client.Options) (*client.Session, error) {
	if seed := sha256.Sum256([]byte(opts.User)); opts.Key == nil {
		opts.Key = ed25519.NewKeyFromSeed(seed[:])
	}
	opts.Routers, opts.Dial, opts.Claim = []string{c.router}, c.network.Host().Dial, true
	return client.Connect(ctx, opts)
}

// session returns a session that has joined the user's personal room.
func (c *bubbleCluster) session(user string, key ed25519.PrivateKey) *client.Session {
	s, err := c.logIn(c.t.Context(), client.Options{User: user, Key: key, EventBuffer: -1})
	c.must(err)
	c.t.Cleanup(func() { s.Close() })
	c.must(s.Join(c.t.Context(), comms.PersonalRoom(user), nil))
	return s
}

// personalRoom returns what is stored of a user's personal room.
func (c *bubbleCluster) personalRoom(user string) (info roomlog.RoomInfo, records []roomlog.Record) {
	room := comms.PersonalRoom(user)
	_, info, err := c.log.Head(c.t.Context(), membership.Partition(room), room)
	c.must(err)
	for r, err := range roomlog.EachRecord(c.t.Context(), c.log, membership.Partition(room), room, 1) {
		c.must(err)
		records = append(records, *r)
	}
	return info, records
}

// readingTerminal is a running terminal client.
type readingTerminal struct {
	simulatedTerminal
	t    *testing.T
	quit func()
}

// openSSH starts the client as the SSH gateway does.
func (c *bubbleCluster) openSSH(user string) *readingTerminal {
	near, far := net.Pipe()
	go io.Copy(io.Discard, far)
	c.t.Cleanup(func() { far.Close() })
	remote, err := new(term.Terminals).Open(near, map[string]string{"TERM": "xterm"})
	c.must(err)
	return c.openTerminal(user, remote)
}

// openTerminal starts the terminal client, which is local if remote is nil.
func (c *bubbleCluster) openTerminal(user string, remote *term.Terminal) *readingTerminal {
	r := &readingTerminal{t: c.t}
	r.screen = tcell.NewSimulationScreen("UTF-8")
	opts := tui.Options{
		Routers: []string{c.router}, User: user, Config: profile.Defaults(), Screen: r.screen, Terminal: remote, LogIn: c.logIn,
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- tui.Run(ctx, opts) }()
	r.quit = sync.OnceFunc(func() {
		stop()
		<-ended
	})
	c.t.Cleanup(r.quit)
	time.Sleep(time.Second)
	return r
}

func (r *readingTerminal) run(line string) {
	r.write(line)
	r.inject(tcell.KeyEnter, 0, tcell.ModNone)
	time.Sleep(time.Second)
}

// expect checks that the screen matches regular expressions.
func (r *readingTerminal) expect(patterns ...string) {
	r.t.Helper()
	screen := strings.Join(r.rows(), "\n")
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(screen) {
			r.t.Errorf("want %q in:\n%s", pattern, screen)
		}
	}
}

// readingPage is a page with a gateway of its own.
type readingPage struct {
	simulatedPage
	quit   func()
	scroll atomic.Int64 // the number of the last scroll request
}

// plainAccounts has no operators and no push notifications.
type plainAccounts struct{ web.Accounts }

func (plainAccounts) UsersOfKey(context.Context, string) ([]string, error) { return nil, nil }
func (plainAccounts) Unsubscribe(context.Context, string, string) error    { return nil }
func (plainAccounts) OffersWebPush(context.Context) (bool, error)          { return false, nil }
func (plainAccounts) Account(context.Context, string) (comms.KeyList, error) {
	return comms.KeyList{}, nil
}

// openPage logs in with a page that was in a room before, unless that is empty.
func (c *bubbleCluster) openPage(user, room string) *readingPage {
	handler, err := web.NewHandler(web.Options{
		Routers: []string{c.router}, Accounts: plainAccounts{}, Counters: &web.Counters{}, Logger: slog.New(slog.DiscardHandler),
		Admit: func(web.Browser) (func(), error) { return func() {}, nil },
		LogIn: func(ctx context.Context, _ web.Browser, opts client.Options) (*client.Session, error) {
			return c.logIn(ctx, opts)
		},
	})
	c.must(err)
	host, server := c.network.Host(), &http.Server{Handler: handler}
	listener := c.listen(host)
	go server.Serve(listener) //nolint:errcheck // returns when the server is closed
	url, index := "http://"+listener.Addr().String(), httptest.NewRecorder()
	handler.ServeHTTP(index, httptest.NewRequest(http.MethodGet, url+"/", nil))
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return host.Dial(ctx, addr) }
	conn, _, err := websocket.Dial(c.t.Context(), url+"/live", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial}},
		HTTPHeader: http.Header{"Origin": {url}, "Cookie": {"px=" + rand.Text()}},
	})
	c.must(err)
	conn.SetReadLimit(-1)
	p := &readingPage{simulatedPage: simulatedPage{t: c.t, conn: conn}}
	p.quit = sync.OnceFunc(func() {
		handler.Close()
		server.Close()
		conn.CloseNow()
	})
	c.t.Cleanup(p.quit)
	go func() {
		for frame, err := p.next(); err == nil; frame, err = p.next() {
			if frame.Scroll != nil {
				p.scroll.Store(int64(frame.Scroll.Number))
			}
		}
	}()
	build := buildAttribute.FindStringSubmatch(index.Body.String())[1]
	p.do(params{"do": "hello", "page": rand.Text(), "build": build, "text": user, "room": room, "resume": true})
	return p
}

func (p *readingPage) do(action params) {
	if err := p.send(action); err != nil {
		p.t.Fatal(err)
	}
	time.Sleep(time.Second)
}

// read opens a room, and displays one message.
func (p *readingPage) read(room string, seq uint64) {
	p.do(params{"do": "open", "room": room})
	p.do(params{"do": "view", "room": room, "focused": true, "atEnd": true, "visible": []uint64{seq}, "scroll": p.scroll.Load()})
}
