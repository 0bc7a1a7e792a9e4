package systemtest

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// oldWebHost is the name that a server had before webHost.
const oldWebHost = "old.px.test"

// movingBrowser has cookies, and sends each request to the next of several gateways.
type movingBrowser struct{ cookieBrowser }

func newMovingBrowser(t *testing.T, link string, gateways ...*process) movingBrowser {
	var requests atomic.Int64
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, gateways[int(requests.Add(1))%len(gateways)].addr("web"))
	}
	jar, _ := cookiejar.New(nil) // It never fails.
	return movingBrowser{cookieBrowser{t, link, &http.Client{
		Jar: jar, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}}
}

// follow returns where a URL redirects to.
func (b movingBrowser) follow(link string) string {
	b.t.Helper()
	response, err := b.client.Get(link)
	if err != nil || response.StatusCode != http.StatusSeeOther {
		b.t.Fatalf("GET %s: got %+v, %v; want a redirect", link, response, err)
	}
	response.Body.Close()
	return response.Header.Get("Location")
}

// cookieAt returns the cookie that is the browser's key at a host, as in a header.
func (b movingBrowser) cookieAt(host string) string {
	for _, c := range b.client.Jar.Cookies(&url.URL{Scheme: "http", Host: host}) {
		if c.Name == "px" {
			return c.String()
		}
	}
	return ""
}

func TestSignInMovesOnceAndOnlyToItsOwnBrowser(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	const old, current = "http://" + oldWebHost, "http://" + webHost
	first := startWeb(t, c.dir, c.router, "--url", current, "--old-url", old)
	second := startWeb(t, c.dir, c.router, "--url", current, "--old-url", old)
	local := newCookieBrowser(t, "http://"+first.addr("web"))
	signedIn := func(name string) movingBrowser {
		b := newMovingBrowser(t, old, first, second)
		if _, cookie := b.post("/signin", name); local.userOf(cookie, name) != name {
			t.Fatalf("cannot register %s", name)
		}
		return b
	}
	ada, bob, visitor := signedIn("move-ada"), signedIn("move-bob"), newMovingBrowser(t, old, first, second)
	const start = current + "/move?from=" + old
	if got := ada.follow(current + "/move?from=http://elsewhere.px.test"); got != "/" {
		t.Errorf("an unknown origin leads to %s, want /", got)
	}
	if got := visitor.follow(visitor.follow(start)); got != current+"/" {
		t.Errorf("a browser without a cookie gets to %s, want the page", got)
	}

	oldCookie, request := ada.cookieAt(oldWebHost), ada.follow(start)
	finish, bobsFinish := ada.follow(request), bob.follow(bob.follow(start))
	for name, try := range map[string]struct {
		browser movingBrowser
		link    string
	}{
		"another user's code":               {ada, bobsFinish},
		"a code in a stranger's browser":    {visitor, finish},
		"a code for another user's nonce":   {bob, bob.follow(request)},
		"a code in a browser without nonce": {newMovingBrowser(t, old, first), finish},
		"a truncated code":                  {ada, finish[:len(finish)-1]},
	} {
		if got := try.browser.follow(try.link); got != "/" || try.browser.cookieAt(webHost) != "" {
			t.Errorf("%s leads to %s with the cookie %q, want / without one", name, got, try.browser.cookieAt(webHost))
		}
	}

	nonce := ada.client.Jar.Cookies(&url.URL{Scheme: "http", Host: webHost})
	ada.follow(finish)
	cookie := ada.cookieAt(webHost)
	for _, secret := range []string{oldCookie, cookie} {
		if strings.Contains(request+finish, strings.TrimPrefix(secret, "px=")) {
			t.Fatalf("the cookie %q is missing, or is in %s or %s", secret, request, finish)
		}
	}
	await(t, "the new cookie to replace the old one", func() bool {
		return local.userOf(cookie, "") == "move-ada" && local.userOf(oldCookie, "") == ""
	})
	if got := ada.follow(old + "/files/general/1?user=move-ada"); got != current+"/files/general/1?user=move-ada" {
		t.Errorf("an old link to a file leads to %s", got)
	}
	ada.url = current
	ada.post("/signout", "")
	await(t, "the sign-out", func() bool { return local.userOf(cookie, "") == "" })
	ada.client.Jar.SetCookies(&url.URL{Scheme: "http", Host: webHost}, nonce)
	if ada.follow(finish); ada.cookieAt(webHost) != "" {
		t.Error("the code works a second time")
	}
}

func TestOldURLServesTerminalsAndWebhooks(t *testing.T) {
	t.Parallel()
	addr, current := freeWebAddr(t, "http")
	old := strings.Replace(current, webHost, oldWebHost, 1)
	startUpWithWeb(t, "--web", addr, "--web-url", current, "--old-url", old)
	proxy := startNameProxy(t, addr)
	ada := newURLUser(t, old, "HTTP_PROXY="+proxy.String(), "http_proxy=", "NO_PROXY=", "no_proxy=")
	ada.run(0, "user", "register", "ada")
	hook := ada.run(0, "webhook", "create", "ada", "go")
	web := &http.Client{Transport: &http.Transport{Proxy: http.ProxyURL(proxy), DisableKeepAlives: true}}
	response, err := web.Post(old+strings.TrimPrefix(hook, current), "text/plain", strings.NewReader("at the old name"))
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("the webhook %s at %s: got %+v, %v", hook, old, response, err)
	}
	response.Body.Close()
	send := []string{"send", "--router", current, "--user", "ada", "--room", "go", "hello"}
	_, advice, _ := strings.Cut(ada.run(1, send...), "run: px ")
	ada.run(0, strings.Fields(advice)...)
	ada.run(0, send...)
}

// startNameProxy starts a proxy for plain HTTP, for which every name leads to target.
func startNameProxy(t *testing.T, target string) *url.URL {
	proxy := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: target}))
	t.Cleanup(proxy.Close)
	return &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}
}

func TestLongWebBrowsersMoveToNewURL(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "move-room")
	t.Parallel()
	chromium := startChromium(t, "--host-resolver-rules=MAP *.px.test 127.0.0.1, MAP *.invalid ~NOTFOUND")
	addr, current := freeWebAddr(t, "http")
	old := strings.Replace(current, webHost, oldWebHost, 1)
	gateway := startWeb(t, c.dir, c.router, "--listen", addr, "--url", old)
	restart := func(flags ...string) {
		gateway.kill()
		gateway = startWeb(t, c.dir, c.router, append(flags, "--listen", addr)...)
	}
	isAt := func(p *tab, origin, user string) {
		t.Helper()
		p.await("location.origin === '" + origin + "' && !$('#chat').hidden && localStorage['px.name'] === '" + user + "'")
	}
	cy, dan := chromium.signUp(old, "move-cy"), chromium.signUp(old, "move-dan")
	dan.close()

	// An open tab reloads by itself, and stays while the new name does not work, or the user is writing.
	staysAfter := func(flags ...string) {
		t.Helper()
		cy.eval("window.beforeChange = true")
		restart(flags...)
		cy.await("!window.beforeChange")
		isAt(cy, old, "move-cy")
	}
	staysAfter("--url", "http://broken.invalid", "--old-url", old)
	cy.click("#input", "")
	cy.typeText("unfinished")
	cy.await("Object.values(localStorage).includes('unfinished')")
	staysAfter("--url", current, "--old-url", old)

	linked := dan.open(current + "/#move-room")
	isAt(linked, current, "move-dan")
	linked.see("#header", "move-room")
	linked = cy.open(old + "/#move-room")
	isAt(linked, current, "move-cy")
	linked.see("#header", "move-room")
	linked.say("at the new name")
	linked.seeStored("at the new name")
	isAt(cy, current, "move-cy")

	invited := chromium.newBrowser().open(old + "/#invite=k7m2-9qxe-hz3t")
	invited.await("location.origin === '" + current + "' && !$('#login').hidden && location.hash === '#invite=k7m2-9qxe-hz3t'")
	invited.see("#login-intro", "this invitation has expired")

	linked.close()
	cy.close()
	restart("--url", old, "--old-url", current)
	isAt(cy.open(old), old, "move-cy")
}

func TestLongACMENamesAreIndependent(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	files := newWebCertificate(t)
	addr, good := freeWebAddr(t, "https")
	// Pebble rejects the underscore.
	old, bad := strings.Replace(good, webHost, oldWebHost, 1), strings.Replace(good, webHost, "bad_name.px.test", 1)
	_, directory, roots := startPebble(t, addr, files, 24*time.Hour, func() byte { return 1 })
	for _, urls := range [][2]string{{good, bad + "," + old}, {bad, good + "," + old}} {
		router := freeAddr(t)
		cmd := exec.Command(pxBinary(), "up", "--no-client", "--shards", "1", "--data", t.TempDir(), "--listen", router,
			"--gossip", "127.0.0.1:0", "--http", "off", "--web", addr, "--web-url", urls[0], "--old-url", urls[1],
			"--acme", "--acme-directory", directory)
		cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+files.CA)
		up, err := launch(t, cmd)
		if err != nil {
			t.Fatal(err)
		}
		for _, host := range []string{webHost, oldWebHost} {
			await(t, "a certificate for "+host, func() bool {
				conn, err := tls.Dial("tcp", addr, &tls.Config{ServerName: host, RootCAs: roots})
				return err == nil && conn.Close() == nil
			})
		}
		await(t, "the fault", func() bool {
			out, errs, _ := px("status", "--router", router)
			return strings.Contains(out+errs, "the certificate for bad_name.px.test cannot be obtained or renewed")
		})
		up.kill()
	}
}
