package web

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// loginServer is a Handler without a cluster. Every login fails, and that of the user "panic" panics.
type loginServer struct {
	*Handler
	t     *testing.T
	url   string
	ended chan struct{} // receives a value for each session that has ended
}

// noAccounts is a cluster in which no cookie belongs to an account.
type noAccounts struct{ Accounts }

func (noAccounts) UsersOfKey(context.Context, string) ([]string, error) { return nil, nil }

func (noAccounts) Account(context.Context, string) (comms.KeyList, error) {
	return comms.KeyList{}, nil
}

// newLoginHandler returns a loginServer that does not listen.
func newLoginHandler(t *testing.T, opts Options) *loginServer {
	s := &loginServer{t: t, ended: make(chan struct{}, 10)}
	opts.Routers, opts.Counters, opts.Logger = []string{"router.test:1"}, &Counters{}, slog.New(slog.DiscardHandler)
	opts.Accounts = noAccounts{}
	opts.Admit = func(Browser) (func(), error) { return func() { s.ended <- struct{}{} }, nil }
	opts.LogIn = func(_ context.Context, _ Browser, opts client.Options) (*client.Session, error) {
		if opts.User == "panic" {
			contain.Inject("test", "panic-in-test")
		}
		return nil, errors.New("no cluster")
	}
	var err error
	if s.Handler, err = NewHandler(opts); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func newLoginServer(t *testing.T, opts Options) *loginServer {
	s := newLoginHandler(t, opts)
	server := httptest.NewServer(s.Handler)
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *loginServer) dial() *websocket.Conn {
	s.t.Helper()
	header := http.Header{"Origin": {s.url}, "Cookie": {"px=" + strings.Repeat("A", minCookieLength)}}
	conn, _, err := websocket.Dial(s.t.Context(), s.url+"/live", &websocket.DialOptions{HTTPHeader: header, CompressionMode: websocket.CompressionNoContextTakeover})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.CloseNow() })
	return conn
}

// request sends an action, and waits for a frame.
func (s *loginServer) request(conn *websocket.Conn, a action) {
	s.t.Helper()
	var f frame
	if err := errors.Join(wsjson.Write(s.t.Context(), conn, a), wsjson.Read(s.t.Context(), conn, &f)); err != nil || f.Refused != "" || f.Reload {
		s.t.Fatalf("%s: got %+v, %v", a.Do, f, err)
	}
}

func (s *loginServer) openPage(id string) *websocket.Conn {
	s.t.Helper()
	conn := s.dial()
	s.request(conn, action{Do: "hello", Page: id, Build: s.assets.build})
	return conn
}

func (s *loginServer) awaitClose(conn *websocket.Conn) {
	for err := error(nil); err == nil; {
		_, _, err = conn.Read(s.t.Context())
	}
}

func TestOnlyOwnOriginMayConnectOrPost(t *testing.T) {
	t.Parallel()
	plain, proxied := newLoginServer(t, Options{}), newLoginServer(t, Options{URL: "https://chat.example.org", Secure: true})
	for _, c := range []struct {
		server       *loginServer
		host, origin string
		want         bool
	}{
		{plain, "192.0.2.1:8000", "http://192.0.2.1:8000", true},
		{plain, "192.0.2.1:8000", "http://192.0.2.1:8001", false},
		{plain, "192.0.2.1:8000", "https://192.0.2.1:8000", false},
		{plain, "192.0.2.1:8000", "http://example.net", false},
		{plain, "192.0.2.1:8000", "null", false},
		{plain, "192.0.2.1:8000", "", false},
		{proxied, "chat.example.org", "https://chat.example.org", true},
		{proxied, "127.0.0.1:8000", "https://chat.example.org", true},
		{proxied, "chat.example.org", "http://chat.example.org", false},
		{proxied, "chat.example.org", "https://www.example.org", false},
		{proxied, "chat.example.org", "https://chat.example.org.example.net", false},
	} {
		socket, post := httptest.NewRequest("GET", "http://"+c.host+"/live", nil), httptest.NewRequest("POST", "http://"+c.host+"/signout", nil)
		socket.Header.Set("Upgrade", "websocket")
		for _, r := range []*http.Request{socket, post} {
			r.Header.Set("Origin", c.origin)
			w := httptest.NewRecorder()
			if c.server.ServeHTTP(w, r); (w.Code != http.StatusForbidden) != c.want {
				t.Errorf("%s %s with Origin %q: status %d, want it allowed: %v", r.Method, r.URL, c.origin, w.Code, c.want)
			}
		}
	}
}

func TestInvalidFrameEndsOneSession(t *testing.T) {
	t.Parallel()
	s := newLoginServer(t, Options{})
	bystander := s.openPage("bystander")
	invalid := []string{
		"", "{", "[]", "\xff\x00", `{"seq": -1}`, `{"visible": "all"}`, `{} {}`, strings.Repeat("[", 100_000),
		`{"text": "` + strings.Repeat("a", maxActionBytes) + `"}`, // small on the wire, because it is compressed
	}
	for _, text := range invalid {
		early, late := s.dial(), s.openPage("page")
		for _, conn := range []*websocket.Conn{early, late} {
			conn.Write(t.Context(), websocket.MessageText, []byte(text))
			s.awaitClose(conn)
		}
		<-s.ended
		s.request(bystander, action{Do: "ping"})
	}
	if got, want := s.opts.Counters.InvalidFrames.Load(), uint64(2*len(invalid)); got > want || got < want-1 { // an oversized frame is counted after the close
		t.Errorf("counted %d invalid frames, want %d", got, want)
	}
}

func TestPanicEndsOneSession(t *testing.T) {
	t.Parallel()
	s := newLoginServer(t, Options{})
	bystander := s.openPage("bystander")
	for name, force := range map[string]func(*session){
		"in background work": func(page *session) { page.logIn(action{Text: "panic"}) },
		"in the event loop":  func(*session) { contain.Inject("test", "panic-in-test") },
	} {
		before, conn := s.opts.Counters.Panics.Load(), s.openPage("page")
		s.mu.Lock()
		page := s.sessions[sessionKey{keyOf(strings.Repeat("A", minCookieLength)), "page"}]
		s.mu.Unlock()
		page.effects.Deliver(func() { force(page) })
		s.awaitClose(conn)
		<-s.ended
		s.request(bystander, action{Do: "ping"})
		if got := s.opts.Counters.Panics.Load() - before; got != 1 {
			t.Errorf("%s: counted %d panics, want 1", name, got)
		}
	}
}

func TestFloodOfActionsIsThrottled(t *testing.T) {
	t.Parallel()
	const excess = 20
	s := newLoginServer(t, Options{})
	began := time.Now()
	conn := s.openPage("page")
	for range actionBurst + excess {
		conn.Write(t.Context(), websocket.MessageText, []byte(`{"do": "view"}`))
	}
	// A frame could be a late one of the login. The close proves that the gateway has read all actions.
	conn.Write(t.Context(), websocket.MessageText, []byte("invalid"))
	s.awaitClose(conn)
	if took := time.Since(began); took < excess*actionInterval {
		t.Errorf("%d actions above the burst took %v, want at least %v", excess, took, excess*actionInterval)
	}
}

func TestPageIsSmall(t *testing.T) {
	t.Parallel()
	a, err := loadAssets()
	size := 0
	page := a.files["/"]
	for path, file := range a.files {
		if path == "/" || bytes.Contains(page.plain, []byte(path[1:]+`"`)) {
			size += len(file.gzipped)
		}
	}
	t.Logf("the first load has %d bytes gzipped", size)
	if err != nil || size >= 100_000 {
		t.Errorf("the first load has %d bytes gzipped (%v), want less than 100,000", size, err)
	}
	if !bytes.Contains(page.plain, []byte("/dom.js")) {
		t.Error("the page does not preload the modules that px.js imports")
	}
}
