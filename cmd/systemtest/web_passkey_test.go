package systemtest

import (
	"strings"
	"testing"

	"positivity-exchange/resources/testlevel"
)

// usePasskeyAt clears the browser's site data, and presses the button for signing in with a passkey.
func (p *tab) usePasskeyAt(url string) {
	p.t.Helper()
	p.do("Page.navigate", params{"url": url + "/icon.svg"})
	p.await("location.href === '" + url + "/icon.svg'")
	p.eval("localStorage.clear()")
	p.do("Network.clearBrowserCookies", nil)
	p.do("Page.navigate", params{"url": url})
	p.click("#use-passkey", "")
}

func TestLongWebPasskeys(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	startGateway := func() string {
		return strings.Replace(startWeb(t, dir, router).addr("url"), "127.0.0.1", "localhost", 1)
	}
	operate := func(args ...string) { mustPx(t, 0, append(args, "--data", dir, "--router", router)...) }
	url := startGateway()

	p := chromium.signUp(url, "ada")
	p.do("WebAuthn.enable", nil)
	p.do("WebAuthn.addVirtualAuthenticator", params{"options": params{
		"protocol": "ctap2", "transport": "internal", "hasResidentKey": true, "hasUserVerification": true, "isUserVerified": true,
	}})
	p.see("#offer", "Save a passkey")
	p.saveScreenshot("offer-1280")
	p.click("#offer button", "Save a passkey")
	p.see("#notice", "Your passkey is saved")
	p.await("!$('#offer')")
	if got := p.eval("navigator.serviceWorker.getRegistrations().then(all => all.length)"); got != "0" {
		t.Errorf("without --web-push, the page has registered %s workers", got)
	}

	p.usePasskeyAt(url)
	p.see("#me", "ada")
	operate("secret", "rotate")
	url = startGateway()
	p.usePasskeyAt(url)
	p.see("#me", "ada")

	dir = restoreWithNewSecret(t, dir)
	startShard(t, dir, "s1")
	router = startRouter(t, dir).addr("client")
	url = startGateway()
	operate("user", "block", "ada")
	p.usePasskeyAt(url)
	p.see("#login-error", "blocked")
	p.saveScreenshot("sign-in-1280")
	operate("user", "unblock", "ada")
	p.click("#use-passkey", "")
	p.click("#me", "ada")
	p.see("#panel-body h3", "Passkeys")
	p.await("!$('.push-off')")
	p.saveScreenshot("account-1280")
	p.resize(390, 844)
	p.saveScreenshot("account-390")
	p.eval("$('#chat').classList.add('listing')")
	p.click(`dialog [data-do="save-passkey"]`, "")
	p.see("#list-notice", "already has a passkey")
	p.await("$('#list-notice').offsetHeight > 0")
	p.resize(1280, 800)
	p.click("#me", "ada")
	p.see("#panel-body h3", "Passkeys")

	p.click(`[data-do="revoke"][data-text^="passkey"]`, "")
	p.await(`!$('[data-text^="passkey"]')`)
	p.usePasskeyAt(url)
	p.see("#login-error", "revoked")
	p.resize(390, 844)
	p.saveScreenshot("sign-in-390")
}
