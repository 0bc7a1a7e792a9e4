package systemtest

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// logInAtProvider fills in the provider's login page.
func (p *tab) logInAtProvider(subject string) {
	p.t.Helper()
	p.click("#user", "")
	p.typeText(subject)
	p.press("Enter", 0)
}

// TestLongWebRequiredSignOn lets a user's sign-in expire in every client, and renews it.
func TestLongWebRequiredSignOn(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	provider := startProvider(t, map[string]*providerUser{"1": {Username: "ada.l@example.org", Name: "Ada Lovelace", Groups: []string{"staff"}}})
	chromium, term, dir, home, relay := startChromium(t), newTerminal(t), t.TempDir(), t.TempDir(), freeAddr(t)
	startShard(t, dir, "s1")
	node := start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--http=", "--webhook-listen", "127.0.0.1:0", "--web-url", provider.web)
	start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", relay, "--public", relay, "--http=")
	router := node.addr("client")
	provider.startWeb(dir, router)
	run := func(want, line string) string {
		t.Helper()
		return awaitOutput(t, home, 0, want, append(strings.Fields(line), "--router", router)...)
	}
	sendAsBot := func(args ...string) {
		awaitOutput(t, home, 0, "", append([]string{"send", "--router", router, "--user", "datebot"}, args...)...)
	}
	run("untested", "sso require --data "+dir)
	run("", "user register datebot --code "+deviceCode.FindString(run("", "sso exempt datebot --data "+dir)))

	// Until this router has read the requirement, it would admit the client as a guest.
	awaitOutput(t, home, exitFailed, "requires single sign-on", "rooms", "--router", relay, "--user", "ada-l")
	laptop := term.client("laptop", 120, 24, "--router", relay, "--user", "ada-l")
	laptop.seeText("/sso?device")
	ada := chromium.newBrowser().open(provider.web)
	ada.see("#use-sso", "")
	ada.saveScreenshot("sso-start")
	ada.do("Page.navigate", params{"url": provider.web + "/sso?device"})
	ada.logInAtProvider("9")
	ada.see("#sso-form", "access_denied")
	ada.saveScreenshot("sso-denied")
	ada.click("#sso-form a", "someone else")
	ada.logInAtProvider("1")
	ada.await("$('#sso-form input').value === 'ada-l'")
	ada.saveScreenshot("sso-name")
	ada.press("Enter", 0)
	ada.see("dialog .code", "ada-l ")
	ada.saveScreenshot("sso-code")
	ada.see("#me", "Ada Lovelace")
	laptop.line(ada.eval("$('dialog .code').textContent"))
	ada.press("Escape", 0)
	ada.say("hello")
	laptop.seeText("hello")

	host := startSSH(t, &cluster{dir: dir, router: router})
	ada.click("#me", "")
	ada.see("dialog a.sso", "Linked to 1")
	ada.saveScreenshot("sso-account")
	newCode := func() string {
		ada.click("#me", "")
		ada.click("dialog button", "Link another device")
		ada.see("dialog .code", "-")
		defer ada.press("Escape", 0)
		return ada.eval("$('dialog .code').textContent")
	}
	ada.press("Escape", 0)
	ssh := term.open("ssh", 120, 24, "exec "+strings.Join(host.ssh("ada-l", host.newKey("key", "ed25519")), " "))
	ssh.seeText("Device code:")
	ssh.typeText(newCode())
	ssh.keys("Enter")
	ssh.seeText("hello")
	run("", "user register ada-l --code "+newCode())
	var reader struct{ Token string }
	if err := json.NewDecoder(strings.NewReader(run("token", "webhook create --read --json ada-l general"))).Decode(&reader); err != nil {
		t.Fatal(err)
	}
	streamEnded := followRoom(t, node.addr("hooks")+"/rooms/general?follow", reader.Token)
	sendAsBot("--to", "ada-l", "private words")
	laptop.seeText("datebot")

	ada.click("#me", "")
	ada.await("$('dialog [data-do=revoke]')?.dataset.confirm.includes('single sign-on provider')")
	ada.click("dialog a.sso", "") // Otherwise the lower limit would expire the account at once.
	ada.await("!$('dialog').open && !$('#chat').hidden && location.hash === '#general'")
	renewed := time.Now()
	run("", "sso require --max-age 30s --data "+dir)
	ada.see("#renew", "expire")
	laptop.seeText(provider.web + "/sso")
	ada.see("#login-error", "has expired")
	ada.await("!/hello|datebot|private words/.test($('#chat').textContent + document.title)")
	laptop.seeText("has expired")
	ssh.seeText("has expired")
	await(t, "the end of the read token's stream", streamEnded)
	t.Logf("all clients stopped %s after the sign-in", time.Since(renewed).Round(100*time.Millisecond))
	ada.saveScreenshot("sso-expired")
	if status, why := request(t, "GET", node.addr("hooks")+"/rooms/general", reader.Token, ""); status != http.StatusForbidden {
		t.Errorf("the read token: got %d %s", status, why)
	}
	if status := ada.eval("fetch('files/general/1?user=ada-l').then(r => r.status)"); status != "403" {
		t.Errorf("a file: got status %s", status)
	}
	awaitOutput(t, home, exitFailed, "your sign-in has expired; sign in at "+provider.web, "rooms", "--user", "ada-l", "--router", router)
	sendAsBot("--room", "general", "meanwhile")
	laptop.line("unsent")
	laptop.seeText("1 waiting")
	if screens := laptop.screen() + ssh.screen() + ada.eval("document.body.innerText"); strings.Contains(screens, "meanwhile") {
		t.Errorf("an expired client has received a message: %s", screens)
	}
	ssh.end(syscall.SIGKILL)
	ssh = term.open("ssh2", 120, 24, "exec "+strings.Join(host.ssh("ada-l", host.dir+"/key"), " "))
	ssh.seeText("has expired")

	if status := ada.eval("fetch('pictures/ada-l/0').then(r => r.status)"); status != "403" {
		t.Errorf("a picture: got status %s", status)
	}
	otherTab := ada.browser.open(provider.web + "/sso")
	otherTab.see("#rows", "meanwhile")
	ada.see("#rows", "meanwhile")
	run("", "sso require --max-age 1h --data "+dir) // A busy machine may need more than 30 s for the rest.
	laptop.seeText("meanwhile")
	laptop.seeText("datebot")
	ssh.seeText("unsent")
	if stored := run("unsent", "tail --no-follow --user datebot --room general"); strings.Count(stored, "unsent") != 1 {
		t.Errorf("got the messages %s", stored)
	}
}

// followRoom opens an HTTP stream with a read token, and returns a function that reports its end.
func followRoom(t *testing.T, url, token string) (ended func() bool) {
	var response *http.Response
	await(t, "the stream", func() bool {
		request, err := http.NewRequestWithContext(t.Context(), "GET", url, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+token)
		if response, err = http.DefaultClient.Do(request); err != nil {
			t.Fatal(err)
		}
		return response.StatusCode == http.StatusOK || response.Body.Close() != nil
	})
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer response.Body.Close()
		io.Copy(io.Discard, response.Body)
	}()
	return func() bool {
		select {
		case <-done:
			return true
		default:
			return false
		}
	}
}
