package systemtest

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebNextUserGetsNoAttachedFile(t *testing.T) {
	testlevel.Long(t)
	const room = "web-next-user"
	c := useSharedCluster(t, room)
	t.Parallel()
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#"+room, "web-previous")
	p.attachFile("contract.txt", []byte("terms"))
	p.see("#attachments li", "")
	p.typeText("a draft")
	mustPx(t, 0, "device", "remove", "--router", c.router, "--data", c.dir, "web-previous", "web-linux")
	p.see("#login-error", "not a device")
	p.eval("void ($('#name').value = '')")
	p.submitLogin("web-next")
	p.see("#rows", "link a second device")
	if got := p.eval("$('#attachments').children.length + $('#input').value"); got != "0" {
		t.Errorf("got %q as the number of attached files and the draft, want 0 and none", got)
	}
}

func TestLongProviderAsksTheNextUserOfABrowser(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	p := startProvider(t, map[string]*providerUser{"ada": employee("ada"), "bob": employee("bob"), "cy": employee("cy")})
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	p.startWeb(dir, router)
	asks := func(b ssoBrowser) bool {
		response, _ := b.do(p.web+"/sso", nil)
		return response.StatusCode == http.StatusOK // Otherwise the provider has redirected to the callback.
	}
	signUp := func(name string) ssoBrowser {
		b := p.newBrowser()
		b.signIn(p.web, name)
		if got := b.finish(p.web, name, ""); got != signedIn {
			t.Fatalf("got %s, want %q", got, signedIn)
		}
		await(t, "a renewal without a question", func() bool { return !asks(b) })
		return b
	}

	signedOut := signUp("ada")
	signedOut.do(p.web+signedOut.authenticate("ada"), nil)
	signedOut.do(p.web+"/signout", url.Values{})
	if got := signedOut.finish(p.web, "", ""); !strings.Contains(got, "has expired") {
		t.Errorf("a sign-in from before the sign-out: got %s, want it to have expired", got)
	}
	if !asks(signedOut) {
		t.Error("the provider asks nothing after a sign-out")
	}

	revoked := signUp("bob")
	mustPx(t, 0, "device", "remove", "--router", router, "--data", dir, "bob", "web")
	await(t, "the provider's question after a revocation", func() bool { return asks(revoked) })

	cancelled := p.newBrowser()
	cancelled.signIn(p.web, "cy")
	cancelled.do(p.web+"/sso/finish", url.Values{"cancel": {"yes"}})
	if !asks(cancelled) {
		t.Error("the provider asks nothing after a cancelled sign-in")
	}
}
