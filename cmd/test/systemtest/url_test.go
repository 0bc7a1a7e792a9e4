package systemtest

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/resources/testkit/testlevel"
)

// urlUser runs px on a device that knows only a server's URL.
type urlUser struct {
	t   *testing.T
	env []string
}

func newURLUser(t *testing.T, link string, env ...string) urlUser {
	home := t.TempDir()
	return urlUser{t, append(env, "HOME="+home, "XDG_STATE_HOME="+home, "PX_ROUTER="+link)}
}

// run runs a command that must exit with the given status, and returns its standard output, or its error.
func (u urlUser) run(status int, args ...string) string {
	u.t.Helper()
	cmd := exec.Command(pxBinary(), args...)
	cmd.Env = append(os.Environ(), u.env...)
	out, errs, code := runCommand(cmd)
	if code != status {
		u.t.Fatalf("px %v: got status %d, want %d: %s%s", args, code, status, out, errs)
	}
	if status != 0 {
		return errs
	}
	return strings.TrimSpace(out)
}

// checkEverythingAtURL registers an account, and uses messages, a file, a webhook and the HTTP API. web makes the HTTP
// requests.
func checkEverythingAtURL(t *testing.T, ada urlUser, link string, web *http.Client) {
	ada.run(0, "user", "register", "ada")
	ada.run(0, "send", "--user", "ada", "--room", "go", "hello")
	path, content := randomFile(t, "large.bin", 8<<20)
	ada.run(0, "send", "--user", "ada", "--room", "go", "--file", path)
	if got := ada.run(0, "get", "go", "2"); got != strings.TrimSpace(string(content)) {
		t.Errorf("the file has %d bytes, want the %d that were sent", len(got), len(content))
	}

	do := func(want int, method, address, token, body string) *bufio.Reader {
		t.Helper()
		req, err := http.NewRequestWithContext(testContext(t), method, address, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+token)
		response, err := web.Do(req)
		if err != nil || response.StatusCode != want {
			t.Fatalf("%s %s: got %+v, %v; want status %d", method, address, response, err, want)
		}
		t.Cleanup(func() { response.Body.Close() })
		return bufio.NewReader(response.Body)
	}
	urlUser{t, append(ada.env, "PX_USER=ada")}.run(0, "room", "go")
	hook := ada.run(0, "webhook", "create", "ada", "go")
	secret, isAtURL := strings.CutPrefix(hook, link+"/hook/")
	if !isAtURL {
		t.Fatalf("got the webhook %s, want one at %s", hook, link)
	}
	do(http.StatusUnauthorized, "GET", link+"/rooms/go", "", "")
	stream := do(http.StatusOK, "GET", link+"/rooms/go?follow", ada.run(0, "webhook", "create", "--read", "ada", "go"), "")
	do(http.StatusOK, "POST", hook, "", "first")
	do(http.StatusOK, "PUT", link+"/"+secret, "", "second")
	do(http.StatusOK, "POST", link+"/message", secret, "third")
	do(http.StatusOK, "POST", link+"/", "", `{"topic":"`+secret+`","message":"fourth"}`)
	if read, found := readUntil(t, stream, "fourth"); !found || !strings.Contains(read, "second") {
		t.Errorf("the stream has %s", read)
	}
	if out := ada.run(0, "tail", "--no-follow", "go"); !strings.Contains(out, "hello") {
		t.Errorf("the room has %s", out)
	}
}

// startConnectProxy starts an HTTP proxy for which every name leads to target.
func startConnectProxy(t *testing.T, target string) *url.URL {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		server, err := net.Dial("tcp", target)
		if err != nil {
			return
		}
		defer server.Close()
		user, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer user.Close()
		fmt.Fprint(user, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			io.Copy(server, user)
			server.Close()
		}()
		io.Copy(user, server)
	}))
	t.Cleanup(proxy.Close)
	return &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}
}

func TestURLIsTheOnlyAddress(t *testing.T) {
	t.Parallel()
	files := newWebCertificate(t)
	roots, err := tlsconn.Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	trust, web := "PX_TLS_CA="+files.CA, &http.Client{Transport: &http.Transport{TLSClientConfig: roots}}
	t.Run("px up without a URL", func(t *testing.T) {
		addr := freeAddr(t)
		up := startUpWithWeb(t, "--web", addr)
		link := "http://" + addr
		ada := newURLUser(t, link)
		checkEverythingAtURL(t, ada, link, web)
		ada.run(0, "create", "--user", "ada", "news")
		ada.run(0, "room", "--user", "ada", "news", "publish")
		if status, page := request(t, "GET", link+"/pages/news", "", ""); status != http.StatusOK {
			t.Errorf("the published page: got %d %s", status, page)
		}
		alias := strings.Replace(link, "127.0.0.1", "localhost", 1)
		if got := ada.run(exitFailed, "user", "register", "--router", alias, "bob"); !strings.Contains(got, "connect to "+link) {
			t.Errorf("a login for another URL: got %s", got)
		}
		if strings.Contains(up.log(), "ERROR") {
			t.Error(up.log())
		}
	})
	t.Run("TLS on every port, through HTTPS_PROXY", func(t *testing.T) {
		addr, link := freeWebAddr(t, "https")
		startUpWithWeb(t, "--web", addr, "--web-url", link, "--tls-cert", files.Cert, "--tls-key", files.Key, "--tls-ca", files.CA)
		proxy := startConnectProxy(t, addr)
		web := &http.Client{Transport: &http.Transport{TLSClientConfig: roots, Proxy: http.ProxyURL(proxy)}}
		checkEverythingAtURL(t, newURLUser(t, link, trust, "HTTPS_PROXY="+proxy.String()), link, web)
		if got := newURLUser(t, "https://"+addr).run(exitFailed, "rooms"); !strings.Contains(got, "--tls-ca") {
			t.Errorf("an unknown authority: got %s", got)
		}
	})
}

func TestLongURLBehindNginx(t *testing.T) {
	testlevel.Long(t)
	requireProgram(t, "nginx")
	t.Parallel()
	files, addr, gateway := newWebCertificate(t), freeAddr(t), freeAddr(t)
	roots, err := tlsconn.Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	link, web := "https://"+addr, &http.Client{Transport: &http.Transport{TLSClientConfig: roots}}
	startUpWithWeb(t, "--web", gateway, "--web-url", link, "--trusted-proxy", "127.0.0.1")
	startNginx(t, addr, gateway, files)
	checkEverythingAtURL(t, newURLUser(t, link, "PX_TLS_CA="+files.CA), link, web)
}

func TestURLAppliesTheLimitsOfTheUsersAddress(t *testing.T) {
	t.Parallel()
	dir, gateway := t.TempDir(), freeAddr(t)
	var from atomic.Value
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(p *httputil.ProxyRequest) {
		p.SetURL(&url.URL{Scheme: "http", Host: gateway})
		p.Out.Header.Set("X-Forwarded-For", "127.0.0.1, "+from.Load().(string)) // The user has forged the first entry.
	}})
	defer proxy.Close()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	start(t, "web", "--data", dir, "--router", router, "--listen", gateway, "--url", proxy.URL, "--trusted-proxy", "127.0.0.1")
	from.Store("192.0.2.7")
	for i := range 100 {
		connectWithKey(t, fmt.Sprint("user", i), newKey(t), proxy.URL).Close()
	}
	s, err := client.Connect(testContext(t), client.Options{Routers: []string{proxy.URL}, User: "late", Key: newKey(t), Claim: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if s.Own() {
		t.Error("one address has registered 101 accounts")
	}
	from.Store("192.0.2.8")
	connectWithKey(t, "neighbour", newKey(t), proxy.URL)
	awaitOutput(t, t.TempDir(), 0, "192.0.2.8", "user", "logins", "--router", router, "--data", dir)
	awaitOutput(t, t.TempDir(), exitFailed, "not accepted at a URL", "user", "logins", "--router", proxy.URL, "--data", dir)
}

func TestURLRejectsOversizedInputAndWebPages(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	link := startWeb(t, c.dir, c.router).addr("url")
	nc := dialServer(t, link)
	nc.Write(bytes.Repeat([]byte("x"), comms.MaxCommandFrame+1))
	if got, err := io.ReadAll(nc); !bytes.Contains(got, []byte(comms.CodeFrameTooLong)) {
		t.Errorf("a long line: got %.200q, %v", got, err)
	}
	for _, test := range []struct {
		path, header, value string
		want                int
	}{
		{"/rooms/go", "X-Long", strings.Repeat("x", 24<<10), http.StatusRequestHeaderFieldsTooLarge},
		{wsconn.Path, "X-Long", strings.Repeat("x", 72<<10), http.StatusRequestHeaderFieldsTooLarge},
		{wsconn.Path, "Origin", link, http.StatusForbidden},
		{wsconn.Path, "Origin", "", http.StatusForbidden},
		{wsconn.Path, "Accept", "*/*", http.StatusUpgradeRequired},
	} {
		req, err := http.NewRequestWithContext(testContext(t), "GET", link+test.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set(test.header, test.value)
		response, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != test.want {
			t.Errorf("%s with %s: got status %d, want %d", test.path, test.header, response.StatusCode, test.want)
		}
	}
	if status, answer := postOnce(t, link+"/hook/x", "x", "Origin", "https://other.example.org"); status != http.StatusForbidden {
		t.Errorf("a post from another site: got %d %s", status, answer)
	}

	// A stranger who never finishes a request must not keep the connection.
	slow := dialPlain(t, strings.TrimPrefix(link, "http://"))
	fmt.Fprint(slow, "POST /hook/wrong HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\nx")
	if got, err := io.ReadAll(slow); errors.Is(err, os.ErrDeadlineExceeded) || !bytes.Contains(got, []byte("no such webhook")) {
		t.Errorf("an unfinished request: got %q, %v", got, err)
	}
}

func TestRestartsFailNoForwardedWebhook(t *testing.T) {
	t.Parallel()
	dir, addr, web := t.TempDir(), freeAddr(t), freeAddr(t)
	startShard(t, dir, "s1")
	flags := []string{"router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", addr, "--http=", "--web-url", "http://" + web}
	router := start(t, flags...)
	gateway := start(t, "web", "--data", dir, "--router", addr, "--listen", web)
	reader := connectWithKey(t, "ada", newKey(t), "http://"+web)
	postAll(t, reader, "go", "hello")
	hook := createWebhook(t, router, dir, "alerts", "go")

	var posted atomic.Int64
	var done atomic.Bool
	var posting sync.WaitGroup
	posting.Go(func() {
		for !done.Load() {
			if status, answer := postOnce(t, hook, fmt.Sprint("post ", posted.Add(1))); status != http.StatusOK {
				t.Errorf("post %d: got %d %s", posted.Load(), status, answer)
			}
		}
	})
	for range 2 {
		before := posted.Load()
		await(t, "more posts", func() bool { return posted.Load() > before+5 })
		router.signal(syscall.SIGTERM)
		<-router.exited
		router = start(t, flags...)
	}
	done.Store(true)
	posting.Wait()
	for i := range posted.Load() {
		got := awaitEvent(t, reader, func(m client.Message) bool { return m.User == "alerts" })
		if want := fmt.Sprint("post ", i+1); got.Content != want {
			t.Fatalf("got %q, want %q", got.Content, want)
		}
	}

	// The gateway finishes a post that it has begun to receive.
	conn := dialPlain(t, web)
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\nExpect: 100-continue\r\n\r\n", hook)
	responses := bufio.NewReader(conn)
	readUntil(t, responses, "100 Continue")
	gateway.signal(syscall.SIGTERM)
	await(t, "the port to close", func() bool {
		nc, err := net.Dial("tcp", web)
		return err != nil || nc.Close() != nil
	})
	fmt.Fprint(conn, "last")
	if read, found := readUntil(t, responses, "200 OK"); !found {
		t.Errorf("the post during shutdown: got %q", read)
	}
	<-gateway.exited
}

func TestLongClientNoticesASilentGateway(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	gateway := startWeb(t, c.dir, c.router)
	s := connectTo(t, "silent-reader", gateway.addr("url"))
	postAll(t, s, "go", "hello")
	gateway.signal(syscall.SIGSTOP)
	defer gateway.signal(syscall.SIGCONT)
	awaitEvent(t, s, func(link client.RouterLink) bool { return !link.Up })
}
