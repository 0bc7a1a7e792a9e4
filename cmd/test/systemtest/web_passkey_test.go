package systemtest

import (
	"fmt"
	"strings"
	"testing"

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

func (p *tab) addAuthenticator() {
	p.t.Helper()
	p.do("WebAuthn.enable", nil)
	p.do("WebAuthn.addVirtualAuthenticator", params{"options": params{
		"protocol": "ctap2", "transport": "internal", "hasResidentKey": true, "hasUserVerification": true, "isUserVerified": true,
	}})
}

// compareAttestedKey creates a credential with a COSE algorithm, and checks attestedKey against getPublicKey().
const compareAttestedKey = `(async () => {
	const {attestedKey} = await import('./attestation.js')
	const {rawId, response} = await navigator.credentials.create({publicKey: {
		rp: {name: 'test'},
		user: {id: new Uint8Array(1), name: 'test', displayName: 'test'},
		challenge: new Uint8Array(32),
		pubKeyCredParams: [{type: 'public-key', alg: %d}],
	}})
	const key = await attestedKey(response.attestationObject, rawId)
	return !!key && new Uint8Array(key).join() === new Uint8Array(response.getPublicKey()).join()
})()`

func TestLongWebPasskeyWithoutGetPublicKey(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	url := strings.Replace(startWeb(t, dir, router).addr("url"), "127.0.0.1", "localhost", 1)

	p := chromium.signUp(url, "ada")
	p.addAuthenticator()
	p.eval("AuthenticatorAttestationResponse.prototype.getPublicKey = () => null")
	p.click("#offer button", "Save a passkey")
	p.see("#notice", "Your passkey is saved")
	p.usePasskeyAt(url)
	p.see("#me", "ada")

	for name, algorithm := range map[string]int{"ES256": -7, "EdDSA": -8, "RS256": -257} {
		if p.eval(fmt.Sprintf(compareAttestedKey, algorithm)) != "true" {
			t.Errorf("%s: the attested key differs from the result of getPublicKey()", name)
		}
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
	p.addAuthenticator()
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
