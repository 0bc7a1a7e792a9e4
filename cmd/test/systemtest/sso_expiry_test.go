package systemtest

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

var webhookURL = regexp.MustCompile(`http://\S+/hook/\w+`)

// TestLongWebDisabledUserExpires runs a private server on which single sign-on is optional. The provider disables eve,
// while ada keeps signing in. Nobody expires before that sign-in, so a slow machine cannot skip a step.
func TestLongWebDisabledUserExpires(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	provider := startProvider(t, map[string]*providerUser{"1": employee("ada"), "2": employee("eve")})
	chromium, term, topic, dir, home := startChromium(t), newTerminal(t), startHeldTopic(t), t.TempDir(), t.TempDir()
	startShard(t, dir, "s1", "--push-host", strings.TrimPrefix(topic.URL, "http://"), "--push-delay", "100ms")
	router := start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--http=",
		"--webhook-listen", "127.0.0.1:0").addr("client")
	provider.startWeb(dir, router)
	run := func(status int, want, line string) string {
		t.Helper()
		return awaitOutput(t, home, status, want, append(strings.Fields(line), "--router", router)...)
	}
	run(0, "", "access private --data "+dir)
	run(0, "", "user register uma --code "+deviceCode.FindString(run(0, "", "invite --data "+dir)))
	signUp := func(subject, name string) (p *tab, code string) {
		p = chromium.newBrowser().open(provider.web + "/sso?device")
		p.logInAtProvider(subject)
		p.await("$('#sso-form input').value === '" + name + "'")
		p.press("Enter", 0)
		p.see("dialog .code", name+" ")
		code = p.eval("$('dialog .code').textContent")
		p.press("Escape", 0)
		return p, code
	}

	eve, code := signUp("2", "eve")
	run(0, "", "user register eve --code "+deviceCode.FindString(code))
	laptop := term.client("laptop", 120, 24, "--router", router, "--user", "eve")
	laptop.seeText("you need an invitation or a device code")
	laptop.line(deviceCode.FindString(run(0, "", "device add eve")))
	laptop.seeText("#general")
	laptop.line("/phone " + topic.URL + "/eve text")
	awaitPush := func(text string) {
		t.Helper()
		await(t, "the push notification "+text, func() bool { return strings.Contains(topic.accepted.String(), text) })
	}
	awaitPush("will notify you")
	webhook := webhookURL.FindString(run(0, "/hook/", "webhook create eve general"))
	ada, _ := signUp("1", "ada")
	run(0, "linked accounts expire 30 days after", "sso --data "+dir)

	provider.change(providerChange{Users: map[string]*providerUser{"2": nil}})
	run(0, "", "sso max-age off --data "+dir) // The new period then begins for both users, however long the setup took.
	run(0, "", "sso max-age 15s --data "+dir)
	eve.see("#renew", "expires soon")
	laptop.seeText(provider.web + "/sso")
	awaitPush("Your sign-in expires soon")
	ada.click("#renew a", "")
	ada.await("!$('#chat').hidden && location.hash === '#general'")

	eve.see("#login-error", "has expired")
	laptop.seeText("has expired")
	awaitPush("Your sign-in has expired")
	run(exitFailed, "your sign-in has expired; sign in at "+provider.web, "rooms --user eve")
	eve.click("#use-sso", "")
	eve.await("!!($('#user') || $('#sso-form'))")
	if got := provider.newBrowser().signIn(provider.web, "2"); !strings.Contains(got, "access_denied") {
		t.Errorf("a disabled user signs in: got %s", got)
	}

	t.Log("an unlinked account and a posting webhook keep working, and nothing reaches the disabled user")
	awaitOutput(t, home, 0, "", "send", "--router", router, "--user", "uma", "--to", "eve", "secret-one")
	awaitOutput(t, home, 0, "", "send", "--router", router, "--user", "uma", "--room", "general", "@eve secret-two")
	if status, why := request(t, http.MethodPost, webhook, "", "build passed"); status != http.StatusOK {
		t.Errorf("the webhook: got %d %s", status, why)
	}
	ada.see("#rows", "build passed")

	t.Log("a period without any sign-in is a fault, and does not let the disabled user return")
	run(0, "no user has signed in at the single sign-on provider", "status --data "+dir)
	ada.say("still here")
	ada.seeStored("still here")
	run(exitFailed, "your sign-in has expired", "rooms --user eve")
	if seen := laptop.screen() + topic.accepted.String(); strings.Contains(seen, "secret-") || strings.Contains(seen, "uma") {
		t.Errorf("the disabled user has received a message: %s", seen)
	}
}
