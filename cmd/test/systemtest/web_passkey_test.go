package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/resources/testkit/testlevel"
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

// addAuthenticator adds a virtual authenticator. The passkeys of a synced one have the backup flags.
func (p *tab) addAuthenticator(isSynced bool) {
	p.t.Helper()
	p.do("WebAuthn.enable", nil)
	p.do("WebAuthn.addVirtualAuthenticator", params{"options": params{
		"protocol": "ctap2", "transport": "internal", "hasResidentKey": true, "hasUserVerification": true, "isUserVerified": true,
		"defaultBackupEligibility": isSynced, "defaultBackupState": isSynced,
	}})
}

// offerOnlyAlgorithm makes the page create its passkeys with one COSE algorithm. It also disables getPublicKey(), which
// some password managers lack.
const offerOnlyAlgorithm = `{
	AuthenticatorAttestationResponse.prototype.getPublicKey = () => null
	const create = navigator.credentials.create.bind(navigator.credentials)
	navigator.credentials.create = ({publicKey}) =>
		create({publicKey: {...publicKey, pubKeyCredParams: publicKey.pubKeyCredParams.filter(p => p.alg === %d)}})
}`

// TestLongWebPasskeysOfEachKind saves passkeys with release 0.12.0 and with this one, and signs in with this one.
func TestLongWebPasskeysOfEachKind(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir, router, address := startChromium(t), t.TempDir(), freeAddr(t), freeAddr(t)
	url := "http://" + strings.Replace(address, "127.0.0.1", "localhost", 1)
	tabs := map[string]*tab{}
	save := func(user string, algorithm int, isSynced bool) {
		p := chromium.signUp(url, user)
		p.addAuthenticator(isSynced)
		p.eval(fmt.Sprintf(offerOnlyAlgorithm, algorithm))
		p.click("#offer button", "Save a passkey")
		p.see("#notice", "Your passkey is saved")
		tabs[user] = p
	}
	saveEachKind := func(prefix string) {
		save(prefix+"es256", -7, false)
		save(prefix+"synced", -7, true)
		save(prefix+"eddsa", -8, false)
		save(prefix+"rs256", -257, true)
	}

	old, err := launch(t, upCommandOn(released.Px(t, "fc588de7"), dir, router, "--web", address))
	if err != nil {
		t.Fatal(err)
	}
	saveEachKind("old-")
	stopCleanly(old)
	startUpOn(t, dir, router, "--web", address)
	saveEachKind("new-")
	for user, p := range tabs {
		p.usePasskeyAt(url)
		p.see("#me", user)
	}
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
	p.addAuthenticator(false)
	p.see("#offer", "Save a passkey")
	p.saveScreenshot("offer-1280")
	p.click("#offer button", "Save a passkey")
	p.see("#notice", "Your passkey is saved")
	p.await("!$('#offer')")
	p.await("!$('.unless-passkeys').checkVisibility()")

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
