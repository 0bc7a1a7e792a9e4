package systemtest

import (
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// cookieBrowser is a browser that has only a cookie jar.
type cookieBrowser struct {
	t      *testing.T
	url    string
	client *http.Client
}

func newCookieBrowser(t *testing.T, url string) cookieBrowser {
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return cookieBrowser{t, url, &http.Client{Jar: jar}}
}

// post returns the response's status, and the cookie that the browser has afterwards.
func (b cookieBrowser) post(path, body string) (status int, cookie string) {
	b.t.Helper()
	request, err := http.NewRequestWithContext(b.t.Context(), "POST", b.url+path, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	request.Header.Set("Origin", b.url)
	response, err := b.client.Do(request)
	if err != nil {
		b.t.Fatal(err)
	}
	response.Body.Close()
	for _, c := range b.client.Jar.Cookies(request.URL) {
		cookie = c.String()
	}
	return response.StatusCode, cookie
}

// userOf returns the account that a page with a cookie is logged in to, or "" if it shows the form. text is the name
// that the page sends, if any.
func (b cookieBrowser) userOf(cookie, text string) string {
	b.t.Helper()
	p, frame := openSimulatedPageWithCookie(b.t, b.url, cookie, text, "", "")
	defer p.conn.CloseNow()
	for frame.Page == nil || frame.Page.Busy {
		var err error
		if frame, err = p.next(); err != nil {
			b.t.Fatal(err)
		}
	}
	return frame.Page.User
}

// signIn submits the form, and returns the cookie.
func (b cookieBrowser) signIn(text string) string {
	b.t.Helper()
	_, cookie := b.post("/signin", text)
	if got, want := b.userOf(cookie, text), strings.Fields(text)[0]; got != want {
		b.t.Fatalf("signed in as %q, want %q", got, want)
	}
	return cookie
}

// awaitRevoked waits until a cookie opens no account, with or without the name.
func (b cookieBrowser) awaitRevoked(cookie, name string) {
	b.t.Helper()
	await(b.t, "the cookie to be revoked", func() bool { return b.userOf(cookie, "")+b.userOf(cookie, name) == "" })
}

func TestWebRevokedCookieNeverWorksAgain(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	const name = "web-cookie"
	b := newCookieBrowser(t, startWeb(t, c.dir, c.router).addr("url"))
	recoveryCode := func() string {
		out, errs := mustPx(t, 0, "user", "recover", "--router", c.router, "--data", c.dir, "--yes", name)
		return regexp.MustCompile(`\b\w{4}-\w{4}-\w{4}\b`).FindString(out + errs)
	}
	stolen := b.signIn(name)
	if got := b.userOf(stolen, ""); got != name {
		t.Errorf("the cookie alone signs in as %q, want %q", got, name)
	}

	// Neither a page load without the cookie nor the form may replace an account's key.
	page, err := http.Get(b.url)
	if err != nil {
		t.Fatal(err)
	}
	page.Body.Close()
	if len(page.Cookies()) > 0 {
		t.Errorf("a page load set the cookie %v", page.Cookies())
	}
	for text, want := range map[string]int{name: 204, "web-other": 409, "web-other k7m2-9qxe-hz3t": 409, "no name": 400, "": 400} {
		if status, cookie := b.post("/signin", text); status != want || cookie != stolen {
			t.Errorf("sign-in as %q: status %d, want %d; the cookie is unchanged: %v", text, status, want, cookie == stolen)
		}
	}

	recovered := b.signIn(name + " " + recoveryCode())
	b.awaitRevoked(stolen, name)

	if status, cookie := b.post("/signout", ""); status != http.StatusNoContent || cookie != "" {
		t.Errorf("sign-out: status %d, cookie %q; want 204 and none", status, cookie)
	}
	b.awaitRevoked(recovered, name)

	// A blocked user keeps the cookie, because the block may end, and can still sign out.
	blocked := b.signIn(name + " " + recoveryCode())
	mustPx(t, 0, "user", "block", "--router", c.router, "--data", c.dir, name)
	if _, cookie := b.post("/signin", name); cookie != blocked {
		t.Error("the form replaced the cookie of a blocked account")
	}
	b.post("/signout", "")
	mustPx(t, 0, "user", "unblock", "--router", c.router, "--data", c.dir, name)
	b.signIn(name + " " + recoveryCode())
	for _, cookie := range []string{stolen, recovered, blocked} {
		b.awaitRevoked(cookie, name)
	}
}

func TestLongWebSignInForm(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	chromium, url := startChromium(t), startWeb(t, c.dir, c.router).addr("url")
	registerUsers(t, c.router, "web-alex")
	out, errs := mustPx(t, 0, "invite", "--router", c.router, "--data", c.dir)
	code := regexp.MustCompile(`\b\w{4}-\w{4}-\w{4}\b`).FindString(out + errs)

	t.Log("an invitation survives a taken name, a lookalike and a reload")
	p := chromium.newBrowser().open(url + "/#invite=" + code)
	p.see("#login-command", "px client '"+url+"/#invite="+code+"'")
	for _, name := range []string{"web-alex", "web-a1ex"} {
		p.submitLogin(name)
		p.see("#login-error", "the name "+name)
		p.await("document.activeElement === $('#name') && $('#login-help').hidden")
		p.reload()
		p.await("$('#code').value === '" + code + "'")
	}
	p.submitLogin("web-alexis")
	p.see("#me", "web-alexis")

	t.Log("the cookie signs in without the storage")
	p.eval("localStorage.clear()")
	p.reload()
	p.see("#me", "web-alexis")

	t.Log("nothing names a router or a command line")
	for command, shows := range map[string]string{"/whoami": "you are web-alexis", "/device": "#link=", "/invite": "Others can join"} {
		p.say(command)
		p.see("#rows", shows)
	}
	p.say("/slow 10s")
	p.see("#notice", "owner")
	if text := p.eval("document.body.innerText"); strings.Contains(text, c.router) || regexp.MustCompile(`px \w+ |--\w`).MatchString(text) {
		t.Errorf("the page shows:\n%s", text)
	}

	t.Log("a link to another account does not replace the key")
	p.do("Page.navigate", params{"url": url + "/#link=web-alex.k7m2-9qxe-hz3t"})
	p.click("#login-button", "")
	p.see("#login-error", "belongs to the account web-alexis")
	p.click("#login-signout", "")
	p.await("!localStorage['px.name'] && $('#login-signout').hidden && $('#name').value === 'web-alex'")

	t.Log("a browser that blocks storage says so")
	p = chromium.newBrowser().open("about:blank")
	p.do("Page.addScriptToEvaluateOnNewDocument", params{"source": "Object.defineProperty(window, 'localStorage', {get() { throw new Error }})"})
	p.do("Page.navigate", params{"url": url})
	p.see("#login-error", "requires cookies")
}

func TestLongWebPageIsNotBlankWhileTheLoginWaits(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	gateway := startWeb(t, dir, router.addr("client"))
	p := startChromium(t).signUp(gateway.addr("url"), "ada")

	router.cmd.Process.Signal(syscall.SIGSTOP)
	p.eval("localStorage.clear()") // The lookup of a cookie never gives up.
	p.reload()
	p.see("#connecting", "Connecting")
	router.cmd.Process.Signal(syscall.SIGCONT)
	p.see("#me", "ada")
	p.await("!$('#connecting').checkVisibility()")
}
