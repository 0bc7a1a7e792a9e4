package systemtest

import (
	"net/http"
	"strings"
	"testing"

	"positivity-exchange/client/access"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebFirstRun sets up a new server in one browser, and joins it in another. It checks each view as
// TestLongWebAccessibility does.
func TestLongWebFirstRun(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, chromium := loadAxe(t), startChromium(t)
	look := func(view string, p *tab) {
		if p.eval("'axe' in window") != "true" {
			p.eval(axe + ";0")
		}
		checkView(t, p, view)
	}
	const team = `Tom & <Ada's> "Café"`
	c, code := startNewServer(t)
	url := startWeb(t, c.dir, c.router).addr("url")
	await(t, "the gateway to learn that the server is private", func() bool {
		_, page := request(t, http.MethodGet, url, "", "")
		return strings.Contains(page, `data-private="true"`)
	})
	ada := chromium.newBrowser().open(access.SetupLink(url, code))
	ada.see("#login", "your new server")
	look("setup-link", ada)
	ada.submitLogin("ada")
	ada.await("document.activeElement.name === 'team'")
	ada.typeText(team)
	look("setup-name", ada)
	ada.click("#setup button", "Continue")
	ada.see("#setup", "admits 50 users")
	look("setup-invitation", ada)
	link := ada.eval("$('#setup-link').textContent")
	ada.click("#setup button", "Start chatting")
	ada.see("#team", team)
	ada.await("document.title.endsWith(' · ' + $('#team').textContent) && $('#input').checkVisibility()")
	await(t, "the team's name in the manifest", func() bool {
		_, manifest := request(t, http.MethodGet, url+"/manifest.json", "", "")
		return strings.Contains(manifest, `\"Café\"`)
	})

	stranger := chromium.newBrowser().open(url)
	stranger.see("#login h1", team)
	stranger.see("#login", "This team is private")
	look("login-private", stranger)
	stranger.submitLogin("eve")
	stranger.see("#login-error", "you need an invitation")

	bob := chromium.newBrowser().open(link)
	bob.see("#login", "You are invited")
	look("login-invited", bob)
	bob.await("document.activeElement === $('#display-name')")
	bob.submitLogin("bob")
	bob.see("#rows", "link a second device")

	t.Log("a link that does not work says why before anything is typed")
	ada.click("#me", "")
	ada.click("[data-panel=invitation]", "")
	ada.see("dialog .code", "#invite=")
	once := ada.eval("$('dialog .code').textContent")
	ada.click("[data-do=close]", "")
	chromium.signUp(once, "cy")
	for link, want := range map[string]string{
		access.SetupLink(url, code):                  "already set up",
		access.InvitationLink(url, "k7m2-9qxe-hz3t"): "has expired, or its link is incomplete",
		once: "has already been used; ask for a new invitation",
	} {
		stranger.do("Page.navigate", params{"url": link})
		stranger.see("#login-intro", want)
	}
	look("login-unusable", stranger)

	t.Log("closing registration leaves the new members able to post")
	ada.click("#me", "")
	ada.see("dialog", "this browser")
	ada.click("[data-panel=admin]", "")
	ada.see("dialog .list", "bob")
	ada.click(".tabs button", "Settings")
	ada.see(".choices [aria-pressed=true]", "By invitation")
	ada.await("$$('.choices button').length === 3")
	ada.eval("$('dialog .tabs').style.width = '15rem'")
	ada.await("[...$$('dialog .tabs button')].every(tab => tab.scrollWidth <= tab.clientWidth)")
	ada.click(".choices button", "Closed")
	ada.see(".choices [aria-pressed=true]", "Members can still post")
	ada.click("[data-do=close]", "")
	bob.say("Hello, team")
	ada.see("#rows", "Hello, team")
	look("team", ada)

	t.Log("a member who opens the invitation again gets the chat, and is not invited once deleted")
	again := bob.open(link)
	again.see("#rows", "Hello, team")
	c.withSecret(t, "user delete", "--yes", "bob")
	again.see("#login-intro", "This team is private")
	again.await("$('#login').checkVisibility()")
}
